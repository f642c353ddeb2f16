package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Fault;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.cluster.Switch;
import sfo.it.cluster.Wait;
import sfo.it.cluster.machine.FenceDevices;
import sfo.testing.Invariants;
import sfo.testing.LongTest;

/** Managed DRBD on used, unequal and lost disks, and across orderly shutdowns. */
@LongTest
class DrbdDisksIT extends Scenario {
    private static final String RESOURCE = "sfo-demo.tank";
    private static final String DISK = "/dev/loop20";
    private static final String LARGE_SECTORS = "/dev/loop21";
    private static final String BLOCKS = TANK + "/blocks";
    private static final String WRITE = "held-write";
    private final LocalRecords records = new LocalRecords(TANK);

    @Test
    void refusesMixedSectorsAndGrowsOntoUsedSpace() {
        serve(Machines.withoutDisks());
        for (Node member : cluster.members()) {
            member.sh(
                    "cd /run; head -c 33M /dev/urandom >disk; truncate -s 64M other; losetup %s disk; losetup -b 4096 %s other"
                            .formatted(DISK, LARGE_SECTORS));
        }
        String create = "cdp create demo/tank --engine drbd --wipe --backing a=" + DISK + " --backing b=";
        a.sfo.refused("BACKING-UNUSABLE", create + LARGE_SECTORS);
        a.sfo.must(create + DISK);
        records.writeAndVerify(a);
        cluster.awaitReady(a);
        a.sfo.refused("BACKING-UNUSABLE", "group replace demo b b -y --backing tank=" + LARGE_SECTORS);

        cluster.members().forEach(member -> member.sh("head -c 16M /dev/urandom >>/run/disk; losetup -c " + DISK));
        a.sfo.must("cdp grow tank --size 48M -y");
        a.sfo.must("auto create demo scrub --scrub --volume tank --at @monthly");
        a.sfo.must("auto run demo scrub");
        assertThat(a.output("dmesg")).contains("Online verify done").doesNotContain("Out of sync");
        cluster.awaitReady(a);
        a.sfo.whenReady("move demo -y");
        records.writeAndVerify(b);
    }

    @Test
    void anOrderlyShutdownIsNoCrash() {
        serve(Machines.withDisks(64).tools("systemctl"));
        a.sfo.must("cdp create demo/tank --engine drbd"
                + Machines.backings(cluster, a.disk().device()));
        a.sh("dd if=/dev/zero of=" + TANK + "/filler bs=1M count=32 conv=fsync");
        cluster.awaitReady(a);
        for (Node member : List.of(a, b)) {
            member.stopAgentForShutdown();
            member.cutPower();
            cluster.start();
            a.sfo.awaitServing();
            cluster.awaitReady(a);
            assertThat(member.output("dmesg"))
                    .doesNotContain("Online Verify")
                    .doesNotContainPattern("will sync \\d{5,} KB");
        }

        // Keep the power on for 5 s after the agent stops, as in a real shutdown. The failover must succeed although
        // appliance a was still alive that long after it stopped serving.
        records.writeAndVerify(a);
        a.stopAgentForShutdown();
        Invariants.holdsFor(
                Duration.ofSeconds(5),
                "the link outlasts the demotion",
                () -> b.output("drbdadm", "role", "sfo-demo.tank").contains("Secondary/Secondary"));
        a.cutPower();
        b.sfo.whenReady("failover demo -y");
        records.writeAndVerify(b);
    }

    @Test
    void aStalledDiskThatRecoversIsNotDetachedByForce() {
        serve(Machines.withDisks(32));
        a.sfo.must("cdp create demo/tank --engine drbd"
                + Machines.backings(cluster, a.disk().device()));
        records.writeAndVerify(a);
        cluster.awaitReady(a);
        a.sh("dd if=/dev/zero of=" + TANK + "/read bs=4k count=1 conv=fsync; touch /run/busy");
        a.disk().hang();
        a.sh("setsid -f dd if=/dev/zero of=" + TANK + "/stalled count=1 conv=fsync >/dev/null 2>&1");
        // Requests that keep arriving must not hide the fault.
        a.spawn("while [ -e /run/busy ]; do dd if=" + TANK + "/read of=/dev/null bs=4k iflag=direct & sleep 2; done");
        a.sfo.awaitReason("NOT-SERVED");
        a.sh("rm /run/busy");
        var move = a.sfo.begin("move demo -y --force");
        Invariants.holdsFor(
                Duration.ofSeconds(30),
                "the disk stays attached",
                () -> a.output("cat", "/proc/drbd").contains("ds:UpToDate/"));
        a.disk().repair();
        move.join();
        b.sfo.awaitServing();
        records.writeAndVerify(b);
        cluster.awaitReady(b);
    }

