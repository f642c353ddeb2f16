package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Status;
import sfo.it.cluster.host.HostStorage;
import sfo.it.cluster.machine.FenceDevices;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/** Appliances are restored from backups or reinstalled. An older copy is never served or copied over a newer one unasked. */
@Tag("I4")
@LongTest
class RestoredMachineIT extends Scenario {
    private static final String OUTDATED = "DATA-OUTDATED";

    private LocalRecords records = new LocalRecords(TANK);

    private static ClusterSpec on(Engine engine) {
        return realServers().engine(engine).disks(64).volume("--size 60M");
    }

    @Test
    void aPairOnTheBuiltinMirror() {
        restoresAPair(Engine.BUILTIN);
        goesBackInTimeOnRequest(b);
        keepsTheNewerReplicaOfAnOwnerThatResumedAlone(b);
    }

    @Test
    void writesWithoutAnAgentCountAndTheStandbyCanReplaceOldDataThatIsServed() {
        serve(on(Engine.BUILTIN));
        writeOn(a, b);
        a.killAgent();
        Backup backup = Backup.withoutAgent(a);
        long index = stampedIndex(a);
        until("the progress rises without an agent", () -> {
            records.writeAndVerify(a);
            return stampedIndex(a) > index + 4;
        });
        backup.restoreMachine();
        yieldsOnceStarted(a);

        serveOldDataAlone(b, "only-on-the-standby");
        b.cutPower();
        a.sfo.whenReady("failover demo --accept-loss -y");
        assertThat(a.succeeds("test -e " + TANK + "/only-on-the-standby")).isTrue();
        cluster.start();
        a.sfo.awaitDryRun(reply -> reply.codes().contains("MIRROR-DIVERGED"), "move demo --to b");
        a.sfo.must("undo demo --accept-loss -y");
        cluster.awaitReady(a);
        assertThat(a.succeeds("test -e " + TANK + "/only-on-the-standby")).isTrue();
        assertSplitBrainCopyHas(b, "written-on-old-data");
    }

    @Test
    void aRestoredWitnessDoesNotElectAnOutdatedStandby() {
        serve(on(Engine.BUILTIN).automatic());
        restoresTheWitness();
    }

    @Test
    void aRestoredWitnessOnDrbd() {
        serveDrbdWithAWitness();
        restoresTheWitness();
    }

    /** Backs the witness up while its record names b as up to date, and then writes without b. */
    private Backup outdateTheStandby(Node witness) {
        awaitProtected(a);
        writeOn(a, witness);
        Backup backup = new Backup(witness);
        writeOn(a, b);
        writeOn(a, b);
        b.cutPower();
        writeOn(a, witness);
        return backup;
    }

    /** The automatic attempt comes first. A command would end as BUSY while it runs. */
    private static void refusesEveryFailover(Node standby) {
        standby.sfo.awaitReason("AUTO-FAILOVER-STOPPED");
        standby.sfo.awaitCheck(check ->
                check.codes().contains("MIRROR-BEHIND") && !check.codes().contains("NO-MAJORITY"));
        standby.sfo.refused("MIRROR-BEHIND", "failover demo -y");
    }

    private void refusesTheStandbyAndRecovers() {
        b.start();
        refusesEveryFailover(b);
        cluster.start();
        awaitProtected(a);
        a.sfo.must("group set demo --auto-failover on");
        cluster.awaitReady(a);
    }

    private void restoresTheWitness() {
        Node witness = cluster.node(Cluster.WITNESS);

        // The restored witness learns from a that b is outdated.
        outdateTheStandby(witness).restoreMachine();
        witness.start();
        a.sfo.awaitServing();
        writeOn(a, witness);
        a.cutPower();
        refusesTheStandbyAndRecovers();

        // Without a, b notices that the witness has gone back.
        Backup backup = outdateTheStandby(witness);
        a.cutPower();
        backup.restoreMachine();
        witness.start();
        refusesTheStandbyAndRecovers();

        // A witness that was only switched off has missed as much, but has forgotten nothing.
        witness.cutPower();
        writeOn(a, b);
        a.cutPower();
        witness.start();
        b.sfo.awaitServing();
        records.writeAndVerify(b);
    }

    @Test
    void aPairOnDrbd() {
        restoresAPair(Engine.DRBD);
    }

    @Test
    void goingBackInTimeOnDrbd() {
        serve(on(Engine.DRBD));
        goesBackInTimeOnRequest(a);
        keepsTheNewerReplicaOfAnOwnerThatResumedAlone(a);
    }

    @Test
    void withAWitnessOnTheBuiltinMirror() {
        serve(on(Engine.BUILTIN).automatic());
        restoresAfterASitePowerCut();
    }

