package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Reply;
import sfo.testing.LongTest;

/** Tests bringing existing data onto managed DRBD, and the copies and repairs that protect it. */
@LongTest
class DrbdDataIT extends Scenario {
    private static final String RESTORE_DMSETUP = "mv /usr/sbin/dmsetup.real /usr/sbin/dmsetup";

    private final LocalRecords records = new LocalRecords(TANK);

    private static ClusterSpec drbdByDefault() {
        return Machines.withDisks(64)
                .beforeStart(machines -> machines.members()
                        .forEach(member -> member.addSettings("sfo { default-engine = drbd, resync-limit = 30M }")));
    }

    @Test
    void convertsABuiltinMirrorDespiteACrash() {
        serve(drbdByDefault());
        a.sfo.must("cdp create demo/tank --engine builtin --size 38M"
                + Machines.backings(cluster, a.disk().device()));
        records.writeAndVerify(a);
        cluster.awaitMirrors(a, b);
        a.sfo.must("cdp convert tank --dry-run");

        crashDuring("cdp convert tank -y");
        a.sfo.whenReady("cdp convert tank -y");
        cluster.awaitReady(a);
        a.sfo.whenReady("move demo -y");
        records.writeAndVerify(b);
        assertThat(Machines.mountedDevice(b, TANK)).contains("drbd");
        b.sfo.whenReady("move demo -y");
        a.sfo.must("cdp destroy tank -y");
    }

    @Test
    void keepsExistingDataThroughRepairs() {
        create(drbdByDefault());
        Disk spare = a.addDisk("spare", 64);
        cluster.serve();
        keepData(a.disk().device());
        takeSnapshots();
        scrub();
        changeReplicaWhileDown();
        replaceServedDisk(spare);
        interruptResync();
    }

    /** Runs the command, and kills the agent when it creates the device-mapper layer, after writing DRBD's metadata. */
    private void crashDuring(String command) {
        withDmsetup(RESTORE_DMSETUP + "; kill -9 $(pidof java); exit 1", command);
        a.awaitAgentExit();
        cluster.start();
        a.sfo.awaitServing();
    }

    /** Runs a command with a script in the place of dmsetup. The script restores dmsetup when it injects its fault. */
    private void withDmsetup(String script, String command) {
        a.output(
                "sh",
                "-ec",
                "cd /usr/sbin; mv dmsetup dmsetup.real; echo \"$0\" >dmsetup; chmod 755 dmsetup",
                "#!/bin/sh\n" + script);
        Reply reply = a.sfo.attempt(command);
        assertThat(a.succeeds("test ! -e /usr/sbin/dmsetup.real"))
                .as("the fault was injected: %s", reply)
                .isTrue();
    }

    private void keepData(String device) {
        String create = "cdp create demo/tank --keep-data -y" + Machines.backings(cluster, device);
        a.sh("mkdir /run/old; echo kept >/run/old/file; mkfs.ext4 -q -d /run/old " + device);
        String before = a.output("sha256sum", device);
        a.sfo.refused("BACKING-UNUSABLE", create);
        assertThat(a.output("sha256sum", device)).isEqualTo(before);
        a.sh("e2fsck -fp %s; resize2fs %1$s 63M".formatted(device));
        crashDuring(create);
        a.sfo.whenReady(create);
        assertThat(a.output("cat", TANK + "/file")).isEqualTo("kept\n");
        assertThat(Machines.mountedDevice(a, TANK)).contains("drbd");
        records.writeAndVerify(a);
        cluster.awaitReady(a);
    }

    /** During the second snapshot, dmsetup and its parent are killed right after they have suspended the layer. */
    private void takeSnapshots() {
        a.sfo.must("auto create demo snap --snap --keep 2 --volume tank --at @monthly");
        a.sfo.must("auto run demo snap");
        assertThat(a.sh("cd " + a.data() + "/drbd/demo; e2fsck -fn demo.tank@*; debugfs -R 'cat file' demo.tank@*"))
                .contains("kept");
        withDmsetup(
                "dmsetup.real \"$@\" || exit; case \" $* \" in *' suspend '*) " + RESTORE_DMSETUP
                        + "; kill -9 $PPID $$; esac",
                "auto run demo snap");
        records.writeAndVerify(a);
    }

    private void scrub() {
        a.sfo.must("auto create demo scrub --scrub --volume tank --at @monthly");
        Machines.corrupt(b, b.disk().device(), 50);
        a.sfo.must("auto run demo scrub");
        assertThat(Machines.checksum(b, 50)).isEqualTo(Machines.checksum(a, 50));
        cluster.awaitReady(a);
    }

    /** Changes b's disk between its boot and its agent's start, when DRBD does not track writes. */
    private void changeReplicaWhileDown() {
        a.sfo.must("cdp disable tank -y");
        b.cutPower();
        b.boot();
        Machines.corrupt(b, b.disk().device(), 52);
        cluster.start();
        b.sfo.awaitSync("OUTDATED");
        Reply check = b.sfo.check();
        assertThat(check.exit()).isNotZero();
        assertThat(check.json().findValuesAsText("code")).contains("BACKING-CHANGED");
        assertThat(b.exec("mount", "-t", "ext4", "-o", "ro", b.disk().device(), "/mnt")
                        .err())
                .contains("busy");
        a.sfo.must("cdp enable tank");
        cluster.awaitReady(a);
        assertThat(Machines.checksum(b, 52)).isEqualTo(Machines.checksum(a, 52));
    }

    private void replaceServedDisk(Disk spare) {
        String replace = "group replace demo a a -y --backing tank=" + spare.device();
        a.sfo.refused("BACKING-UNUSABLE", replace);
        a.disk().failReadsAndWrites();
        records.writeAndVerify(a);
        cluster.members().forEach(member -> member.sfo.awaitReason("DISK-DETACHED"));
        a.sfo.must(replace);
        records.writeAndVerify(a);
        until(
                "the new disk is up to date",
                () -> a.output("drbdadm", "dstate", "sfo-demo.tank").startsWith("UpToDate"));
        cluster.awaitReady(a);
    }

    /**
     * After an interrupted resync, the standby must return to its data from before the resync. Only the file named
     * filler is missing from that data.
     */
    private void interruptResync() {
        records.writeAndVerify(a);
        a.sfo.must("cdp disable tank -y");
        a.sh("dd if=/dev/urandom of=" + TANK + "/filler bs=1M count=40 conv=fsync");
        a.sh("tc qdisc add dev eth1 root tbf rate 8mbit burst 64k latency 50ms");
        a.sfo.must("cdp enable tank");
        until(
                "the resync has overwritten blocks",
                () -> b.succeeds("dmsetup status | grep -E 'older.* snapshot [0-9]{4,}/'"));
        a.cutPower();
        b.sfo.refused("MIRROR-BEHIND", "failover demo -y");
        b.sfo.whenReady("failover demo -y --accept-loss");
        records.writeAndVerify(b);
        assertThat(b.output("ls", TANK)).doesNotContain("filler");
        cluster.failBack(b, "-y", "--accept-loss");
        records.writeAndVerify(a);
        b.sfo.must("drill demo");
    }
}
