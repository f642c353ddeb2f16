package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.volume.fs.Mounts.Mount;

/** Simulates the sysfs of Linux 6.1, with two partitions on a disk. {@link WritebackTest} uses the running kernel. */
class DirtyLimitTest {
    private static final Mount FIRST = mount("/srv/sfo/g1/tank", "/dev/test1");
    private static final Mount SECOND = mount("/srv/sfo/g2/tank", "/dev/test2");

    @TempDir
    Path sysfs;

    private Path bdi;
    private DirtyLimit limit;

    private static Mount mount(String point, String source) {
        return new Mount(Path.of(point), "ext4", source, Optional.of(source), false, "/");
    }

    @BeforeEach
    void createSysfs() throws IOException {
        bdi = Files.createDirectories(sysfs.resolve("disk/bdi"));
        Path devices = Files.createDirectories(sysfs.resolve("class/block"));
        for (String name : List.of("test1", "test2")) {
            Path partition = Files.createDirectory(bdi.resolveSibling(name));
            Files.createFile(partition.resolve("partition"));
            Files.createSymbolicLink(devices.resolve(name), partition);
        }
        Files.writeString(bdi.resolve("min_ratio"), "0");
        Files.writeString(bdi.resolve("max_ratio"), "100");
        limit = new DirtyLimit(
                sysfs, Files.writeString(sysfs.resolve("vmstat"), "nr_dirty 7\nnr_dirty_threshold 262144\n"));
    }

    private String ratios() throws IOException {
        return Files.readString(bdi.resolve("min_ratio")) + " to " + Files.readString(bdi.resolve("max_ratio"));
    }

    @Test
    void keepsTheLimitUntilTheDisksLastVolumeIsUnmounted() throws IOException {
        limit.set(FIRST, List.of(FIRST));
        limit.set(SECOND, List.of(FIRST, SECOND));
        limit.remove(FIRST, List.of(FIRST, SECOND));
        assertThat(ratios()).isEqualTo("1 to 7");
        limit.remove(SECOND, List.of(SECOND, mount("/home", "/dev/test1")));
        assertThat(ratios()).isEqualTo("0 to 100");
    }

    @Test
    void keepsAnAdministratorsLimit() throws IOException {
        Files.writeString(bdi.resolve("max_ratio"), "30");
        limit.set(FIRST, List.of(FIRST));
        limit.remove(FIRST, List.of(FIRST));
        assertThat(ratios()).isEqualTo("0 to 30");
    }

    @Test
    void doesNotLimitTheRootFileSystem() throws IOException {
        limit.set(FIRST, List.of(mount("/", "/dev/test2"), FIRST));
        assertThat(ratios()).isEqualTo("0 to 100");
    }

    @Test
    void completesAnInterruptedChange() throws IOException {
        Files.writeString(bdi.resolve("min_ratio"), "1");
        limit.set(FIRST, List.of(FIRST));
        assertThat(ratios()).isEqualTo("1 to 7");
    }
}
