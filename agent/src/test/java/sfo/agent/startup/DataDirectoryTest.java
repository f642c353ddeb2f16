package sfo.agent.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.SmallDisk;
import sfo.testing.HostTest;
import sfo.testing.Invariants;

class DataDirectoryTest {
    private static final Duration SOON = Duration.ofSeconds(10);

    @TempDir
    Path folder = Path.of("set by JUnit");

    @Test
    void locksTheDirectoryUntilClosed() {
        Path data = folder.resolve("data");
        try (DataDirectory first = DataDirectory.open(data)) {
            assertThat(first).isNotNull();
            assertThatThrownBy(() -> DataDirectory.open(data))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("another agent is running in " + data + " with pid "
                            + ProcessHandle.current().pid());
            // The refused attempt must not have released the first lock.
            assertThatThrownBy(() -> DataDirectory.open(data)).isInstanceOf(StartRefused.class);
        }
        DataDirectory.open(data).close();
    }

    @Test
    @HostTest
    void freesTheReserveOnAFullDiskAndAtTheNextStart() throws Exception {
        try (SmallDisk disk = SmallDisk.in(folder, "size=16m")) {
            Path small = disk.path();
            Path reserve = small.resolve("data/reserve");
            Path filling = small.resolve("filling");
            try (DataDirectory data = DataDirectory.open(small.resolve("data"))) {
                assertThat(data).isNotNull();
                assertThat(Files.size(reserve)).isEqualTo(4 << 20);
                Files.write(filling, new byte[11 << 20]);
                Invariants.holdsWithin(SOON, "the reserve is freed", () -> Files.notExists(reserve));
                Files.delete(filling);
                Invariants.holdsWithin(
                        SOON, "the reserve is back", () -> reserve.toFile().length() == 4 << 20);
            }

            Files.write(filling, new byte[11 << 20]);
            DataDirectory.open(small.resolve("data")).close();
            assertThat(reserve).doesNotExist();
        }
    }

    /** The journal is memory-mapped, so running out of space would kill the process. */
    @Test
    @HostTest
    void completelyFullDiskReportsAFaultAndRefusesToStart() throws Exception {
        try (SmallDisk disk = SmallDisk.in(folder, "size=16m")) {
            Path small = disk.path();
            Path filling = small.resolve("filling");
            try (DataDirectory data = DataDirectory.open(small.resolve("data"))) {
                Files.write(filling, new byte[11 << 20]);
                Invariants.holdsWithin(
                        SOON, "the reserve is freed", () -> Files.notExists(small.resolve("data/reserve")));
                assertThat(data.fault()).as("the reserve is for that").isEmpty();
                assertThatThrownBy(() -> Files.write(small.resolve("more"), new byte[5 << 20]))
                        .hasMessageContaining("No space left");
                Invariants.holdsWithin(
                        SOON, "a fault is reported", () -> data.fault().isPresent());
                assertThat(data.fault().orElse(""))
                        .startsWith("the disk of " + small.resolve("data") + " (sfo.data) is full");
            }
            assertThatThrownBy(() -> DataDirectory.open(small.resolve("data")))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("is full: the journal needs 512 KiB and 4 files; free disk space");

            Files.delete(small.resolve("more"));
            try (DataDirectory data = DataDirectory.open(small.resolve("data"))) {
                Files.write(
                        small.resolve("more"),
                        new byte[(int) Files.getFileStore(small).getUsableSpace()]);
                Invariants.holdsWithin(
                        SOON, "a fault is reported", () -> data.fault().isPresent());
                Files.delete(small.resolve("more"));
                Invariants.holdsWithin(
                        SOON, "the fault has ended", () -> data.fault().isEmpty());
            }
        }
    }

    @Test
    @HostTest
    void reservesInodes() throws Exception {
        try (SmallDisk disk = SmallDisk.in(folder, "size=16m,nr_inodes=100")) {
            Path small = disk.path();
            Path data = small.resolve("data");
            DataDirectory.open(data).close();
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 100; i++) {
                            Files.createFile(small.resolve("file-" + i));
                        }
                    })
                    .hasMessageContaining("No space left");
            DataDirectory.open(data).close();
            for (int i = 0; i < 10; i++) {
                Files.createFile(data.resolve("mine-" + i));
            }
        }
    }

    @Test
    void refusesAPathThatIsNotADirectory() throws IOException {
        Path file = Files.writeString(folder.resolve("file"), "");
        assertThatThrownBy(() -> DataDirectory.open(file.resolve("data")))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("sfo.data");
    }
}
