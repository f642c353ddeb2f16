package sfo.it.harness;

import static org.assertj.core.api.Assumptions.assumeThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Offsets the wall clock of a process and its children with libfaketime. The monotonic clock is unchanged, because only the wall clock can be wrong after a power cut. */
public final class WallClock {
    private static final Optional<Path> LIBRARY = library();

    private WallClock() {}

    public static boolean canBeSet() {
        return LIBRARY.isPresent();
    }

    /** Skips the test if libfaketime is missing. */
    public static void assumePossible() {
        assumeThat(LIBRARY).as("libfaketime (apt-get install libfaketime)").isPresent();
    }

    /** Whether an agent's clock is off by about an hour, judging by its timestamps of recent heartbeats.
     * @param members the agent's member list */
    public static boolean isOff(JsonNode members) {
        return members.findValuesAsText("lastSeen").stream()
                .filter(text -> text.startsWith("2"))
                .map(heard ->
                        Duration.between(Instant.parse(heard), Instant.now()).abs())
                .anyMatch(off -> off.compareTo(Duration.ofMinutes(50)) > 0);
    }

    /** The environment variables for libfaketime. The file holds the offset, and is read on every clock access. */
    public static Map<String, String> of(Path offset) {
        return Map.of(
                "LD_PRELOAD",
                LIBRARY.orElseThrow().toString(),
                "FAKETIME_TIMESTAMP_FILE",
                offset.toString(),
                "FAKETIME_NO_CACHE",
                "1",
                "FAKETIME_DONT_FAKE_MONOTONIC",
                "1",
                "FAKETIME_FORCE_MONOTONIC_FIX",
                "0",
                "NO_FAKE_STAT",
                "1");
    }

    private static Optional<Path> library() {
        try (Stream<Path> systems = Files.list(Path.of("/usr/lib"))) {
            return systems.map(system -> system.resolve("faketime/libfaketimeMT.so.1"))
                    .filter(Files::exists)
                    .findFirst();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
