package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.guard.ChangeDetector;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** A sparse volume of 100 TiB on tmpfs. The tests write to its last MiB. */
@HostTest
class LargeVolumeTest extends Sandbox {
    private static final long BYTES = 100L << 40;
    private static final long END = BYTES - (1 << 20);
    private static final Claim CLAIM = claim(1, "a");

    private final MirrorPair pair = new MirrorPair(this);
    private final Path disks = dir.resolve("disks");
    private final Volume volume =
            MirrorPair.volume(Volume.FileSystem.XFS).withBytes(BYTES).on(Map.of("a", disks + "/a", "b", disks + "/b"));

    /** Starts the mirror without a first sync, because both backing files are empty. */
    @BeforeEach
    void mirror() throws HostException {
        sh("mount --mkdir -t tmpfs -o size=256M disks $0", disks);
        pair.a.mirror.create(GROUP, volume, call());
        pair.b.mirror.create(GROUP, volume, call());
        pair.a.promote(volume, CLAIM);
        pair.a.connect(volume, CLAIM, pair.b.openTarget(volume, CLAIM, true), true, Mirror.OtherSide.EQUAL);
        pair.a.await(volume, Sync.REPLICATING);
        pair.a.side().find(ChangeDetector.class).reset();
        pair.b.side().find(ChangeDetector.class).reset();
        write("old");
    }

    private void write(String text) {
        sh(
                "printf $2 | dd of=$0 seek=$1 oflag=seek_bytes conv=notrunc,fsync",
                pair.a.mirror.disk(GROUP, volume.name()),
                END,
                text);
    }

    private String read(Path disk) {
        return sh("dd if=$0 skip=$1 bs=3 count=1 iflag=skip_bytes", disk, END);
    }

    @Test
    void aPointInTimeCopyFitsOnExt4() throws HostException {
        PointInTimeCopy copy =
                pair.b.mirror.copy(GROUP, volume, false, mountNew("scratch", "ext4", 64), dir.resolve("copy"));
        atEnd(() -> copy.drop(call()));
        copy.take(call());

        write("new");

        assertThat(read(disks.resolve("b"))).isEqualTo("new");
        assertThat(read(copy.disk())).isEqualTo("old");
    }

    @Test
    void aResyncCopiesOnlyTheChanges() throws HostException {
        pair.a.disconnect(volume);
        pair.b.await(volume, Sync.LOST);
        write("new");
        assertThat(pair.a.state(volume).bytesBehind()).isEqualTo(512 << 10);

        pair.mirror(pair.a, pair.b, volume, CLAIM);

        assertThat(read(disks.resolve("b"))).isEqualTo("new");
    }

    @Test
    void aSplitBrainCopySkipsTheHoles() throws HostException {
        SplitBrainCopy copy = SplitBrainCopy.begin(
                EXEC,
                pair.a.mirror.backing(GROUP, volume),
                disks,
                pair.a.side().file.need(),
                call());
        atEnd(copy::stop);
        until(() -> copy.progress().isEmpty());

        Path saved = SplitBrainCopy.in(disks, volume.name()).get(0);
        assertThat(saved).hasSize(BYTES);
        assertThat(read(saved)).isEqualTo("old");
    }
}
