package sfo.ops.exec;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.testing.HostTest;

@HostTest
class PidFileTest {
    private final long self = ProcessHandle.current().pid();

    @Test
    void identifiesEachDaemonOnceAndNoticesItsExit(@TempDir Path dir) throws Exception {
        Path file = dir.resolve("pid");
        List<Long> identified = new ArrayList<>();
        PidFile daemon = new PidFile(file, identified::add);
        Process first = new ProcessBuilder("cat").start();
        try (var input = first.getOutputStream()) {
            // Wait until the process echoes a byte, which shows that its exec has finished.
            input.write('x');
            input.flush();
            assertThat(first.getInputStream().read()).isEqualTo('x');
            Files.writeString(file, first.pid() + "\n");
            assertThat(daemon.pid()).hasValue(first.pid());
            assertThat(daemon.pid()).hasValue(first.pid());
        }
        first.waitFor();
        assertThat(daemon.pid()).isEmpty();

        Files.writeString(file, self + "\n");
        assertThat(daemon.pid()).hasValue(self);
        Files.delete(file);
        assertThat(daemon.pid()).isEmpty();
        assertThat(identified).containsExactly(first.pid(), self);
    }

    @Test
    void neverAdoptsAnotherProcess(@TempDir Path dir) throws Exception {
        PidFile daemon = new PidFile(Files.writeString(dir.resolve("pid"), self + "\n"), pid -> false);

        assertThat(daemon.pid()).isEmpty();
        assertThat(daemon.pid()).isEmpty();
    }
}
