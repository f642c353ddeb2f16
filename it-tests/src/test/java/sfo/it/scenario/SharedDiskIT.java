package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.harness.Labs;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** A volume on a disk that both appliances reach: only who is known to be off is taken over from. */
@Tag("I1")
@Tag("I4")
@LongTest
class SharedDiskIT extends LabStories {
    @Test
    void silenceIsNoProofThatNobodyWritesToTheSameDisk() throws Exception {
        onA("cdp create demo/disk --size 64M --shared " + Labs.sharedDisk(lab, Lab.APPLIANCES));
        onA("share create demo d --nfs --volume disk");
        Exec.Output unmirrored = type("a", "cdp", "disable", "demo/disk", "-y");
        assertThat(unmirrored.exit()).as("%s", unmirrored).isEqualTo(2);
        assertThat(unmirrored.out() + unmirrored.err()).contains("has no mirror");
        Workload client = atWork(lab.nfsClient("d", "records"));
        awaitMore(client, 20);
        sfo.awaitDone("b", LIMIT, "backup", "verify");
        lab.cutPower("a");
        sfo.await("b", "b has lost its mirror", LIMIT, s -> !Sfo.replicating(s, "SECONDARY"));
        Exec.Output refused = failover();
        assertThat(refused.out() + refused.err()).contains("DISK-UNGUARDED", "--override");
        assertThat(refused.exit()).isEqualTo(3);
        mustFailover("--override", "a has no power");
        awaitMore(client, 20);

        lab.powerOn("a");
        goHome();
        awaitMore(client, 20);
        assertNothingLost(client);
        assertThat(serves("a")).isTrue();
    }

    @Test
    @LongTest
    void aPlannedMoveNeedsNoOverrideAndLosesNothing() throws Exception {
        onA("cdp create demo/disk --size 64M --shared " + Labs.sharedDisk(lab, Lab.APPLIANCES));
        onA("share create demo d --nfs --volume disk");
        Workload client = atWork(lab.nfsClient("d", "records"));
        awaitMore(client, 20);

        // The first move is typed on the standby, the second on the active appliance.
        for (String to : List.of("b", "a")) {
            sfo.awaitDone("b", LIMIT, "move", Lab.GROUP, "--to", to, "--dry-run");
            sfo.must("b", "move", Lab.GROUP, "--to", to);
            awaitMore(client, 20);
            for (String appliance : Lab.APPLIANCES) {
                assertThat(inside(appliance, "cat", "/proc/mounts").contains(" /srv/sfo/demo/disk "))
                        .as("mounted on %s", appliance)
                        .isEqualTo(appliance.equals(to));
            }
        }
        assertNothingLost(client);
    }
}
