package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.GROUP;

import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.ops.Sandbox;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.guard.ChangeDetector;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** No kind of resync overwrites the replica's good block with the primary's damaged one. */
@HostTest
class ResyncRepairTest extends Sandbox {
    private static final Claim CLAIM = new Claim(1, "a", "x");
    private static final String MARK = "a block that is told from all others";

    enum Kind {
        DELTA,
        COMPARISON,
        FULL_COPY_AFTER_FAILED_COMPARISON
    }

    @ParameterizedTest
    @EnumSource
    void takesTheGoodBlockFromTheReplicaFirst(Kind kind) throws Exception {
        requireBtrfs();
        MirrorPair pair = new MirrorPair(this);
        Volume volume = MirrorPair.volume(Volume.FileSystem.BTRFS).withBytes(400L << 20);
        pair.serve(volume, CLAIM);
        pair.a.act(() -> pair.a.mirror.serves(GROUP, volume, call()));
        Path file = pair.a.point().resolve("file");
        sh("fallocate -l 1M $0; printf %s \"$1\" | dd of=$0 conv=notrunc,fsync status=none; sync -f $0", file, MARK);
        pair.a.disconnect(volume);
        pair.b.closeTarget(volume, false);
        sh("echo neighbour | dd of=$0 bs=4096 seek=1 conv=notrunc,fsync status=none; sync -f $0", file);
        pair.a.side().find(ChangeDetector.class).stopWatching();
        sh(
                "at=$(grep -abo -m1 \"$1\" $0 | cut -d: -f1); printf X | dd of=$0 bs=1 seek=$at conv=notrunc,fsync status=none",
                pair.image("a"),
                MARK);
        if (kind != Kind.DELTA) {
            pair.a.act(() -> pair.a.mirror.distrust(GROUP, volume, call()));
        }

        Target target = pair.b.openTarget(volume, CLAIM, false);
        Mirror.OtherSide replica = pair.b.asReplica(volume, CLAIM, target, () -> {
            if (kind != Kind.COMPARISON) {
                throw new IllegalStateException("no checksums");
            }
        });
        pair.a.connect(volume, CLAIM, target, false, replica);
        pair.a.await(volume, Sync.REPLICATING);

        pair.a.unmount(volume, CLAIM);
        assertThat(attempt("grep", "-aq", MARK, pair.image("b")).ok())
                .as("the replica has the block")
                .isTrue();
        assertThat(pair.mismatch()).isEqualTo(-1);
    }
}
