package sfo.agent.rules.member.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

class DispatchTest {
    private final Dispatch<Signal, List<String>> partial = new Dispatch<Signal, List<String>>(Signal.class)
            .on(Signal.StandbyChanged.class, (seen, signal) -> seen.add(signal.standby()))
            .ignore(Signal.HeartbeatDue.class);

    @Test
    void refusesATableWithoutAHandlerForEverySubtype() {
        assertThatThrownBy(partial::complete).hasMessageContaining(Signal.Finishing.class.getName());
    }

    @Test
    void refusesASecondHandler() {
        assertThatThrownBy(() -> partial.ignore(Signal.StandbyChanged.class)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void callsTheHandlerOfTheSubtype() {
        BiConsumer<List<String>, Signal> table = partial.ignore(Signal.Finishing.class)
                .ignore(Signal.HandingOver.class)
                .complete();
        List<String> seen = new ArrayList<>();

        table.accept(seen, new Signal.HeartbeatDue());
        table.accept(seen, new Signal.StandbyChanged("b"));

        assertThat(seen).containsExactly("b");
    }
}
