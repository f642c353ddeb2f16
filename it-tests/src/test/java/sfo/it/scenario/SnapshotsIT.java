package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.it.cluster.client.StockClients;
import sfo.it.cluster.host.HostStorage;
import sfo.it.harness.Reply;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Snapshot replication of a btrfs subvolume or a ZFS dataset, between pools that the appliances mount at boot. */
@HostTest
@LongTest
@Execution(CONCURRENT)
class SnapshotsIT extends Scenario {
    private static final String POOL = "/srv/pool";

    enum Pool {
        BTRFS,
        ZFS
    }

    private boolean zfs;

    private void serveFrom(Pool pool) {
        zfs = pool == Pool.ZFS;
        create(localServers().stepFaults().tools(zfs ? "zfs-fuse" : "btrfs"));
        for (Node node : cluster.nodes()) {
            node.addSettings("sfo.snapshot-every = 5s");
            boot(node);
        }
        cluster.start();
        cluster.createGroup();
        a.sfo.must("cdp create demo/tank " + (zfs ? "--zfs pool" : "--btrfs " + POOL) + "/tank");
        a.sfo.must("share create demo s --smb --guest --volume tank --path data");
        until("b plans the share", () -> b.sfo.run("plan demo").out().contains("servers.smb"));
        cluster.awaitMirrors(a, b);
    }

