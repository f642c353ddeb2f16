package sfo.it.simulate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

/** Checks the model of ADR 0011 exhaustively with Spin. */
@HostTest
@Timeout(300)
class ReplicaVoteModelTest {
    private static final Path MODEL = Path.of("../agent/docs/adr/0011-replica-vote.pml");

    @TempDir
    Path directory;

    @Test
    void neverElectsReplicaWithMissingWrites() throws Exception {
        assertThat(search("CORRECT")).contains("errors: 0").doesNotContain("too small", "Search not completed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ACK_EARLY", "CLEAR_EARLY", "IGNORE_RECORD", "STORE_AFTER_VOTE"})
    void aBrokenRuleLosesAWrite(String defect) throws Exception {
        assertThat(search(defect)).contains("assertion violated", "errors: 1");
    }

    private String search(String variant) throws Exception {
        assumeThat(Exec.find("spin")).as("spin").isPresent();
        assumeThat(Exec.find("gcc")).as("gcc").isPresent();
        Files.copy(MODEL, directory.resolve("model.pml"));
        return new Exec()
                .need(
                        Call.within(Duration.ofMinutes(4)),
                        "env",
                        "-C",
                        directory.toString(),
                        "spin",
                        "-D" + variant,
                        "-run",
                        "model.pml");
    }
}
