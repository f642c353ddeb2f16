package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.claim;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Sandbox;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;

/** Counts the flushes that a synchronous write causes on each disk of the mirror. */
@HostTest
class MirrorFlushesTest extends Sandbox {
    private static final int WRITES = 100;

    /**
     * The extra flushes allowed for the file's creation, periodic journal commits and the initialisation of inode
     * tables.
     */
    private static final int SLACK = WRITES / 2;

    /** The volume's size, which is large enough that mkfs.ext4 does not choose blocks of 1 KiB. */
    private static final long BYTES = 512L << 20;

    private final MirrorPair pair = new MirrorPair(this);
    private final String primary = loopDevice("primary", BYTES);
    private final String replica = loopDevice("replica", BYTES);

    /** An append also writes to the journal, and ext4 ends each journal transaction with a separate commit block. */
    @ParameterizedTest
    @CsvSource({"EXT4, 3", "XFS, 2"})
    void anOverwriteFlushesOnceAndAnAppendAlsoCommits(FileSystem type, int writesPerAppend) throws Exception {
        Map<String, String> disks = Map.of("a", primary, "b", replica);
        pair.serve(
                new Volume(
                        "v1",
                        BYTES,
                        type,
                        Volume.Mode.SYNCHRONOUS,
                        Volume.LinkLoss.SOLO,
                        MirrorPair.volume(type).port(),
                        disks),
                claim(1, "a"));
        assertFlushesPerWrite(2, writesPerAppend);
        assertFlushesPerWrite(1, 1);
        assertThat(sh("cat /sys/dev/block/$(mountpoint -d $0)/queue/max_sectors_kb", pair.a.point()))
                .as("a request fits into one FUSE write")
                .isEqualTo("1024");
    }

    private long flushes(String device) {
        return Long.parseLong(sh("awk '{ print $16 }' /sys/block/${0#/dev/}/stat", device));
    }

    private void assertFlushesPerWrite(long onPrimary, long onReplica) {
        long primaryBefore = flushes(primary);
        long replicaBefore = flushes(replica);
        sh("dd if=/dev/urandom of=$0/data/file bs=4K count=$1 oflag=dsync conv=notrunc", pair.a.point(), WRITES);
        assertThat(flushes(primary) - primaryBefore).as("primary").isBetween((long) WRITES, onPrimary * WRITES + SLACK);
        assertThat(flushes(replica) - replicaBefore).as("replica").isBetween((long) WRITES, onReplica * WRITES + SLACK);
    }
}
