package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.it.cluster.host.HostStorage;
import sfo.protocol.model.Engine;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/** {@code sfo snapshot} with real clients, on each kind of volume. */
@LongTest
@Execution(ExecutionMode.CONCURRENT)
class SnapshotRestoreIT extends Scenario {
    private static final String RESTORE = "snapshot restore demo/tank monday -y";

    private StockClients clients() {
        return StockClients.of(cluster);
    }

    private void write(Node active, int version) {
        active.sh("printf " + version + " >" + TANK + "/data/file");
        assertThat(clients().lunIo("vm", 1, "write -P " + version + " 1M 64k")).isTrue();
    }

    private void assertServed(int version) {
        assertThat(clients().smbRead("s", "file")).isEqualTo("" + version);
        assertThat(clients().nfsRead("n", "file")).isEqualTo("" + version);
        assertThat(clients().lunIo("vm", 1, "read -P " + version + " 1M 64k")).isTrue();
    }

    private void snapshotAndDamage() {
        a.sfo.must("target create demo vm --everyone --size 16M");
        write(a, 1);
        b.sfo.must("snapshot create demo/tank monday");
        write(a, 2);
    }

    private void awaitOutcome(Node active, String state) {
        until(
                "the restore is " + state,
                () -> active.sfo.history().findParents("operator").stream()
                        .filter(saga -> saga.path("kind").asText().equals("snapshot-restore"))
                        .limit(1)
                        .anyMatch(saga -> saga.path("state").asText().equals(state)));
        active.sfo.await(
                "everything is served",
                status -> !status.codes().contains("RESOURCE-OFFLINE")
                        && !status.codes().contains("NOT-SERVED"));
    }

    private void pauseRestoreAfterCopy(Node active, String... options) {
        active.failStep("restore-copy", "after hang-ms 600000");
        var _ = active.sfo.begin(RESTORE, options);
        until("the data is copied", () -> !active.hasStepFault("restore-copy"));
    }

    /** Leaves b active, with the damaged data. */
    private void moveRestoreAndUndo() {
        a.sfo.must("snapshot mount tank monday");
        assertThat(a.sh("cd " + TANK + "@monday; cat data/file; setsid -f sleep 600 >/dev/null 2>&1 </dev/null"))
                .isEqualTo("1");
        a.sfo.whenReady("move demo --to b");
        String undo = a.sfo.must(RESTORE).json().at("/body/undo").asText();
        assertServed(1);
        b.sfo.must(undo.substring("sfo ".length()), "-y");
        assertServed(2);
    }

