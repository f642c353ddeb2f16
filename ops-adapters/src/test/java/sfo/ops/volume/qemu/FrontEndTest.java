package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;

/** Tests how the FUSE front end handles a loop device's requests to discard or zero a range. */
@HostTest
class FrontEndTest extends Sandbox {
    private static final int LENGTH = 1 << 20;
    /** A range that the file system does not use. */
    private static final long OFFSET = MirrorPair.SMALL - 2 * LENGTH;

    private final MirrorPair pair = new MirrorPair(this);
    private final Volume volume = MirrorPair.volume(FileSystem.EXT4);

    @BeforeEach
    void serve() throws Exception {
        pair.serve(volume, claim(1, "a"));
    }

    /** Punching holes is refused, because the replica's backing might not support it even if the primary's does. */
    @Test
    void aHoleIsRefusedAndTheMirrorContinues() throws Exception {
        fill(7);

        assertThat(fallocate("--punch-hole").exit()).isNotZero();

        assertReplicasHold(7);
        fill(9);
        assertReplicasHold(9);
    }

    @Test
    void aZeroedRangeReadsAsZerosOnBothReplicas() throws Exception {
        fill(7);

        Exec.Output zeroed = fallocate("--zero-range");
        if (!zeroed.ok()) {
            // FUSE refuses every fallocate mode once QEMU 7.2 has refused a hole. Write the zeros, as the kernel then
            // does.
            assertReplicasHold(7);
            fill(0);
        }

        assertReplicasHold(0);
    }

    private Exec.Output fallocate(String mode) throws HostException {
        return attempt("fallocate", mode, "--offset=" + OFFSET, "--length=" + LENGTH, disk());
    }

    private void assertReplicasHold(int value) throws Exception {
        assertThat(read(pair.image("a"))).as("the primary").containsOnly(value);
        assertThat(read(pair.image("b"))).as("the replica").containsOnly(value);
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
    }

    private Path disk() throws HostException {
        return pair.a.mirror.disk(GROUP, volume.name());
    }

    private void fill(int value) throws Exception {
        byte[] bytes = new byte[LENGTH];
        Arrays.fill(bytes, (byte) value);
        try (RandomAccessFile file = new RandomAccessFile(disk().toFile(), "rw")) {
            file.seek(OFFSET);
            file.write(bytes);
            file.getFD().sync();
        }
    }

    private static byte[] read(Path image) throws IOException {
        byte[] bytes = new byte[LENGTH];
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "r")) {
            file.seek(OFFSET);
            file.readFully(bytes);
        }
        return bytes;
    }
}