    @Test
    void aFormerPrimaryStepsDownWithoutItsDisk() {
        serve(Machines.withDisks(32));
        // A reboot removes the link, so the disk is then missing.
        String plugIn = "ln -s " + a.disk().device() + " /dev/tank";
        String erase = "dd if=/dev/zero of=" + a.disk().device() + " bs=1M count=32 conv=fsync";
        a.sh(plugIn);
        a.sfo.must("cdp create demo/tank --engine drbd --backing a=/dev/tank --backing b="
                + b.disk().device());
        records.writeAndVerify(a);
        cluster.awaitReady(a);

        // The disk returns late.
        cluster.failOverTo(b);
        awaitStandbyWith("MIRROR-FAILED");
        a.sh(plugIn);
        failBackAndVerify();

        // A blank disk appears at the original disk's path.
        cluster.failOverTo(b);
        a.boot();
        a.sh(erase + "; " + plugIn);
        awaitStandbyWith("MIRROR-FAILED");
        b.sfo.must("group replace demo a a -y");
        failBackAndVerify();

        // The disk was ahead of its replica, and its replacement has another path.
        lan().unplug(b, Switch.storage(b));
        a.sfo.awaitSync("SOLO");
        cluster.failOverTo(b, "--accept-loss");
        lan().heal();
        awaitStandbyWith("MIRROR-DIVERGED");
        a.sh(erase);
        b.sfo.must("group replace demo a a -y --backing tank=" + a.disk().device());
        failBackAndVerify();
    }

    @Test
    void theOnlyCurrentDiskIsServedAgainAfterItsRepair() {
        serve(Machines.withDisks(32));
        a.sfo.must("cdp create demo/tank --engine drbd"
                + Machines.backings(cluster, a.disk().device()));
        cluster.awaitReady(a);
        lan().unplug(b, Switch.storage(b));
        a.sfo.awaitSync("SOLO");
        records.writeAndVerify(a);
        Fault.DISK_DEAD.inject(cluster, a);
        a.sfo.awaitReason("NOT-SERVED");
        lan().heal();

        a.disk().repair();
        a.sfo.must("resume demo");
        records.verify(a);
        cluster.awaitReady(a);
        a.sfo.whenReady("move demo -y");
        records.verify(b);
    }

    @Test
    void aDiskThatFailsAtALinkChangeOrABootLosesNothing() {
        serve(Machines.withDisks(32).nodes("a", "b", "w").tools("fence_dummy").beforeStart(FenceDevices::install));
        a.sfo.must("cdp create demo/tank --engine drbd"
                + Machines.backings(cluster, a.disk().device()));
        a.sfo.must("group set demo --auto-failover on");
        a.sfo.await("every link holds writes", Status::holdsWrites);
        cluster.awaitReady(a);

        // The disk fails as the link returns.
        lan().unplug(b, Switch.storage(b));
        a.sfo.awaitSync("SOLO");
        records.writeAndVerify(a);
        failSuperblock(a);
        lan().heal();
        awaitKernelMessage("Resync aborted");
        a.sfo.awaitSync("FAILED");
        a.sfo.awaitReason("NOT-SERVED");
        assertThat(b.sfo.status().mirror().path("sync").asText()).isIn("LOST", "OUTDATED");
        repairAndResume();
        a.sfo.await("every link holds writes", Status::holdsWrites);
        cluster.awaitReady(a);

        // The disk fails as the link is lost, while writes are held. Without its agent, b cannot take over.
        b.killAgent();
        a.sfo.awaitReason("MEMBER-SILENT");
        failSuperblock(a);
        lan().unplug(b, Switch.storage(b));
        a.sfo.awaitSync("FAILED");
        a.sfo.awaitReason("NOT-SERVED");
        repairAndResume();
        lan().heal();
        cluster.start();
        cluster.awaitReady(a);

        // The disk fails at a boot.
        a.sfo.must("group set demo --auto-failover off");
        a.sfo.await(
                "the mirror runs without the vote",
                status -> status.replicatesAs("PRIMARY")
                        && status.mirror().path("hold").asText().equals("OFF"));
        cluster.awaitReady(a);
        cluster.expectRollbacks();
        a.cutPower();
        a.boot();
        a.disk().failWrites();
        cluster.start();
        awaitKernelMessage("I/O error");
        a.disk().repair();
        cluster.awaitReady(a);
        a.sfo.whenReady("move demo -y");
        records.verify(b);
    }

