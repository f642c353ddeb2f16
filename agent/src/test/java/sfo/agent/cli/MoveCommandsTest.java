package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Planned.Kind;

@Timeout(20)
class MoveCommandsTest {
    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole script = FakeConsole.script();

    @Test
    void aMoveGoesToTheNamedMemberOrToTheOnlyStandby() {
        assertThat(script.words(agent, "switchover", "g1", "--to", "a", "--dry-run", "--reason", "update"))
                .isZero();
        assertThat(script.words(agent, "move", "g1")).isZero();
        assertThat(agent.asked)
                .containsExactly(
                        new Requests.Planned("g1", Kind.MOVE, "a", true),
                        new Requests.Planned("g1", Kind.MOVE, "b", false));
        assertThat(agent.operators.get(0).reason()).isEqualTo("update");
    }

    @Test
    void adoptAndMaintenancePassOnTheirArguments() {
        assertThat(script.words(agent, "adopt", "g1")).isZero();
        assertThat(script.words(agent, "maintenance", "on", "a", "--dry-run")).isZero();
        assertThat(script.words(agent, "maintenance", "off", "a")).isZero();
        assertThat(agent.asked)
                .containsExactly(
                        List.of("adopt", "g1", false),
                        List.of("maintenance", "a", true, true),
                        List.of("maintenance", "a", false, false));
    }

    @Test
    void invalidArgumentsReachNoAgent() {
        assertThat(script.words(agent, "maintenance", "a", "on")).isEqualTo(2);
        assertThat(script.err.toString()).contains("on or off");
        assertThat(script.words(agent, "maintenance", "on")).isEqualTo(2);
        assertThat(script.words(agent, "move", "g1", "--to", "no good")).isEqualTo(2);
        assertThat(agent.asked).isEmpty();
    }
}
