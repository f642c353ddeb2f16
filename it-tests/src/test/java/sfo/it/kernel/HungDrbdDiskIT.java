package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.host.Health;
import sfo.it.cluster.machine.LeaseModules;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/** With a lease and the replica vote, the standby takes over from a hung disk, which is never detached by force. */
@Tag("I1")
@Tag("I4")
@LongTest
class HungDrbdDiskIT extends Scenario {
    private final LocalRecords records = new LocalRecords(TANK);

    @Test
    void theStandbyTakesOverAndTheApplianceRejoins() {
        serveOn(Engine.DRBD);

        // The handover is automatic, and the disk recovers.
        long hungAt = hang(a);
        awaitTakeover(a, b, hungAt, "automatic");
        a.disk().repair();
        awaitStandby(a, b);

        // An operator follows the advice, and reboots the appliance.
        b.sfo.must("group set demo --auto-failover off");
        Health.awaitReplicaVote(cluster, b);
        hungAt = hang(b);
        b.sfo.must(Health.awaitAdvice(b) + " -y");
        awaitTakeover(b, a, hungAt, "by the advice");
        b.cutPower();
        cluster.start();
        awaitStandby(b, a);

        a.sfo.whenReady("move demo --to b -y");
        records.verify(b);
    }

    /** The same machines and fault, as a reference for the time that DRBD needs. */
    @Test
    void theStandbyTakesOverOnTheBuiltinMirror() {
        serveOn(Engine.BUILTIN);
        awaitService(b, hang(a), "built-in mirror, automatic");
    }

    private void serveOn(Engine engine) {
        serve(Machines.withDisks(32)
                .nodes("a", "b", Cluster.WITNESS)
                .group("--lease 5")
                .beforeStart(LeaseModules::install));
        a.sfo.must("cdp create demo/tank --size 28M --engine " + engine.word()
                + Machines.backings(cluster, a.disk().device()));
        a.sfo.must("group set demo --auto-failover on");
        Health.awaitReplicaVote(cluster, a);
        records.writeAndVerify(a);
    }

    private static long hang(Node active) {
        active.disk().hang();
        long hungAt = System.nanoTime();
        active.sh("setsid -f dd if=/dev/zero of=" + TANK + "/stalled count=1 conv=fsync >/dev/null 2>&1");
        return hungAt;
    }

    private void awaitTakeover(Node hung, Node standby, long hungAt, String how) {
        awaitService(standby, hungAt, "DRBD, " + how);
        assertThat(hung.output("cat", "/proc/drbd")).contains("ro:Primary/Unknown", "ds:UpToDate/");
    }

    private void awaitService(Node standby, long hungAt, String how) {
        standby.sfo.awaitServing();
        System.out.printf(
                "hung disk (%s): served again after %d ms%n",
                how, Duration.ofNanos(System.nanoTime() - hungAt).toMillis());
        records.writeAndVerify(standby);
    }

    private void awaitStandby(Node former, Node active) {
        Health.awaitReplicaVote(cluster, active);
        assertThat(former.sfo.awaitState("STANDING_BY").codes()).doesNotContain("SPLIT-BRAIN-COPY");
    }
}
