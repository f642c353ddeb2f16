package sfo.agent.rules.alert;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class BootsTest {
    @Test
    void onlyABootThatComesBackShowsASecondMachine() {
        Boots rebooted = Boots.NONE
                .after("one", 0)
                .after("one", 1)
                .after("two", 2)
                .after("two", 3)
                .after("three", 4);
        assertThat(rebooted.isDuplicated(5)).isFalse();

        Boots cloned = rebooted.after("two", 5).after("two", 6);
        assertThat(cloned.isDuplicated(7)).isTrue();
        assertThat(cloned.isDuplicated(Duration.ofHours(2).toNanos())).isFalse();
    }
}
