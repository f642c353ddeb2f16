package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Planned.Kind;
import sfo.protocol.model.Reason;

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

    @ParameterizedTest
    @ValueSource(strings = {"move g1", "undo g1", "maintenance on a"})
    void droppingReservationsNeedsConfirmationOnlyAtATerminal(String command) {
        agent.costs.add(new Reason("RESERVATIONS-NOT-KEPT", Reason.Weight.WARNS, "text", "remedy"));

        assertThat(FakeConsole.person("no").types(agent, command)).isEqualTo(3);
        assertThat(agent.asked).isEmpty();

        assertThat(FakeConsole.person("yes").types(agent, command)).isZero();
        assertThat(FakeConsole.person().types(agent, command + " -y")).isZero();
        assertThat(script.types(agent, command)).isZero();
        assertThat(agent.asked).hasSize(3);
        assertThat(script.err.toString()).contains("RESERVATIONS-NOT-KEPT");
    }

    @Test
    void openFilesAreReportedWithoutAQuestion() {
        agent.costs.add(new Reason("SMB-FILES-OPEN", Reason.Weight.WARNS, "text", "remedy"));
        FakeConsole person = FakeConsole.person();

        assertThat(person.types(agent, "move g1")).isZero();
        assertThat(script.types(agent, "move g1 --json")).isZero();

        assertThat(person.questions).isEmpty();
        assertThat(person.err.toString()).contains("SMB-FILES-OPEN");
        assertThat(script.out.toString()).contains("\"code\":\"SMB-FILES-OPEN\"");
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