    @Test
    void withAWitnessOnDrbd() {
        serveDrbdWithAWitness();
        restoresAfterASitePowerCut();
    }

    private void serveDrbdWithAWitness() {
        serve(on(Engine.DRBD)
                .nodes("a", "b", Cluster.WITNESS)
                .tools("fence_dummy")
                .beforeStart(FenceDevices::install));
        a.sfo.must("group set demo --auto-failover on");
    }

    @ParameterizedTest
    @ValueSource(strings = {"xfs", "btrfs"})
    void aRestoredDiskIsRecognised(String fileSystem) {
        serve(on(Engine.BUILTIN).disks(320).volume("--size 310M --fs " + fileSystem));
        yieldsAfter(a, new Backup(a)::restoreDisk);
    }

    @Test
    void aRestoredPoolIsRecognised() {
        create(on(Engine.BUILTIN).disks(160).volume("--size 150M --fs zfs").tools("zfs-fuse", "zpool", "zfs", "zdb"));
        cluster.nodes().forEach(RestoredMachineIT::bootWithZfs);
        cluster.serve();
        Backup backup = new Backup(a);
        // zfs-fuse commits far less often than OpenZFS. Changing a property forces a commit.
        a.spawn("while zfs set test:second=$(date +%s) demo.tank; do sleep 1; done");
        yieldsAfter(a, () -> {
            backup.restoreDisk();
            bootWithZfs(a);
        });
    }

    private static void bootWithZfs(Node node) {
        node.boot();
        HostStorage.startZfs(node);
    }

    private void restoresAPair(Engine engine) {
        serve(on(engine));
        records.writeAndVerify(a);
        yieldsAfter(a, new Backup(a)::restoreMachine);
        resyncsARestoredStandby(b);
        yieldsAfterAReinstallation(a);
    }

    private void yieldsAfter(Node active, Runnable restore) {
        Node standby = cluster.peerOf(active);
        writeOn(active, standby);
        restore.run();
        yieldsOnceStarted(active);
    }

    private void yieldsOnceStarted(Node active) {
        Node standby = cluster.peerOf(active);
        cluster.start();
        standby.sfo.awaitReason(OUTDATED);
        standby.sfo.follow(active.sfo.refused(OUTDATED, "resume demo"), OUTDATED);
        records.writeAndVerify(standby);
        cluster.awaitReady(standby);
        assertThat(standby.sfo.status().codes()).doesNotContain("SPLIT-BRAIN-COPY", "MIRROR-DIVERGED");
    }

    /** The engine's record of the changes starts at the power cut, so it does not cover what the restore has undone. */
    private void resyncsARestoredStandby(Node active) {
        Node standby = cluster.peerOf(active);
        Backup backup = new Backup(standby);
        active.sh("dd if=/dev/urandom of=" + TANK + "/large bs=1M count=20 conv=fsync");
        String checksum = active.sh("cksum <" + TANK + "/large");
        writeOn(active, standby);
        backup.restoreDisk();
        cluster.start();
        cluster.awaitReady(active);
        active.sfo.whenReady("move demo -y --to " + standby);
        assertThat(standby.sh("cksum <" + TANK + "/large")).isEqualTo(checksum);
        records.writeAndVerify(standby);
        cluster.awaitReady(standby);
    }

    private void yieldsAfterAReinstallation(Node active) {
        Node standby = cluster.peerOf(active);
        active.cutPower();
        Shell.LOCAL.sh("f='" + active.disk().drive().platter() + "'; truncate -s 0 \"$f\"; truncate -s 64M \"$f\"");
        active.boot();
        active.sh(emptyDataDirectory(active));
        cluster.start();
        standby.sfo.awaitReason(OUTDATED);
        active.sfo.refused(OUTDATED, "resume demo --accept-loss");
        standby.sfo.whenReady("move demo -y --to " + standby);
        records.writeAndVerify(standby);
        standby.sfo.awaitReason("MIRROR-MISSING");
        standby.sfo.must("group replace demo " + active + " " + active + " -y");
        cluster.awaitReady(standby);
    }

    private void goesBackInTimeOnRequest(Node active) {
        Node standby = cluster.peerOf(active);
        Backup backup = new Backup(active);
        writeLetter(active, standby, "given-up");
        backup.restoreDisk();
        cluster.start();
        active.sfo.awaitReason(OUTDATED);
        active.sfo.must("resume demo --accept-loss");
        assertThat(active.succeeds("test -e " + TANK + "/given-up")).isFalse();
        records = new LocalRecords(TANK);
        cluster.awaitReady(active);
        assertSplitBrainCopyHas(standby, "given-up");
    }

    private void keepsTheNewerReplicaOfAnOwnerThatResumedAlone(Node active) {
        serveOldDataAlone(active, "unknown-to-the-owner");
        active.sfo.must("undo demo --accept-loss -y");
        assertSplitBrainCopyHas(cluster.peerOf(active), "unknown-to-the-owner");
    }