    /** By default, DRBD acknowledges a write that has reached only the failed disk as soon as it gives up the link. */
    @Test
    void aPrimaryThatLosesItsDiskAndItsLinkAcknowledgesNothing() {
        serve(Machines.withDisks(32).nodes("a", "b", "w").tools("fence_dummy").beforeStart(FenceDevices::install));
        a.sfo.must("cdp create demo/tank --engine drbd"
                + Machines.backings(cluster, a.disk().device()));
        a.sfo.must("group set demo --auto-failover on");
        a.sfo.await("every link holds writes", Status::holdsWrites);
        cluster.awaitReady(a);
        records.writeAndVerify(a);
        a.sh("dd if=/dev/zero of=" + BLOCKS + " bs=4k count=8 conv=fsync");

        // The disk fails first, and the standby loses power before it has received the write.
        b.freeze();
        startWrite(a);
        Wait.until(
                "the write is on the disk",
                () -> a.succeeds("dd if=%s bs=1M iflag=direct | grep -qaF %s"
                        .formatted(a.disk().device(), WRITE)));
        a.disk().failWrites();
        a.spawn("dd if=/dev/zero of=" + BLOCKS + " bs=4k seek=1 count=1 conv=notrunc oflag=direct");
        b.cutPower();
        assertWriteWaits(a);
        assertThat(a.output("dmesg")).containsPattern("(?s)-> Failed.*-> NetworkFailure");
        cluster.start();
        b.sfo.awaitServing();
        records.writeAndVerify(b);
        a.disk().repair();
        cluster.awaitReady(b);

        // The disk fails as the link is lost. Without the other agents, no majority releases the write.
        List.of(a, cluster.node("w")).forEach(Node::killAgent);
        b.sfo.awaitReason("MEMBER-SILENT");
        failSuperblock(b);
        lan().unplug(a, Switch.storage(a));
        startWrite(b);
        assertWriteWaits(b);
        b.cutPower();
        b.disk().repair();
        lan().heal();
        List.of(a, cluster.node("w")).forEach(Node::start);
        a.sfo.awaitServing();
        records.writeAndVerify(a);

        // Appliance b cannot prove that it has acknowledged nothing alone.
        cluster.start();
        a.sfo.awaitReason("MIRROR-DIVERGED");
        a.sfo.must("undo demo --accept-loss -y");
        cluster.awaitReady(a);
        a.sfo.awaitReason("SPLIT-BRAIN-COPY");
    }

    @Test
    void theCurrentCopyIsServedAfterBothDisksHaveFailed() {
        serveTank();
        a.disk().failWrites();
        records.writeAndVerify(a);
        a.sfo.awaitReason("DISK-DETACHED");
        b.disk().failWrites();
        // The request that finds the second disk broken fails, and later ones wait.
        startWrite(a);
        b.sfo.awaitSync("FAILED");
        a.sh("drbdsetup events2 --now | grep -q suspended:no-data && ! grep -qsx 0 /run/completed");

        a.disk().repair();
        b.disk().repair();
        b.sfo.awaitSync("LOST");
        a.sfo.whenReady("move demo -y");
        records.writeAndVerify(b);
        cluster.awaitMirrors(b, a);

        // If the replica is lost as well, the older disk is served only on request, and the newer data is kept.
        b.disk().failWrites();
        b.sh("dd if=/dev/zero of=" + TANK + "/newer count=1 conv=fsync");
        b.sfo.awaitReason("DISK-DETACHED");
        a.cutPower();
        b.sfo.awaitReason("NOT-SERVED");
        b.disk().repair();
        assertThat(b.sfo.attempt("resume demo --override test").exit()).isNotZero();
        b.sfo.must("resume demo --override test --accept-loss");
        records.writeAndVerify(b);
        cluster.start();
        a.sfo.awaitSync("SOLO");
    }

