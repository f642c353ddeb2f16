package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.AuditEvent;

/** Reads logs that take several blocks. Event number N happened at second N. */
class AuditLogTest {
    @TempDir
    Path state;

    @BeforeEach
    void writeLogs() throws IOException {
        Files.createDirectory(state.resolve("audit"));
        write("changes.old", 0, 4500);
        write("changes", 4500, 9000);
    }

    private static String name(int number) {
        return "ü".repeat(number % 90) + "/report " + number;
    }

    private void write(String log, int from, int to) throws IOException {
        Files.writeString(
                state.resolve("audit").resolve(log),
                IntStream.range(from, to)
                        .mapToObj(number -> "%s h smbd[1]: //user%d//10.0.0.1//|unlinkat|ok|/srv/tank/d%s\n"
                                .formatted(Instant.ofEpochSecond(number), number / 1000, name(number)))
                        .collect(Collectors.joining()));
    }

    private List<String> paths(String user, Optional<Instant> before, int limit) throws HostException {
        return new AuditLog(state, Map.of("tank", "/srv/tank"))
                .read(new AuditEvent.Query("", user, before, limit), Call.within(Duration.ofMinutes(1))).stream()
                        .map(AuditEvent::path)
                        .toList();
    }

    private static List<String> expected(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(number -> "tank/d" + name(number))
                .toList();
    }

    @Test
    void readsEveryEntryOnce() throws HostException {
        assertThat(paths("", Optional.empty(), 10_000)).isEqualTo(expected(0, 9000));
    }

    @Test
    void selectsTheNewestEventsThatMatch() throws HostException {
        assertThat(paths("", Optional.empty(), 3)).isEqualTo(expected(8997, 9000));
        assertThat(paths("user0", Optional.empty(), 3)).isEqualTo(expected(997, 1000));
        assertThat(paths("", Optional.of(Instant.ofEpochSecond(4502)), 4)).isEqualTo(expected(4498, 4502));
    }

    @Test
    void leavesTheOlderLogAloneIfTheNewerHasEnough() throws Exception {
        Files.delete(state.resolve("audit/changes.old"));
        Files.createSymbolicLink(state.resolve("audit/changes.old"), Path.of("changes.old"));

        assertThat(paths("", Optional.empty(), 3)).isEqualTo(expected(8997, 9000));
    }
}
