package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.testing.LongTest;
import sfo.testing.SimulatedDisk;

/** Client durability, and the advice to use it, on disks that forget unflushed writes. */
@Tag("I4")
@LongTest
@Isolated
class ClientDurabilityIT extends Scenario {
    private void save(String name) throws Exception {
        Path text = Files.writeString(cluster.folder().resolve("text"), name);
        assertThat(StockClients.of(cluster).smbError("s", "put " + text + " draft; rename draft " + name))
                .isEmpty();
    }

    @Test
    void plannedHandoversLoseNoUnflushedChange() throws Exception {
        serve(realServers().disks(320).tools("systemctl"));
        assertThat(a.sfo.must("share set demo s --durability client").out()).contains("DURABILITY-CLIENT");
        save("moved");
        a.sfo.whenReady("move demo --to b -y");
        save("undone");
        b.sfo.whenReady("undo demo -y");
        cluster.awaitReady(a);
        save("stopped");
        a.stopAgentForShutdown();
        a.cutPower();
        b.sfo.whenReady("failover demo");

        assertThat(b.sh("cd " + TANK + "/data; grep -H . *").lines())
                .containsExactly("moved:moved", "stopped:stopped", "undone:undone");
    }

    @Test
    void reportsTheStandbysSlowDiskUntilTheAdviceIsFollowed() {
        serve(realServers());
        assertThat(a.sfo.check().out()).doesNotContain("SLOW-FLUSHES");
        Disk fast = a.addDisk("more", 64);
        Disk slow = b.addDisk("more", 64);
        slow.drive().setFlushTime(SimulatedDisk.SLOW_FLUSH);

        a.sfo.must("cdp create demo/more --size 64M --backing a=" + fast.device() + " --backing b=" + slow.device());
        // Poll, because writes by other tests can postpone the measurement of the flush time.
        a.sfo.awaitCheck(check -> check.out().contains("SLOW-FLUSHES"));

        a.sfo.must("group set demo --durability client");
        assertThat(a.sfo.check().out()).contains("DURABILITY-CLIENT").doesNotContain("SLOW-FLUSHES");
    }
}
