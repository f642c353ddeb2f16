package sfo.agent.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class FailuresTest {
    @Test
    void givesTheMessageOfTheCause() {
        assertThat(Failures.why(new CompletionException(new IOException("inner"))))
                .isEqualTo("inner");
    }

    @Test
    void describesAnExceptionWithoutAMessage() {
        assertThat(Failures.why(new IOException("outer", new TimeoutException())))
                .isEqualTo("outer");
        assertThat(Failures.why(new CompletionException(new TimeoutException())))
                .contains("TimeoutException");
        assertThat(Failures.why(new TimeoutException())).contains("TimeoutException");
    }
}
