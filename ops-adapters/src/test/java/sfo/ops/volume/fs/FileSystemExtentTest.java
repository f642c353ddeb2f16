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
    @ValueSource(strings = {"ext4 -b 1024", "ext4 -b 4096 -O 64bit", "xfs", "btrfs"})
    void isTheSizeOfTheFileSystemNotOfItsDevice(String type) throws Exception {
        Path image = sparseFile(newImage("image", type, 320), 400 << 20);
        assertThat(FileSystemExtent.of(image)).hasValue(320 << 20);
    }

    @Test
    void isUnknownForAnythingElse() throws Exception {
        assertThat(FileSystemExtent.of(Files.writeString(dir.resolve("text"), "short")))
                .isEmpty();
    }
}