    /** The restored appliance knows nothing newer, and its own writes soon take its progress past the replica's. */
    private void serveOldDataAlone(Node active, String lostLetter) {
        Node standby = cluster.peerOf(active);
        Backup backup = new Backup(active);
        writeLetter(active, standby, lostLetter);
        long newest = standby.storedProgress();
        standby.cutPower();
        backup.restoreMachine();
        active.start();
        active.sfo.awaitWaiting("sfo resume demo");
        active.sfo.must("resume demo");
        records = new LocalRecords(TANK);
        writeLetter(active, active, "written-on-old-data");
        writeUntil(active, active, newest + 4);
        cluster.start();
        standby.sfo.awaitSync("SOLO");
        active.sfo.awaitDryRun(reply -> reply.codes().contains("MIRROR-DIVERGED"), "move demo --to " + standby);
    }

    private void restoresAfterASitePowerCut() {
        Node witness = cluster.node(Cluster.WITNESS);
        awaitProtected(a);
        Backup ofActive = new Backup(a);
        writeOn(a, witness);
        List.of(witness, b).forEach(Node::cutPower);
        ofActive.restoreMachine();
        cluster.start();
        b.sfo.awaitServing();
        records.writeAndVerify(b);

        // Only the witness remembers the newest writes, and its replica record still names the restored standby.
        awaitProtected(b);
        Backup ofStandby = new Backup(a);
        writeOn(b, witness);
        List.of(witness, b).forEach(Node::cutPower);
        ofStandby.restoreMachine();
        witness.start();
        a.start();
        refusesEveryFailover(a);
        cluster.start();
        cluster.awaitReady(b);
        b.sfo.whenReady("move demo -y --to a");
        records.writeAndVerify(a);
    }

    private void awaitProtected(Node active) {
        active.sfo.await("every link holds writes", Status::holdsWrites);
        cluster.awaitReady(active);
    }

    private void writeLetter(Node active, Node voter, String name) {
        active.sh("cd " + TANK + "; echo text of " + name + " >" + name + "; sync " + name + " .");
        writeOn(active, voter);
    }

    private static void assertSplitBrainCopyHas(Node member, String name) {
        until(
                "a split-brain copy has the letter",
                () -> member.succeeds("grep -rqaF --include='tank.kept-*' --exclude='*.unfinished' 'text of " + name
                        + "' '" + member.data() + "'"));
    }

    private void writeOn(Node active, Node voter) {
        // The index of btrfs and ZFS does not start at 0, so a count from 0 could end without any further write.
        writeUntil(active, active, 1);
        writeUntil(active, voter, active.storedProgress() + 8);
    }

    private void writeUntil(Node active, Node voter, long index) {
        until("the progress reaches " + index, () -> {
            records.writeAndVerify(active);
            return voter.storedProgress() >= index;
        });
    }

    private static long stampedIndex(Node active) {
        return Long.parseLong(active.sh("head -n 1 " + TANK + "/.sfo/progress | cut -d ' ' -f 2")
                .strip());
    }

    private static String emptyDataDirectory(Node node) {
        return "find '" + node.data() + "' -mindepth 1 -delete";
    }

    /** A copy of a running appliance's data directory and disk, like a snapshot of a virtual machine. */
    private static final class Backup {
        private final Node node;
        private final Path directory;
        private final Path disk;

        Backup(Node node) {
            this(node, true);
        }

        private Backup(Node node, boolean hasAgent) {
            this.node = node;
            this.directory = node.home().resolve("backup.tar");
            this.disk = node.home().resolve("backup.img");
            if (hasAgent) {
                node.signalAgent("STOP");
            }
            node.sh("tar --sparse --exclude='*.kept-*' -cf '" + directory + "' -C '" + node.data() + "' .");
            if (hasDisk()) {
                node.disk().drive().copyFlushed(disk);
            }
            if (hasAgent) {
                node.signalAgent("CONT");
            }
        }

        static Backup withoutAgent(Node node) {
            return new Backup(node, false);
        }

        private boolean hasDisk() {
            return !node.toString().equals(Cluster.WITNESS);
        }

        void restoreDisk() {
            node.cutPower();
            Shell.LOCAL.output(
                    "cp",
                    "--sparse=always",
                    disk.toString(),
                    node.disk().drive().platter().toString());
        }

        void restoreMachine() {
            if (hasDisk()) {
                restoreDisk();
            } else {
                node.cutPower();
            }
            node.boot();
            node.sh(emptyDataDirectory(node) + "; tar -xf '" + directory + "' -C '" + node.data() + "'; sync -f '"
                    + node.data() + "'");
        }
    }
}
