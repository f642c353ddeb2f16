package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.volume.drbd.kernel.DrbdLayer;

class DrbdLayerTest {
    @Test
    void aVolumeMayBeLargerThanTheLargestFile(@TempDir Path directory) throws Exception {
        Path store = directory.resolve("store");
        DrbdLayer.createStore(store, 100L << 40);
        assertThat(Files.size(store)).isGreaterThan(1L << 40);
    }
}
