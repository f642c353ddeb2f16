package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.protocol.model.ServerSettings;

class ServerFormTest {
    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole script = FakeConsole.script();

    @Test
    void changesOnlyTheNamedSettings() {
        assertThat(script.types(agent, "group set g1 --durability relaxed")).isZero();
        assertThat(script.types(agent, "group set g1 --nfs-lease 10")).isZero();
        assertThat(script.types(agent, "group set g1 --nfs-lease 180 --durability strict"))
                .isZero();

        assertThat(agent.asked)
                .containsExactly(
                        new ServerSettings(true, 90), new ServerSettings(false, 10), new ServerSettings(false, 180));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--durability off",
                "--nfs-lease 9",
                "--nfs-lease 181",
                "--nfs-lease 90s",
                "--nfs-lease 99999999999",
                "--nfs-lease 30 --lease 4"
            })
    void refusesInvalidArguments(String arguments) {
        assertThat(script.types(agent, "group set g1 " + arguments)).isEqualTo(2);
        assertThat(agent.asked).isEmpty();
    }
}
