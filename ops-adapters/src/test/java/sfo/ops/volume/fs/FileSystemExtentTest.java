package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

@HostTest
class FileSystemExtentTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"mkfs.ext4 -b 1024", "mkfs.ext4 -b 4096 -O 64bit", "mkfs.xfs", "mkfs.btrfs"})
    void isTheSizeOfTheFileSystemNotOfItsDevice(String mkfs) throws Exception {
        Path image = directory.resolve("image");
        new Exec()
                .need(
                        Call.within(Duration.ofMinutes(1)),
                        "sh",
                        "-ec",
                        "truncate -s 320M $0; " + mkfs + " -q $0; truncate -s 400M $0",
                        image.toString());
        assertThat(FileSystemExtent.of(image)).hasValue(320 << 20);
    }

    @Test
    void isUnknownForAnythingElse() throws Exception {
        assertThat(FileSystemExtent.of(Files.writeString(directory.resolve("text"), "short")))
                .isEmpty();
    }
}
