package sfo.agent.rules.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProbeReuseTest {
    @ParameterizedTest
    @CsvSource({"1400, -100, true", "1500, -100, false", "300, 100, false"})
    void aProbeIsReusedOnlyBrieflyAndNeverAfterAResponse(long nowMillis, long responseMillis, boolean reused) {
        Optional<PeerResponse> response = Optional.of(new PeerResponse(Instant.EPOCH, responseMillis * 1_000_000));
        assertThat(LivenessRules.isRecent(0, response, nowMillis * 1_000_000)).isEqualTo(reused);
    }
}
