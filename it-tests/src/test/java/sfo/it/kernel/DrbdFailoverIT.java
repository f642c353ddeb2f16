package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Switch;
import sfo.it.cluster.client.KernelClient;
import sfo.testing.LongTest;

/** Failovers of a volume on a DRBD resource that the administrator has configured. */
@LongTest
class DrbdFailoverIT extends Scenario {
    @Test
    void keepsWritesAndLocks() {
        serve(ManualDrbd.onDisks(Machines.ZFS.isPresent() ? 320 : 64));
        a.sfo.must("cdp create demo/tank --drbd r0 --size " + (Machines.ZFS.isPresent() ? "200M --fs zfs" : "60M"));
        a.sfo.must("share create demo n --nfs --volume tank --path data --client 10.77.0.0/24");
        KernelClient client = KernelClient.boot(cluster, 1);
        RunningClient writer = cluster.startWriter("records");
        cluster.awaitReady(a);
        var standbyBefore = b.dump();
        HeldLock lock = new HeldLock(client, ADDRESS);
        lock.assertHeld();

        cluster.failOverTo(b);
        lock.assertHeld();
        writer.awaitWrite();

        cluster.failBack(b);
        lock.assertHeld();
        writer.awaitWrite();
        lock.release();
        writer.assertNothingLost();
        assertThat(HostDump.differences(standbyBefore, b.dump())).isEmpty();
    }

    @Test
    void keepsACopyAfterASplitBrain() {
        serve(ManualDrbd.onDisks(64));
        a.sfo.must("cdp create demo/tank --drbd r0 --size 60M");
        cluster.awaitReady(a);
        append(a, "mirrored");
        lan().unplug(b, Switch.storage(b));
        a.sfo.awaitSync("SOLO");
        append(a, "standalone");

        a.cutPower();
        acceptLoss("failover demo", "MIRROR-BEHIND");
        assertThat(records(b, TANK)).containsExactly("mirrored");
        append(b, "survivor");

        lan().heal();
        cluster.start();
        acceptLoss("undo demo", "MIRROR-DIVERGED");
        assertThat(records(a, TANK)).containsExactly("mirrored", "survivor");
        // Mount the split-brain copy read-write, so that the journal with its last writes is replayed.
        a.sh("mount -o loop $(find " + a.data() + " -name 'tank.kept-*') /media");
        assertThat(records(a, "/media")).containsExactly("mirrored", "standalone");
    }

    private void acceptLoss(String command, String code) {
        b.sfo.awaitDryRun(reply -> reply.codes().contains(code), command);
        b.sfo.awaitDryRun(command, "--accept-loss");
        assertThat(b.sfo.refused(code, command).out()).contains("--accept-loss");
        b.sfo.must(command, "--accept-loss");
    }

    private static void append(Node node, String record) {
        node.sh("cd " + TANK + "; echo " + record + " >>records; sync records");
    }

    private static Stream<String> records(Node node, String directory) {
        return node.output("cat", directory + "/records").lines();
    }
}
