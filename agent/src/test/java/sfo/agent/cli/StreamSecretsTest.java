package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Volume;

class StreamSecretsTest {
    @ParameterizedTest
    @CsvSource({
        "no, '', 1, ''",
        "yes, '', 1, asked",
        "no, --secrets, 0, asked",
        "no, -y, 0, unasked",
        "'', '', 0, unasked"
    })
    void asksAPersonButNotAScript(String answer, String option, int questions, String created) {
        FakeOperations agent = new FakeOperations();
        Volume tank = new Volume(
                "tank",
                100L << 30,
                Volume.FileSystem.ZFS,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                7810,
                Map.of());
        agent.groups.set(0, FakeOperations.view(FakeOperations.G1.withVolumes(List.of(tank)), "a"));
        FakeConsole console = answer.isEmpty() ? FakeConsole.script() : FakeConsole.person(answer);
        console.terminal = true;

        int exit = console.types(agent, ("auto create g1 x --sync --at @daily --to zfs:///b/c " + option).strip());

        assertThat(exit != 0).isEqualTo(created.isEmpty());
        assertThat(console.questions).hasSize(questions);
        assertThat(agent.asked)
                .map(request ->
                        ((Requests.NewService) request).service().secrets().isPresent() ? "asked" : "unasked")
                .isEqualTo(created.isEmpty() ? List.of() : List.of(created));
    }
}
