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

/** Checks the models of ADRs 0011 and 0017 exhaustively with Spin. */
@HostTest
@Timeout(300)
class ProtocolModelsTest {
    private static final Path VOTE = Path.of("../agent/docs/adr/0011-replica-vote.pml");
    private static final Path TIEBREAKER = Path.of("../agent/docs/adr/0017-tiebreaker.pml");

    @TempDir
    Path directory;

    @Test
    void neverElectsReplicaWithMissingWrites() throws Exception {
        assertThat(search(VOTE, "CORRECT")).contains("errors: 0").doesNotContain("too small", "Search not completed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ACK_EARLY", "CLEAR_EARLY", "IGNORE_RECORD", "STORE_AFTER_VOTE"})
    void aBrokenRuleLosesAWrite(String defect) throws Exception {
        assertThat(search(VOTE, defect)).contains("assertion violated", "errors: 1");
    }

    @Test
    void theTiebreakerAllowsOneWriterAndLosesNoWrite() throws Exception {
        assertThat(search(TIEBREAKER, "CORRECT"))
                .contains("errors: 0")
                .doesNotContain("too small", "Search not completed");
    }

    /** The last two variants show that the search reaches revoked permits and returned claims. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "ANY_CONNECTION",
                "NO_ECHO",
                "ANY_ORDER",
                "KEEP_RESULT",
                "OFFER_UNBOUND",
                "ARM_IN_HANDOVER",
                "IGNORE_RECORD",
                "CAN_REVOKE",
                "CAN_RETURN"
            })
    void theTiebreakerNeedsEachRule(String variant) throws Exception {
        assertThat(search(TIEBREAKER, variant)).contains("assertion violated", "errors: 1");
    }

    private String search(Path model, String variant) throws Exception {
        assumeThat(Exec.find("spin")).as("spin").isPresent();
        assumeThat(Exec.find("gcc")).as("gcc").isPresent();
        Files.copy(model, directory.resolve("model.pml"));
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
