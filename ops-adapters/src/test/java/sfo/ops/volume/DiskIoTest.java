package sfo.ops.volume;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.exec.Bundled;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;
import sfo.testing.SimulatedDisk;

@HostTest
class DiskIoTest extends Sandbox {
    private static final int MIB = 1 << 20;

    private static String diskIo(String verb, Object path, Object... more) throws Exception {
        return run(Bundled.DISK_IO.path(), verb, path, List.of(more));
    }

    /** ramfs has no direct I/O. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readsAndCopiesAFileThatEndsWithinABlock(boolean ramfs) throws Exception {
        sh(ramfs ? "mount --mkdir -t ramfs ramfs in" : "mkdir in");
        sh("truncate -s 3M in/file; printf end >>in/file; truncate -r in/file copy");
        Path file = dir.resolve("in/file");

        assertThat(diskIo("hex", file, 3 * MIB, 4096)).isEqualTo("656e64");
        diskIo("copy", file, dir.resolve("copy"));
        assertThat(dir.resolve("copy")).hasSameBinaryContentAs(file);
        assertThat(Long.parseLong(sh("du -k copy | cut -f1"))).isLessThan(1024);
    }

    @Test
    void movesTheEndOfAFileAndKeepsItsHoles() throws Exception {
        sh("printf start >file; truncate -s 3M file; printf end >>file; cp file whole; : >moved");
        diskIo("move", dir.resolve("file"), dir.resolve("moved"), 2 * MIB);
        assertThat(dir.resolve("file")).hasSize(2 * MIB);
        diskIo("move", dir.resolve("file"), dir.resolve("moved"), 0);
        assertThat(dir.resolve("file")).isEmptyFile();
        assertThat(dir.resolve("moved")).hasSameBinaryContentAs(dir.resolve("whole"));
        assertThat(Long.parseLong(sh("du -k moved | cut -f1"))).isLessThan(256);
    }

    @Test
    void aProbeMeetsTheDiskAlthoughTheBlockIsCached() throws Exception {
        SimulatedDisk disk = simulatedDisk(16 * MIB);
        Path device = Path.of(disk.attachDevice(UnaryOperator.identity()));
        Volume volume = Samples.volume("v1", 16 * MIB, Volume.FileSystem.EXT4, Map.of());
        // The kernel keeps a device's cache only while the device is open.
        try (var open = Files.newInputStream(device)) {
            assertThat(open.readNBytes(4096)).hasSize(4096);
            assertThat(new DiskProbe(EXEC, device).readAndFlush(volume, Duration.ofSeconds(30)))
                    .isEmpty();

            disk.failReads();
            assertThat(new DiskProbe(EXEC, device).read(volume).orElseThrow().text())
                    .endsWith("fails reads: Input/output error");
        }
    }
}
