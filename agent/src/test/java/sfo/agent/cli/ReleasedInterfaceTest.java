package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Nothing that a release offered is removed or renamed. The lists were written by that release: do not edit them. */
class ReleasedInterfaceTest {
    private static final Path RELEASE = Path.of("../it-tests/releases/07dbb01");

    @TestFactory
    Stream<DynamicTest> everythingReleasedStillExists() throws IOException {
        return new PublicInterface()
                .lists(Path.of("..")).entrySet().stream()
                        .map(current -> DynamicTest.dynamicTest(
                                current.getKey(),
                                () -> assertThat(Files.readAllLines(RELEASE.resolve(current.getKey() + ".txt")))
                                        .isNotEmpty()
                                        .filteredOn(line -> !current.getValue().contains(line))
                                        .as("released %s that no longer exist", current.getKey())
                                        .isEmpty()));
    }
}
