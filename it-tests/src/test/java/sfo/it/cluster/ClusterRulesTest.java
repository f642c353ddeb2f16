package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.protocol.model.Engine;

class ClusterRulesTest {
    @ParameterizedTest
    @CsvSource({
        "LOCAL_AGENTS, BUILTIN, , EMBEDDED",
        "LOCAL_AGENTS, BUILTIN, namespace, NAMESPACE",
        "REAL_SERVERS, BUILTIN, , NAMESPACE",
        "REAL_SERVERS, DRBD, , MACHINE",
        "REAL_SERVERS, BUILTIN, embedded, ",
        "SIMULATED_HOSTS, DRBD, , "
    })
    void choosesTheCheapestBackEndThatOffersWhatIsNeeded(
            Need need, Engine engine, @Nullable String requested, @Nullable Backend chosen) {
        assertThat(ClusterSpec.needing(need).engine(engine).backend(Optional.ofNullable(requested)))
                .isEqualTo(Optional.ofNullable(chosen));
    }

    @Test
    void aViolationDuringAWaitIsNotATimeout() {
        AssertionError violation = new AssertionError("a write is lost");
        assertThatThrownBy(() -> Wait.until("anything", () -> {
                    throw violation;
                }))
                .isSameAs(violation);
    }
    /** Forbids Awaitility's untilAsserted and during. They report a violation as a timeout, which CI would retry. */
    @ParameterizedTest
    @ValueSource(strings = {"protocol", "config", "ops-adapters", "agent", "it-tests"})
    void noTestRetriesAnAssertion(String module) throws IOException {
        Pattern retry = Pattern.compile("\\.untilAsserted\\(|\\bawait\\([^;]*\\.during\\(");
        try (Stream<Path> files = Files.walk(Path.of("..", module, "src/test/java"))) {
            assertThat(files.filter(Files::isRegularFile))
                    .isNotEmpty()
                    .noneMatch(file -> retry.matcher(Unchecked.get(() -> Files.readString(file)))
                            .find());
        }
    }
}
