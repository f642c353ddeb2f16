package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.protocol.model.Volume;
import sfo.testing.LongTest;

/** The DRBD adapter without agents: a failover, an undo, and every state that needs an administrator. */
@LongTest
class DrbdAdapterIT extends Scenario {
    /** An offset in MiB at which the volume has no file. */
    private static final int UNUSED = 46;

    private static final String IN_SYNC = "UpToDate/UpToDate";

    private final VolumeAdapters drbd = new VolumeAdapters(Volume.DRBD + "r0");
    private final LocalRecords records = new LocalRecords(VolumeDriver.MOUNT);

    @Test
    void losesNoFlushedWriteAndExplainsItsRefusals() {
        create(ManualDrbd.onDisks(64));
        drbd.must(b, 1, "create");
        assertThat(drbd.must(a, 1, "create", "promote", "format", "serve")).contains("serve: PRIMARY REPLICATING");
        failOverAndBack();
        reportsUnusableReplicas();
        leavesASplitBrainAlone();
        a.sh("cd " + VolumeDriver.MOUNT + "; setsid -f sleep 600 >/dev/null 2>&1");
        assertThat(drbd.refused(a, 3, "release")).contains("sleep");
        records.writeAndVerify(a);
        reportsUnsafeSettings();
        refusesAnotherDisk();
        restoresWithoutRecordsOrPeer();
    }

    private void failOverAndBack() {
        records.cutPowerWhileWriting(a);
        assertThat(drbd.must(b, 2, "serve")).contains("serve: PRIMARY SOLO");
        records.writeAndVerify(b);

        a.boot();
        String returned = drbd.must(a, 2, "state", "release", "open");
        assertThat(returned).contains("state: IDLE LOST", "release: IDLE LOST");
        String connect = "connect " + VolumeAdapters.target(returned);
        assertThat(drbd.must(b, 2, connect, "await REPLICATING")).contains("await REPLICATING: PRIMARY REPLICATING");

        String intact = Machines.checksum(b, UNUSED);
        Machines.corrupt(a, a.disk().device(), UNUSED);
        assertThat(Machines.checksum(a, UNUSED)).isNotEqualTo(intact);
        assertThat(drbd.must(b, 2, "distrust", connect, "await REPLICATING")).contains("PRIMARY REPLICATING");
        assertThat(Machines.checksum(a, UNUSED)).isEqualTo(intact);

        assertThat(drbd.must(b, 2, "release")).contains("release: IDLE CLEAN");
        String target = VolumeAdapters.target(drbd.must(b, 3, "open equal"));
        assertThat(drbd.must(a, 3, "serve", "mirror " + target)).contains("PRIMARY REPLICATING");
    }

    private void reportsUnusableReplicas() {
        assertThat(drbd.refused(b, 2, "promote")).contains("lower claim 2-b");

        b.sh("drbdadm pause-sync r0; drbdadm invalidate r0");
        assertThat(drbd.refused(b, 4, "state", "promote")).contains("SECONDARY INCONSISTENT", "cannot be promoted");
        drbdadm(b, "resume-sync", IN_SYNC);

        drbdadm(b, "detach", "Diskless/UpToDate");
        assertThat(drbd.must(b, 3, "state")).contains("is Diskless", "drbdadm attach r0");
        drbdadm(b, "attach", IN_SYNC);

        b.sh("drbdadm disconnect r0; drbdadm outdate r0");
        records.writeAndVerify(a);
        assertThat(drbd.must(b, 3, "state")).contains("OUTDATED DRBD: Outdated");
    }

    private void leavesASplitBrainAlone() {
        b.sh("drbdadm primary --force r0");
        Machines.corrupt(b, "/dev/drbd0", UNUSED);
        b.sh("drbdadm secondary r0; drbdadm connect r0");
        Optional<Node> first = Wait.until(
                "either side notices the split brain",
                () -> Stream.of(a, b)
                        .filter(node -> ManualDrbd.state(node, "cstate").equals("StandAlone"))
                        .findFirst(),
                Optional::isPresent);
        assertThat(drbd.must(first.orElseThrow(), 3, "state")).contains("(split brain)");
        assertThat(Machines.checksum(b, UNUSED)).isNotEqualTo(Machines.checksum(a, UNUSED));

        b.sh("[ $(drbdadm cstate r0) = StandAlone ] || drbdadm disconnect r0; drbdadm connect --discard-my-data r0");
        drbdadm(a, "adjust", IN_SYNC);
        assertThat(Machines.checksum(b, UNUSED)).isEqualTo(Machines.checksum(a, UNUSED));
    }

    /**
     * Sets unsafe DRBD options in the kernel without changing the configuration file. The adapter must report them even
     * after the primary has lost power.
     */
    private void reportsUnsafeSettings() {
        assertThat(drbd.must(b, 3, "destroy", "create", "findings")).contains("found []");
        b.sh("drbdadm net-options --protocol=A --ko-count=0 r0");
        a.cutPower();
        ManualDrbd.await(b, "cstate", "WFConnection");
        assertThat(drbd.must(b, 3, "findings")).contains("MIRROR-ASYNC", "DRBD-MAY-STALL");
    }

    private void refusesAnotherDisk() {
        b.sh("drbdadm down r0; truncate -s 16M /run/other; mkfs.ext4 -q /run/other");
        b.output(
                "sed",
                "-i.saved",
                "s," + b.disk().device() + ",/run/other,; s/protocol C/protocol B/",
                ManualDrbd.FILE);
        assertThat(drbd.refused(b, 4, "findings", "promote"))
                .contains("uses protocol B", "promote is refused: /run/other is not the disk of volume g1/tank");
        b.output("mv", ManualDrbd.FILE + ".saved", ManualDrbd.FILE);
    }

    private void restoresWithoutRecordsOrPeer() {
        assertThat(drbd.must(b, 4, "serve", "release", "destroy")).contains("destroy: IDLE NEW");
        b.sh("drbdadm down r0");
        assertThat(drbd.must(b, 5, "adopt", "serve")).contains("serve: PRIMARY SOLO");
        records.writeAndVerify(b);
    }

    private static void drbdadm(Node node, String command, String diskStates) {
        node.output("drbdadm", command, "r0");
        ManualDrbd.await(node, "dstate", diskStates);
    }
}
