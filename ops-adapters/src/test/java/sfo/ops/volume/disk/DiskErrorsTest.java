package sfo.ops.volume.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.exec.Exec;
import sfo.ops.volume.disk.DiskErrors.Failure;
import sfo.testing.HostTest;

@HostTest
class DiskErrorsTest {
    private static final Path DISK = Path.of("/dev/sdb");

    @Test
    void theRecordOutlivesTheAgentButNotItsFileOrItsDisk(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("tank.disk-errors");
        new DiskErrors(new Exec(), file).record(DISK, Failure.READ, "bad");
        DiskErrors errors = new DiskErrors(new Exec(), file);
        errors.onResynced(DISK);
        assertThat(errors.has(DISK, Failure.READ)).isTrue();
        assertThat(errors.has(Path.of("/dev/sdc"), Failure.READ)).isFalse();

        Files.delete(file);
        assertThat(errors.has(DISK, Failure.READ)).isFalse();

        Files.writeString(file, "{");
        assertThat(errors.has(DISK, Failure.WRITE)).as("a damaged record").isTrue();
    }

    @Test
    void anErrorOfADiskCountsOnlyForItsPartition(@TempDir Path sysfs) throws Exception {
        Path partition = Files.createDirectories(sysfs.resolve("sdb/sdb2"));
        Files.writeString(partition.resolve("start"), "1000\n");
        Files.writeString(partition.resolve("size"), "500\n");
        assertThat(Stream.of(999, 1000, 1499, 1500)
                        .flatMap(sector -> BlockErrorLog.parse(
                                "critical medium error, dev sdb, sector " + sector + " op 0x0:(READ) flags 0x0")
                                .stream())
                        .map(entry -> entry.isWithin(partition, Long.MAX_VALUE)))
                .containsExactly(false, true, true, false);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "operation not supported error, dev loop0, sector 8 op 0x9:(WRITE_ZEROES) flags 0x800",
                "critical target error, dev sdb, sector 8 op 0x3:(DISCARD) flags 0x0",
                "reservation conflict error, dev sdb, sector 8 op 0x1:(WRITE) flags 0x0"
            })
    void ignoresWhatSaysNothingAboutTheMedium(String message) {
        assertThat(BlockErrorLog.parse(message)).isEmpty();
    }

    @Test
    void findsTheDisksWithCountedErrors() {
        assertThat(ErrorCounters.disks(ErrorCounters.BTRFS, """
                [/dev/sdb].write_io_errs    0
                [/dev/sdc].read_io_errs     10
                [/dev/sdc].corruption_errs  2
                """)).containsExactly("/dev/sdc");
        assertThat(ErrorCounters.disks(ErrorCounters.ZFS, """
                 state: ONLINE
                  scan: scrub repaired 0B in 00:00:01 with 0 errors
                \tNAME        STATE     READ WRITE CKSUM
                \ttank        ONLINE       0     0     0
                \t  sdb       ONLINE       0     0     0  12M resilvered
                \t  sdc       ONLINE       0     0  1.2K
                \t  sdd       FAULTED      3     0     0  too many errors
                """)).containsExactly("sdc", "sdd");
    }
}
