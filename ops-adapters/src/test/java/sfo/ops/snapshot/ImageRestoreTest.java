package sfo.ops.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.ops.api.Call;
import sfo.ops.volume.Backing;
import sfo.ops.volume.SnapshotImages;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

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
}
