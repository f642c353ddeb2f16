package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.it.cluster.machine.FenceDevices;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/**
 * Tests that a group with a witness and fence devices recovers from faults automatically while a kernel client writes.
 */
@LongTest
class AutoFailoverOnMachinesIT extends Scenario {
    @Test
    void onDrbd() {
        survivesFaults(Engine.DRBD);
    }

    @Test
    void onTheBuiltinMirror() {
        survivesFaults(Engine.BUILTIN);
    }

    private void survivesFaults(Engine engine) {
        create(Machines.withDisks(64)
                .nodes("a", "b", Cluster.WITNESS)
                .tools("fence_dummy")
                .beforeStart(FenceDevices::install));
        Disk spare = a.addDisk("spare", 64);
        cluster.serve();
        a.sfo.must("cdp create demo/tank --size 60M --engine " + engine.word()
                + Machines.backings(cluster, a.disk().device()));
        a.sfo.must("share create demo n --nfs --volume tank --path data --client 10.77.0.0/24");
        a.sfo.must("group set demo --auto-failover on");
        long errorFreeSince = System.nanoTime();
        RunningClient writer = KernelClient.boot(cluster, 1)
                .mount(Protocol.NFS3, "n", "nolock")
                .start(Program.APPEND);
        awaitProtected(a);
        b.sfo.must("drill demo");
        writer.awaitWrite();

        b.cutPower();
        writer.awaitWrite();
        if (engine == Engine.DRBD) {
            assertThat(a.output("dmesg")).as("DRBD held writes for the vote").contains("susp( 0 -> 1 )");
        }
        cluster.start();
        awaitProtected(a);
        assertThat(writer.errors(errorFreeSince)).isEmpty();

        a.disk().failReadsAndWrites();
        awaitTakeover(writer);
        assertThat(writer.errors(errorFreeSince)).isEmpty();
        a.sfo.await(
                "the group is released",
                status -> !status.serves() && !status.group().hasNonNull("operation"));
        b.sfo.must("group replace demo a a -y --backing tank=" + spare.device());
        awaitProtected(b);
        b.sfo.whenReady("move demo --to a -y");
        awaitProtected(a);
        writer.awaitWrite();

        a.cutPower();
        awaitTakeover(writer);
        cluster.start();
        awaitProtected(b);
        b.sfo.whenReady("undo demo -y");
        writer.awaitWrite();

        // Enable automatic failover again, because it suspended itself after the second failover.
        a.sfo.must("group set demo --auto-failover on");
        awaitProtected(a);
        spare.hang();
        awaitTakeover(writer);
        assertThat(writer.errors(errorFreeSince)).isEmpty();
        writer.assertNothingLost();
    }

    private void awaitProtected(Node active) {
        active.sfo.await("every link holds writes", Status::holdsWrites);
        cluster.awaitReady(active);
    }

    private void awaitTakeover(RunningClient writer) {
        b.sfo.awaitServing();
        writer.awaitWrite();
    }
}