    /** Mounts the appliance's pool, and creates it at the first boot. */
    private void boot(Node node) {
        Path disk = node.home().resolve("pool.img");
        boolean exists = Files.exists(disk);
        node.boot();
        node.sh("truncate -s 512M " + disk);
        if (zfs) {
            HostStorage.startZfs(node);
            node.sh(
                    exists
                            ? "zpool import -f -o cachefile=none -d " + node.home() + " pool"
                            : "zpool create -o cachefile=none -m " + POOL + " pool " + disk);
        } else {
            node.sh((exists ? "" : "mkfs.btrfs -q " + disk + "; ") + "mount --mkdir -o loop " + disk + " " + POOL);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aPowerCutLeavesTheLatestWritesInASplitBrainCopy(Pool pool) {
        serveFrom(pool);
        var before = b.dump();
        a.sh("echo early >" + TANK + "/early");
        awaitSnapshot();
        b.sfo.must("check demo"); // The check passes, because a lag within the snapshot interval is normal.
        a.sh("echo late | dd conv=fsync of=" + TANK + "/late");
        a.cutPower();
        assertThat(b.sfo.expect(3, "failover demo").out())
                .contains("volume tank is the snapshot taken at 2", "--accept-loss");
        b.sfo.must("failover demo --accept-loss");
        assertThat(b.sh("ls " + TANK)).contains("early").doesNotContain("late");

        RunningClient writer = startWriter();
        restartHome();
        cluster.failBack(b);
        writer.awaitWrites(5);
        writer.assertNothingLost();
        assertThat(a.sh("ls " + TANK)).contains("early").doesNotContain("late");
        if (zfs) {
            a.sh("zfs list -H -o name -r pool | grep kept | xargs -n 1 zfs mount");
        }
        assertThat(a.sh("cat " + POOL + "/tank.kept-1-a-*/late")).isEqualTo("late\n");
        assertHasOnlyTheReplica(b);
        assertThat(HostDump.differences(before, b.dump())).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aRestoredPoolIsNotServedInPlaceOfTheNewerReplica(Pool pool) {
        serveFrom(pool);
        Path disk = a.home().resolve("pool.img");
        a.cutPower();
        Shell.LOCAL.output("cp", "--sparse=always", disk.toString(), disk + ".backup");
        boot(a);
        a.start();
        cluster.awaitMirrors(a, b);
        a.sh("echo late >" + TANK + "/late");
        awaitSnapshot();

        a.cutPower();
        Shell.LOCAL.output("mv", disk + ".backup", disk.toString());
        boot(a);
        a.start();
        b.sfo.awaitReason("DATA-OUTDATED");
        a.sfo.refused("DATA-OUTDATED", "resume demo");
        a.cutPower();
        b.sfo.whenReady("failover demo --accept-loss");
        restartHome();
        cluster.failBack(b);
        assertThat(a.sh("cat " + TANK + "/late")).isEqualTo("late\n");
    }

    @ParameterizedTest
    @EnumSource
    void aFailedUndoLosesNothingAndTheNextOneSucceeds(Pool pool) {
        serveFrom(pool);
        a.cutPower();
        b.sfo.must("failover demo --accept-loss");
        RunningClient writer = startWriter();
        a.failStep("mounted-volume", "apply before fail");
        restartHome();
        b.sfo.awaitDryRun("undo demo");
        b.sfo.expect(4, "undo demo");
        assertThat(a.hasStepFault("mounted-volume")).isFalse();
        writer.awaitWrites(5);

        b.killAgent();
        writer.awaitWrites(5);
        b.start();
        cluster.awaitMirrors(b, a);
        cluster.failBack(b);
        writer.awaitWrites(5);
        writer.assertNothingLost();

        a.sfo.must("cdp disable tank -y");
        a.sfo.must("cdp enable tank");
        cluster.awaitMirrors(a, b);
        assertThat(a.sfo.expect(2, "cdp resync tank -y").out())
                .contains(zfs ? "zpool scrub pool" : "btrfs scrub start " + POOL + "/tank");
    }

    @ParameterizedTest
    @EnumSource
    void movesCarryTheLatestWritesAndEitherPoolRestoresThem(Pool pool) {
        serveFrom(pool);
        RunningClient writer = startWriter();
        // The first move is typed on the standby, the second on the active appliance.
        for (Node from : cluster.members()) {
            Node to = cluster.peerOf(from);
            b.sfo.awaitDryRun("move demo --to " + to);
            from.sh("echo " + from + " >" + TANK + "/latest");
            b.sfo.must("move demo --to " + to);
            assertThat(to.sh("cat " + TANK + "/latest")).isEqualTo(from + "\n");
            writer.awaitWrites(5);
            cluster.awaitMirrors(to, from);
            assertHasOnlyTheReplica(from);
        }
        writer.assertNothingLost();

        a.sh("echo kept | dd conv=fsync of=" + TANK + "/data/letter");
        awaitSnapshot();
        Path backup = cluster.folder().resolve("a.backup");
        assertThat(a.sfo.client("backup export --output " + backup)).returns(0, Reply::exit);
        cluster.members().forEach(Node::cutPower);
        for (Node node : cluster.members()) {
            boot(node);
            node.output("rm", "-r", node.data().toString());
            node.start();
            until(
                    "the agent lists its backups",
                    () -> node.sfo.run("backup list").exit() == 0);
            node.sfo.must("backup restore demo -y --file " + backup);
            assertThat(node.sh("cat " + TANK + "/data/letter")).isEqualTo("kept\n");
            node.cutPower();
        }
    }

    @ParameterizedTest
    @EnumSource
    void anAgentCrashDuringAnUndoLosesNothing(Pool pool) {
        serveFrom(pool);
        crashDuringUndo(b, "undo-after-intent:storage.primary.tank");
        crashDuringUndo(b, "undo-after-act:storage.primary.tank");
        crashDuringUndo(a, "after-act:storage.primary.tank");
        crashDuringUndo(a, "after-act:storage.mirror.tank");
    }

    private void crashDuringUndo(Node victim, String point) {
        if (a.sfo.status().serves()) {
            cluster.failOverTo(b, "--accept-loss");
            restartHome();
        }
        RunningClient writer = startWriter();
        victim.killAgent();
        victim.start("sfo.crash=" + point);
        cluster.awaitMirrors(b, a);
        b.sfo.awaitDryRun("undo demo");
        b.sfo.attempt("undo demo");
        victim.awaitAgentExit();
        victim.start();
        until("replication resumes after " + point, () -> replicates(a, b) || replicates(b, a));
        writer.awaitWrites(5);
        writer.assertNothingLost();
    }

    @Test
    void aPatternAddsExistingSubvolumesAndReportsLaterOnes() {
        serveFrom(Pool.BTRFS);
        a.sh("cd " + POOL + "; btrfs subvolume create photos; echo old >photos/old");
        assertThat(a.sfo.text("cdp found").replaceAll("\\s+", " "))
                .contains("sfo volume create demo/photos --btrfs " + POOL + "/photos")
                .contains("btrfs:" + POOL + "/tank - btrfs demo/tank");
        a.sfo.must("cdp create demo --btrfs " + POOL + "/*");
        cluster.awaitMirrors(a, b);
        a.sh("btrfs subvolume create " + POOL + "/later");
        assertThat(a.sfo.text("check demo").replaceAll("\\s+", " "))
                .contains("LEFT-BEHIND: btrfs:" + POOL + "/later matches btrfs:" + POOL + "/*")
                .contains("run: sfo volume create demo/later --btrfs " + POOL + "/later");

        cluster.failOverTo(b, "--accept-loss");
        assertThat(b.sh("cat /srv/sfo/demo/photos/old")).isEqualTo("old\n");
        b.sfo.must("cdp destroy demo/photos -y");
        assertThat(b.sh("cat " + POOL + "/photos/old")).isEqualTo("old\n");
    }

    @Test
    void previousVersionsSurviveAFailover() {
        serveFrom(Pool.BTRFS);
        StockClients clients = StockClients.of(cluster);
        a.sfo.must("share set demo s --option", "previous versions=btrfs");
        a.sh("echo first draft >" + TANK + "/data/report");
        a.sfo.must("auto create demo yearly --snap --volume tank --keep 2 --at", "0 3 1 1 *");
        a.sfo.must("auto run yearly");
        String version = SmbFeaturesIT.awaitVersions(clients, "s").get(0);
        a.sh("echo second draft >" + TANK + "/data/report");
        awaitSnapshot();

        cluster.failOverTo(b, "--accept-loss");
        until(
                "b lists the version",
                () -> SmbFeaturesIT.awaitVersions(clients, "s").contains(version));
        assertThat(clients.smbRead("s", version + "/report")).contains("first draft");
        assertThat(clients.smbRead("s", "report")).contains("second draft");
    }

    private RunningClient startWriter() {
        RunningClient writer = cluster.startWriter(cluster.real().smbWriter());
        writer.awaitWrite();
        return writer;
    }

    private void restartHome() {
        boot(a);
        a.start();
        cluster.awaitMirrors(b, a);
    }

    /** Waits until b has everything that was written so far. The next snapshot is then a few seconds away. */
    private void awaitSnapshot() {
        Instant now = Instant.now();
        b.sfo.await(
                "a new snapshot has arrived",
                status ->
                        now.isBefore(Instant.parse(status.mirror().path("since").asText())));
    }

    private static boolean replicates(Node primary, Node replica) {
        return primary.sfo.status().replicatesAs("PRIMARY")
                && replica.sfo.status().replicatesAs("SECONDARY");
    }

    private void assertHasOnlyTheReplica(Node node) {
        assertThat(node.sh("ls " + POOL)).isEmpty();
        if (zfs) {
            assertThat(node.sh("zfs list -H -o name -r pool").lines()).isSubsetOf("pool", "pool/tank");
        }
    }
}
