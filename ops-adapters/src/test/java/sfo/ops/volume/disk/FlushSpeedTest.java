package sfo.ops.volume.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FlushSpeedTest {
    @TempDir
    Path sysfs;

    private Path disk(String name, int rate, String cache) throws IOException {
        Path disk = sysfs.resolve(name);
        Files.write(
                Files.createDirectories(disk.resolve("device")).resolve("vpd_pgb1"),
                ByteBuffer.allocate(64).putShort(4, (short) rate).array());
        Files.writeString(Files.createDirectories(disk.resolve("queue")).resolve("write_cache"), cache + "\n");
        return disk;
    }

    @ParameterizedTest
    @CsvSource({"7200, write back, true", "7200, write through, false", "1, write back, false", "0, write back, false"})
    void findsAHardDiskBelowAPartitionAndAnArray(int rate, String cache, boolean slow) throws IOException {
        Path partition = Files.createDirectory(disk("sda", rate, cache).resolve("sda1"));
        Files.createFile(partition.resolve("partition"));
        Path members = Files.createDirectories(sysfs.resolve("md0/slaves"));
        Files.createSymbolicLink(members.resolve("sda1"), partition);
        assertThat(FlushSpeed.waitsForPlatter(sysfs.resolve("md0"))).isEqualTo(slow);

        Files.createSymbolicLink(members.resolve("sdb"), disk("sdb", 1, cache));
        assertThat(FlushSpeed.waitsForPlatter(sysfs.resolve("md0"))).isFalse();
    }
}
