package sfo.agent.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import sfo.ops.api.HostException;

class RepliesTest {
    private final Replies<String, Integer> replies = new Replies<>();

    @Test
    void aReplyThatArrivesWhileTheRequestIsSentIsNotMissed() throws Exception {
        assertThat(replies.ask("key", () -> replies.complete("key", 7), Duration.ofMinutes(1), "silent"))
                .isEqualTo(7);
    }

    @Test
    void aReplyWithAnotherKeyIsDropped() {
        assertThatThrownBy(() -> replies.ask("key", () -> replies.complete("other", 7), Duration.ZERO, "silent"))
                .isInstanceOf(HostException.class)
                .hasCauseInstanceOf(TimeoutException.class);
    }

    @Test
    void theEndOfARequestForgetsItButNotItsSuccessor() {
        var first = new CompletableFuture<Integer>();
        var second = new CompletableFuture<Integer>();
        var reports = new AtomicInteger();
        replies.expect("key", first);
        replies.expect("key", second, reports::incrementAndGet);

        first.cancel(false);
        replies.onWorking("key");
        replies.complete("key", 7);
        replies.onWorking("key");

        assertThat(second).isCompletedWithValue(7);
        assertThat(reports).hasValue(1);
    }
}
