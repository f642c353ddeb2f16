package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import sfo.testing.Released;

/**
 * Checks that no part of a released interface is removed or renamed. Each release generated its own lists, so do not
 * edit them.
 */
class ReleasedInterfaceTest {
    /** These fields went only between agents, and the previous release needs none of them. */
    private static final Pattern RETIRED = Pattern.compile("SnapshotRequest( offset|\\$Chunk .*|\\$Reply chunk)");

    @TestFactory
    Stream<DynamicTest> everythingReleasedStillExists() throws IOException {
        Map<String, Set<String>> current = new PublicInterface().lists(Path.of(".."));
        return Stream.of(Released.values())
                .flatMap(release -> current.entrySet().stream()
                        .filter(list -> !list.getKey().equals(PublicInterface.DOCUMENTED_NAMES))
                        .map(list -> DynamicTest.dynamicTest(
                                release + " " + list.getKey(),
                                () -> assertThat(Files.readAllLines(release.fixture(list.getKey() + ".txt")))
                                        .isNotEmpty()
                                        .filteredOn(line -> !list.getValue().contains(line)
                                                && !RETIRED.matcher(line).matches())
                                        .as("%s of %s that no longer exist", list.getKey(), release)
                                        .isEmpty())));
    }
}
