package sfo.ops.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import sfo.ops.api.Call;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.exec.Exec;
import sfo.ops.server.UnitAdapter;
import sfo.ops.snapshot.files.Changes;
import sfo.ops.snapshot.files.Hints;
import sfo.ops.snapshot.files.Selection;
import sfo.ops.snapshot.files.Tree;
import sfo.ops.volume.Backing;
import sfo.ops.volume.SnapshotImages;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.ImagePartRequest;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

class ImageRestoreTest extends RestoreContract {
    @Override
    void mountVolume() {
        Path disk = newImage("disk", "ext4", 64);
        run("mount", "--mkdir", "-o", "loop", disk, root);
        Volume volume = new Volume(
                "tank",
                64L << 20,
                Volume.FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                7810,
                Map.of());
        images = Optional.of(new SnapshotImages("g", volume, dir.resolve("images"), new SnapshotImages.Source() {
            @Override
            public void copyTo(Backing image, Call call) {
                onVolume("fsfreeze -f .; trap 'fsfreeze -u .' EXIT; cp " + disk + " " + image.path());
            }

            @Override
            public void abandon(Call call) {}
        }));
    }

    @Test
    void withoutRoomToSaveItNeedsAcceptLossAndCannotRollBack() throws Exception {
        snapshot();
        String then = dump();
        onVolume("echo new 1<>luns/vm; fallocate -l $(($(df --output=avail . | tail -1) - 3000))k filler");
        assertRefused(ReasonCode.RESTORE_NO_ROOM, () -> restore("/luns/vm"));
        SnapshotRestore anyway = request(SNAPSHOT, "/luns/vm", "/luns/vm", true);
        Files.writeString(dir.resolve("faults/restore-copy"), "fail\nfail");
        assertThat(attempt(anyway).exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        assertThat(offline()).containsExactly("lun:vm/1");
        assertThat(host.abandon("g", "tank")).isTrue();
        assertThat(offline()).isEmpty();
        assertThat(attempt(anyway).exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        assertThat(restore(anyway).undo()).isEmpty();
        assertThat(dump()).isEqualTo(then);
    }

    @Test
    void finishesARestoreThatVersion030Stored() throws Exception {
        snapshot();
        onVolume("echo new >data/docs/letter");
        Files.writeString(root.resolve(".sfo/snapshot-restore.json"), """
        {"id":"1","stage":"SAVE","error":"","started":"2026-12-31T19:22:18Z","updated":"2026-12-31T19:22:19Z",
         "undo":"before-restore-1.restore-2026-12-31T192218.000Z",
         "steps":[{"detail":"","id":"stop","millis":1,"phase":"STORAGE","state":"done","title":"Stop smb:s"}],
         "plan":{"deleted":0,"kept":[],"replaces":true,"saves":true,"stops":["smb:s"],"written":1},
         "request":{"group":"g","volume":"tank","snapshot":"monday.manual-1970-01-01T000000.000Z","path":"/data",
          "to":"/data","resources":{"smb:s":"/data"},"lunBytes":{},"skipped":[],"units":[],"acceptLoss":false,
          "claim":{"appliance":"b","generation":2,"id":"adbf1843-5136-3e11-a99a-fc5d38c9f483"},
          "by":{"uid":0,"user":"root","reason":""}}}
        """);
        assertThat(resume()).isEqualTo(RestoreState.Stage.DONE);
        assertThat(root.resolve("data/docs/letter")).hasContent("old");
    }

    @Test
    void aPathThatWasNotSavedIsNotDeleted() throws Exception {
        Tree nothing = new Tree(Files.createDirectory(dir.resolve("saved")));
        var rollback = new Selection(
                nothing,
                Instant.EPOCH,
                Optional.of(nothing),
                new Tree(root),
                Path.of("/data/docs"),
                Set.of(),
                Set.of(),
                Set.of(),
                false,
                Hints.NONE);
        assertThat(Changes.find(rollback, dir.resolve("list"), () -> {}).deleted())
                .isZero();
    }

    @Test
    void aFileWithSeveralNamesStopsEveryShare() throws Exception {
        onVolume("ln other/file data/link");
        snapshot();
        onVolume("echo new >other/file");
        killAt("copy", request(SNAPSHOT, "/data/link", "/data/link", false));
        assertThat(offline()).containsExactly("nfs:n", "smb:s");
        assertThat(root.resolve("other/file")).hasContent("old");
    }

    @Test
    void rollsBackOnAVolumeThatHasFilledUp() throws Exception {
        snapshot();
        onVolume("echo new 1<>luns/vm");
        String now = dump();
        killAt("stop", request(SNAPSHOT, "/luns/vm", "/luns/vm", false));
        onVolume("for pass in 1 2 3; do dd if=/dev/zero bs=1k >>filler || sync -f .; done");
        assertThat(resume()).isEqualTo(RestoreState.Stage.UNDONE);
        assertThat(dump()).isEqualTo(now);
    }

    @Test
    void waitsForAnOperatorIfAnOlderReleaseMayHaveServed() throws Exception {
        snapshot();
        onVolume("echo new >other/file");
        uncheckedMembers = true;
        killAt("copy", request(SNAPSHOT, "/other", "/other", false));
        onVolume("echo later >other/file");
        host.onServed("g", "tank", new Claim(3, "a", "x"));
        until(() -> host.history("g", "tank").get(0).state().equals("NEEDS_ATTENTION"));
        assertThat(root.resolve("other/file")).hasContent("later");
        restore("/other");
        assertThat(root.resolve("other/file")).hasContent("old");
    }

    @Test
    void aUnitStartsOnlyAfterAReplacingRestore() throws Exception {
        Path started = dir.resolve("started");
        String systemctl = """
    case $1 in
      start) touch $0;;
      stop) rm -f $0;;
      show) echo LoadState=loaded; test -e $0 && echo ActiveState=active || echo ActiveState=inactive;;
    esac
    """;
        Path runtime = Files.createDirectory(dir.resolve("units"));
        var unit = new Resource.SystemdUnit("g", "db.service");
        var units = new UnitAdapter(
                new Exec(argv -> List.of("sh", "-c", systemctl, started.toString(), argv.get(1))),
                "a",
                List.of(unit.unit()),
                runtime,
                (group, name) -> RestoreLog.holdingBack(dir, name));
        snapshot();
        onVolume("echo new >data/docs/letter");
        killAt("save", request(SNAPSHOT, "/data", "/data", false));
        units.apply(unit, call());
        assertThat(started).doesNotExist();
        assertThat(units.holds(unit, units.inspect(unit, call()))).isTrue();
        assertThat(units.waiting("g", unit.unit()).map(Reason::code)).contains("RESOURCE-OFFLINE");
        units.revert(unit, Facts.NOTHING, call());
        assertThat(runtime).isEmptyDirectory();

        units.apply(unit, call());
        resume();
        assertThat(units.inspect(unit, call())).matches(facts -> facts.hasPlannedUpdate() && !units.holds(unit, facts));
        killAt("copy", request(SNAPSHOT, "/data", "/copy", false));
        units.apply(unit, call());
        assertThat(started).as("during a restore that replaces nothing").exists();
    }

    @Test
    void sendsOnePathOfAnImageOrAllOfIt() throws Exception {
        onVolume("setfacl -m u:7:rw data/docs/letter; chown 5 data/docs");
        snapshot();
        String then = dump();
        onVolume("rm -r data/docs/*");
        long[] sent = {0};
        VolumeSnapshots.Fetch fetch = host.unpacking(offset -> {
            sent[0] = offset;
            return host.readPart(new ImagePartRequest("g", "tank", SNAPSHOT, "/data/docs", offset));
        });
        assertThat(host.restoreFetched(
                                request("", "/data/docs", "/data/docs", false), "monday", fetch, false, news -> {})
                        .exit())
                .isEqualTo(ExitCode.DONE);
        assertThat(dump()).isEqualTo(then);
        assertThat(sent[0]).isLessThan(1 << 20);
        host.receiveImage(
                "g", "tank", "copy", offset -> host.readPart(new ImagePartRequest("g", "tank", SNAPSHOT, "", offset)));
        run("cmp", dir.resolve("images/g.tank@copy"), dir.resolve("images/g.tank@" + SNAPSHOT));
    }
}
