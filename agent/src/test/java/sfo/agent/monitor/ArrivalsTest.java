package sfo.agent.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.protocol.control.Views;

class ArrivalsTest {
    private static final long HOUR = 3_600_000;

    private final Arrivals arrivals = new Arrivals();

    @Test
    void awaitsAnApplianceThatHasJustJoined() {
        arrivals.onObserved(List.of(member("a", "up")), List.of(), 0);
        arrivals.onObserved(List.of(member("a", "up"), member("w", "absent")), List.of("w"), HOUR);

        assertThat(arrivals.isAwaited("w", HOUR + 29_000)).isTrue();
        assertThat(arrivals.isAwaited("w", HOUR + 30_000)).isFalse();
    }

    @Test
    void doesNotAwaitApplianceThatWasUp() {
        arrivals.onObserved(List.of(member("a", "up")), List.of(), 0);
        arrivals.onObserved(List.of(member("a", "unreachable")), List.of("a"), 1_000);

        assertThat(arrivals.isAwaited("a", 1_000)).isFalse();
    }

    @Test
    void awaitsApplianceThatWasStillJoining() {
        arrivals.onObserved(List.of(member("a", "joining")), List.of(), 0);
        arrivals.onObserved(List.of(member("a", "absent")), List.of("a"), 1_000);

        assertThat(arrivals.isAwaited("a", 1_000)).isTrue();
    }

    private static Views.MemberView member(String name, String state) {
        return new Views.MemberView(name, "akka://" + name, state, false, false, Optional.empty(), false);
    }
}