    @Test
    void anImageRestoreSurvivesAKillAndIsRolledBackByASurvivorWithoutTheImage() {
        serve(localServers().stepFaults().volume("--size 320M --fs xfs"));
        snapshotAndDamage();
        pauseRestoreAfterCopy(a, "--lun", "vm/1");
        assertThat(clients().lunAnswers("vm", 1)).isFalse();
        assertThat(clients().smbRead("s", "file")).isEqualTo("2");
        a.killAgent();
        a.start();
        a.sfo.awaitServing();
        awaitOutcome(a, "DONE");
        assertThat(clients().lunIo("vm", 1, "read -P 1 1M 64k")).isTrue();

        write(a, 3);
        b.sfo.awaitCheck();
        pauseRestoreAfterCopy(a);
        assertThat(clients().smbError("s", "ls")).isNotEmpty();
        assertThat(clients().nfsRead("n", "file")).isNotEqualTo("1");
        cluster.failOverTo(b);
        awaitOutcome(b, "UNDONE");
        assertServed(3);
        b.sfo.refused("SNAPSHOTS-UNKNOWN", RESTORE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--size 256M --fs btrfs", "--size 256M --fs zfs"})
    void theSurvivorFinishesARestore(String volume) {
        serveWith(volume);
        moveRestoreAndUndo();
        a.sfo.awaitCheck();
        b.sfo.must("snapshot mount tank monday");
        pauseRestoreAfterCopy(b);
        cluster.failOverTo(a);
        awaitOutcome(a, "DONE");
        assertServed(1);
        a.sfo.must("snapshot destroy tank monday -y");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--btrfs /srv/pool/tank", "--zfs pool/tank"})
    void snapshotReplicationCarriesSnapshotsAndRestores(String volume) {
        serveWith(volume);
        moveRestoreAndUndo();
        b.sfo.must(RESTORE);
        List<String> names = a.sfo.must("snapshot list").json().findValuesAsText("name");
        assertThat(names).containsExactly("monday", "before-restore-1", "before-restore-2", "before-restore-3");
        names.forEach(name -> b.sfo.must("snapshot destroy tank -y", name));
        cluster.failBack(b);
        assertServed(1);
        assertThat(a.sfo.must("snapshot list").json()).isEmpty();
    }

    @Test
    void onDrbdWithTheKernelsServers() {
        serve(ownKernels().engine(Engine.DRBD).disks(128).withoutVolume());
        a.sfo.must("group set demo --kernel nfs -y");
        a.sfo.must("group set demo --kernel iscsi -y");
        cluster.createVolumeAndShares("--size 120M");
        cluster.awaitMirrors(a, b);
        snapshotAndDamage();
        moveRestoreAndUndo();
        b.sh("printf 3 >" + TANK + "/data/file");
        b.sfo.must("snapshot create demo/tank tuesday");
        b.sh("printf 4 >" + TANK + "/data/file");
        cluster.failBack(b);
        assertThat(b.sfo.must("snapshot restore demo/tank tuesday --path data/file -y")
                        .json()
                        .at("/body/changes/stops"))
                .isEmpty();
        assertThat(clients().nfsRead("n", "file")).isEqualTo("3");
        a.sfo.whenReady("move demo --to b");

        client().spawn("qemu-io -f raw -c 'sleep 600000' iscsi://" + ADDRESS + "/" + IscsiTarget.iqn("demo", "vm")
                + "/1");
        until(
                "an initiator is logged in",
                () -> !b.sfo.must("target show demo vm")
                        .json()
                        .path("initiators")
                        .isEmpty());
        b.sfo.refused("LUN-IN-USE", RESTORE);
        b.sfo.refused("LUN-IN-USE", "target resolve demo vm --use restored -y");
        b.sfo.must(RESTORE, "--ignore-initiators");
    }

    @Test
    void aFileComesFromTheOtherMembersImageWithoutCopyingThat() {
        serveWith("--size 128M");
        a.sfo.whenReady("move demo --to b");
        assertThat(b.sfo.must(RESTORE, "--path", "data/file", "--dry-run")
                        .json()
                        .at("/body/names/written/0")
                        .asText())
                .isEqualTo("data/file");
        b.sfo.must(RESTORE, "--path", TANK + "@monday/data/file");
        assertThat(clients().smbRead("s", "file")).isEqualTo("1");
        assertThat(clients().nfsRead("n", "file")).isEqualTo("1");
        b.sh("install -d -o 77 " + TANK + "/data/keep");
        b.sfo.must("snapshot restore demo monday -y --path data/file --path luns --to data/keep");
        a.sfo.must("snapshot restore demo monday -y --path data/file --to data/keep/new/x");
        assertThat(b.sh("cd " + TANK + "/data/keep; cat file; ls luns; stat -c %u new"))
                .isEqualTo("1vm-1\n77\n");
        JsonNode list = a.sfo.must("snapshot list").json();
        assertThat(list.findValuesAsText("appliance")).containsExactly("a");
        assertThat(list.findValuesAsText("path")).containsExactly("/data/file");
        assertThat(list.findValues("bytes")).hasSize(2).allMatch(bytes -> bytes.asLong() > 0);
        b.sfo.must("snapshot destroy demo monday before-restore-1 -y");
        assertThat(a.sfo.must("snapshot list").json()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"btrfs", "zfs"})
    void warnsBeforeSnapshotsFillTheVolume(String fileSystem) {
        serveWith("--size 256M --fs " + fileSystem);
        a.sh("cd " + TANK
                + "; head -c $(($(df -B1 --output=avail . | tail -1) * 9 / 10)) /dev/urandom >data/large; sync -f .");
        a.sfo.must("snapshot create demo full");
        a.sh("rm " + TANK + "/data/large; sync -f " + TANK);
        a.sfo.awaitReason("SNAPSHOTS-FILL-VOLUME");
        assertThat(a.sfo.must("snapshot list").json().at("/1/bytes").asLong()).isGreaterThan(64L << 20);
    }

    /** Does not cover ext4, where a snapshot must wait for the sync unless this host's file system can clone files. */
    @ParameterizedTest
    @ValueSource(strings = {"btrfs", "zfs", "ext4"})
    void snapshotsAndRestoresDoNotWaitForASync(String fileSystem) {
        serveWith("--size 256M --fs " + fileSystem);
        Path copy = a.home().resolve("copy");
        a.sh("mkdir " + copy);
        a.sh("""
    cp $(command -v rsync) /run/rsync
    cat >/run/slow <<'END'
    #!/bin/sh
    case "$*" in *--stats*/copy/) touch /run/stalled; until [ -e /run/go ]; do sleep 0.1; done;; esac
    exec /run/rsync "$@"
    END
    chmod +x /run/slow; mount --bind /run/slow $(command -v rsync)
    """);
        a.sfo.must("auto create demo offsite --sync --volume tank --at @monthly --to " + copy);
        var created = b.sfo.must("auto create demo all --snap --volume tank --at @monthly --keep 1000000");
        assertThat(created.codes()).contains("AUTO-RETENTION-TOO-LARGE");
        var sync = a.sfo.begin("auto run demo offsite");
        until("the sync is transferring", () -> a.sh("ls /run").contains("stalled"));

        var scheduled = a.sfo.begin("auto run demo all");
        if (!fileSystem.equals("ext4")) {
            until("the snapshot is taken", scheduled::isDone);
            a.sfo.refused("SNAPSHOT-IN-USE", "snapshot destroy tank .sync-offsite -y");
        }
        // Delay the restore, so that the health probes run several times while every share and LUN is offline.
        a.failStep("restore-copy", "after hang-ms 7000");
        a.sfo.must(RESTORE);
        assertThat(a.sfo.attempt("check demo").codes()).doesNotContain("NOT-SERVED");
        assertThat(a.log()).doesNotContain("restarting failed resources", ": repair 1 of");
        assertServed(1);

        assertThat(sync).isNotDone();
        a.sh("touch /run/go");
        assertThat(sync.join().exit()).as("%s", sync.join()).isZero();
        assertThat(scheduled.join().exit()).as("%s", scheduled.join()).isZero();
        assertThat(copy.resolve("data/file")).hasContent("2");
    }

    private void serveWith(String volume) {
        boolean zfs = volume.contains("zfs");
        create(localServers().stepFaults().withoutVolume().tools(zfs ? "zfs-fuse" : "btrfs"));
        for (Node node : cluster.nodes()) {
            node.boot();
            if (zfs) {
                HostStorage.startZfs(node);
            }
            if (volume.contains("pool/")) {
                node.sh("disk=" + node.home() + "/pool.img; truncate -s 512M $disk; "
                        + (zfs
                                ? "zpool create -o cachefile=none -m /srv/pool pool $disk"
                                : "mkfs.btrfs -q $disk; mount --mkdir -o loop $disk /srv/pool"));
            }
        }
        cluster.serve();
        cluster.createVolumeAndShares(volume);

        cluster.awaitMirrors(a, b);
        snapshotAndDamage();
    }
}
