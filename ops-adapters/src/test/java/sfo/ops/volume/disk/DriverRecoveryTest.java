package sfo.ops.volume.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DriverRecoveryTest {
    @Test
    void followsStackedDevicesAndPartitionsToTheDisk(@TempDir Path sys) throws Exception {
        Path slaves = Files.createDirectories(sys.resolve("dm-0/slaves"));
        Path partition = Files.createDirectories(sys.resolve("sda/sda1"));
        Files.writeString(partition.resolve("partition"), "1\n");
        Files.createSymbolicLink(slaves.resolve("sda1"), partition);
        assertThat(DriverRecovery.of(sys.resolve("dm-0"))).isEqualTo(DriverRecovery.UNKNOWN);
        Files.writeString(Files.createDirectory(sys.resolve("sda/queue")).resolve("io_timeout"), "7000\n");
        assertThat(DriverRecovery.of(sys.resolve("dm-0"))).hasSeconds(42);
    }
}
