package sfo.ops.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.ops.volume.ZfsDaemon;
import sfo.testing.LongTest;

@LongTest
class ZfsRestoreTest extends RestoreContract {
    @Override
    void mountVolume() throws Exception {
        zfsPrefix = ZfsDaemon.start(this, "a").within();
        run(
                zfsPrefix,
                "zpool",
                "create",
                "-R",
                dir,
                "-m",
                "/tank",
                "-O",
                "atime=off",
                "pool",
                sparseFile(dir.resolve("pool.image"), 2048L << 20));
    }

    /** zfs-fuse has no POSIX ACLs. */
    @Override
    boolean hasAttributes() {
        return false;
    }

    @Test
    void restoresChildDatasetsAndKeepsLaterOnes() throws Exception {
        run(zfsPrefix, "zfs", "create", "pool/home");
        onVolume("echo old >home/file");
        snapshot();
        run(zfsPrefix, "zfs", "create", "pool/later");
        onVolume("echo new | tee home/file later/file");
        assertThat(restore("/").changes().kept()).containsExactly("later");
        assertThat(onVolume("cat home/file later/file")).isEqualTo("old\nnew\n");
    }

    @Test
    void doesNotReadUnchangedData() throws Exception {
        assertUnchangedDataIsNotRead();
    }
}
