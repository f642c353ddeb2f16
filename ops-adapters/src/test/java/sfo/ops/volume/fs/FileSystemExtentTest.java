package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.testing.HostTest;

@HostTest
class FileSystemExtentTest extends Sandbox {
    @ParameterizedTest
    @ValueSource(strings = {"mkfs.ext4 -b 1024", "mkfs.ext4 -b 4096 -O 64bit", "mkfs.xfs", "mkfs.btrfs"})
    void isTheSizeOfTheFileSystemNotOfItsDevice(String mkfs) throws Exception {
        Path image = dir.resolve("image");
        sh("truncate -s 320M image; " + mkfs + " -q image; truncate -s 400M image");
        assertThat(FileSystemExtent.of(image)).hasValue(320 << 20);
    }

    @Test
    void isUnknownForAnythingElse() throws Exception {
        assertThat(FileSystemExtent.of(Files.writeString(dir.resolve("text"), "short")))
                .isEmpty();
    }
}
