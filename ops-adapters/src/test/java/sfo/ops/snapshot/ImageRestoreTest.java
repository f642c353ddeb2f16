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
}
