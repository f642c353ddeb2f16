package sfo.agent.operations.local.access;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PeerReplyTest {
    private static final Duration BRIEF = Duration.ofMillis(10);
    private static final Duration ENDLESS = Duration.ofHours(1);

    private final CompletableFuture<String> reply = new CompletableFuture<>();
    private final AtomicInteger checks = new AtomicInteger();

    @Test
    void promptReplyNeedsNoLivenessCheck() throws Exception {
        reply.complete("survey");

        assertThat(await(() -> checks.incrementAndGet() < 0, ENDLESS)).contains("survey");
        assertThat(checks).hasValue(0);
    }

    @Test
    void aLateReplyFromARespondingApplianceCounts() throws Exception {
        assertThat(await(() -> checks.incrementAndGet() < 3 || reply.complete("survey"), ENDLESS))
                .contains("survey");
    }

    @Test
    void theWaitEndsWhenTheApplianceFallsSilent() throws Exception {
        assertThat(await(() -> checks.incrementAndGet() < 2, ENDLESS)).isEmpty();
        assertThat(checks).hasValue(2);
    }

    @Test
    void theWaitEndsAtTheLimitAlthoughTheApplianceResponds() throws Exception {
        assertThat(await(() -> true, Duration.ofMillis(300))).isEmpty();
    }

    private Optional<String> await(BooleanSupplier responds, Duration atMost) throws Exception {
        return PeerReply.await(reply, () -> completedFuture(responds.getAsBoolean()), BRIEF, atMost)
                .get();
    }
}