    @Test
    void aDiskThatFailsWithoutAnAgentLosesNothing() {
        serveTank();
        // A resource that an earlier release started has no failure handler.
        a.killAgent();
        a.sh("drbdadm -- --on-io-error=detach disk-options " + RESOURCE);
        a.sh("drbdadm -- --on-no-data-accessible=io-error resource-options " + RESOURCE);
        cluster.start();
        Wait.until(
                "the handler is enabled",
                () -> a.output("drbdsetup", "show", RESOURCE),
                it -> it.contains("call-local") && it.contains("suspend-io"));
        cluster.awaitReady(a);

        // The disk fails as a resync starts. No agent has seen the link fail, and the kernel log is gone.
        cluster.members().forEach(Node::killAgent);
        lan().unplug(b, Switch.storage(b));
        records.writeAndVerify(a);
        failSuperblock(a);
        lan().heal();
        awaitKernelMessage("Resync aborted");
        Wait.until("the link is cut", () -> a.output("cat", "/proc/drbd"), it -> it.contains("cs:StandAlone"));
        printHandlerLog();
        startWrite(a);
        assertWriteWaits(a);
        cluster.members().forEach(member -> member.sh("dmesg --clear"));
        cluster.start();
        a.sfo.awaitReason("NOT-SERVED");
        a.sfo.awaitDryRun(reply -> reply.codes().contains("MIRROR-BEHIND"), "move demo");
        repairAndResume();
        cluster.awaitMirrors(a, b);

        // The disk fails, clients continue on the replica, and the appliance reboots with a disk that looks current.
        a.killAgent();
        a.disk().failWrites();
        records.writeAndVerify(a);
        printHandlerLog();
        a.cutPower();
        cluster.start();
        a.sfo.awaitSync("FAILED");
        a.sfo.whenReady("move demo -y");
        records.writeAndVerify(b);
        cluster.awaitMirrors(b, a);
    }

    @Test
    void aRestartedAgentReleasesAVolumeThatHasNoDiskAndNoLink() {
        serveTank();
        a.killAgent();
        a.disk().failWrites();
        records.writeAndVerify(a);
        lan().isolate(a);
        startWrite(a);
        assertWriteWaits(a);
        b.sfo.whenReady("failover demo --override", "a is unplugged");
        records.writeAndVerify(b);

        a.disk().repair();
        lan().heal();
        cluster.start();
        failBackAndVerify();
    }

    @Test
    void aSuspendedXfsVolumeIsResumedWhileASnapshotWaitsForIt() {
        serve(Machines.withDisks(320));
        a.sfo.must("cdp create demo/tank --engine drbd --fs xfs"
                + Machines.backings(cluster, a.disk().device()));
        records.writeAndVerify(a);
        cluster.awaitReady(a);

        a.disk().drive().failWrites((320 << 20) - 4096, 4096);
        lan().unplug(b, Switch.storage(b));
        startWrite(a);
        assertWriteWaits(a);
        var snapshot = a.sfo.begin("snapshot create tank during");
        Wait.until("the freeze waits", () -> a.succeeds("pgrep -x fsfreeze"));
        a.sfo.awaitReason("NOT-SERVED");
        repairAndResume();
        assertThat(snapshot.join().exit()).isEqualTo(3);

        lan().heal();
        cluster.awaitReady(a);
        a.sfo.must("snapshot create tank after");
        a.sfo.whenReady("move demo -y");
        records.verify(b);
    }

    private void serveTank() {
        serve(Machines.withDisks(32));
        a.sfo.must("cdp create demo/tank --engine drbd"
                + Machines.backings(cluster, a.disk().device()));
        records.writeAndVerify(a);
        cluster.awaitReady(a);
    }

    /** The times show how long the failure handler takes, which the manual states. */
    private void printHandlerLog() {
        System.out.print(a.sh("dmesg | grep -e '-> Failed' -e local-io-error -e '-> Disconnecting'"));
    }

    /** Makes the disk fail at the next change of the connection, which DRBD records in the disk's last block. */
    private static void failSuperblock(Node member) {
        member.disk().drive().failWrites((32 << 20) - 4096, 4096);
    }

    private static void startWrite(Node active) {
        active.spawn("echo %s | dd of=%s bs=4k conv=sync,notrunc oflag=direct; echo $? >/run/completed"
                .formatted(WRITE, BLOCKS));
    }

    private static void assertWriteWaits(Node active) {
        Wait.until(
                "the resource is suspended, or the write has ended",
                () -> active.succeeds("[ -e /run/completed ] || drbdsetup events2 --now | grep -q suspended:no-data"));
        Invariants.holdsFor(Duration.ofSeconds(3), "the write waits", () -> !active.succeeds("[ -e /run/completed ]"));
    }

    private void awaitKernelMessage(String text) {
        Wait.until("the kernel logs " + text, () -> a.output("dmesg"), log -> log.contains(text));
    }

    private void repairAndResume() {
        a.disk().repair();
        a.sfo.must("resume demo");
        records.writeAndVerify(a);
    }

    /** Starts appliance a, and waits until it has stepped down and a dry-run undo reports this reason code. */
    private void awaitStandbyWith(String code) {
        cluster.start();
        b.sfo.awaitDryRun(
                reply -> reply.codes().contains(code) && !reply.codes().contains("HOME-BUSY"), "undo demo");
    }

    private void failBackAndVerify() {
        records.writeAndVerify(b);
        cluster.awaitReady(b);
        cluster.failBack(b);
        records.writeAndVerify(a);
    }
}
