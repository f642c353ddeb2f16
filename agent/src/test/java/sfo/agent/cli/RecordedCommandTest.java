package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.cli.command.Session;

class RecordedCommandTest {
    private final FakeOperations agent = new FakeOperations();

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "user remove g1 alice -y --reason left | g1 | user remove | left (sfo user remove g1 alice)",
                "user set g1 alice --group x --group y --json | g1 | user set | sfo user set g1 alice --group x --group y",
                "snapshot create g1/tank monday | g1 | snapshot create | sfo snapshot create g1/tank monday",
                "job disable g1 nightly | g1 | job disable | sfo job disable g1 nightly",
                "job disable nightly | '' | job disable | sfo job disable nightly",
                "alert set --webhook https://chat.test/hunter2 | '' | alert set | sfo alert set --webhook ..."
            })
    void aChangeIsRecordedWithoutItsSecrets(String line, String group, String kind, String reason) {
        assertThat(run(line, 0)).isZero();

        assertThat(agent.recorded)
                .singleElement()
                .satisfies(
                        row -> assertThat(List.of(row.group(), row.kind(), row.reason(), row.operator(), row.state()))
                                .containsExactly(group, kind, reason, "root", "DONE"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "status",
                "check g1",
                "plan g1",
                "group show g1",
                "service list",
                "export g1",
                "version",
                "help",
                "snapshot browse g1/tank monday",
                "clients g1",
                "volume found g1",
                "user remove -h",
                "user remove g1 alice --dry-run",
                "user remove g1 alice",
                "undo g1 -y"
            })
    void whatChangesNothingOrHasItsOwnRowIsNotRecorded(String line) {
        run(line, 0);

        assertThat(agent.recorded).isEmpty();
    }

    @Test
    void theDashboardsActionsAreNotRecordedTwice() {
        assertThat(run("user remove g1 alice -y", ReadOnlyCommands.NOBODY)).isZero();

        assertThat(agent.recorded).isEmpty();
    }

    private int run(String line, int uid) {
        return RecordedCommand.run(
                List.of(line.split(" ", -1)),
                new Session(FakeConsole.script(), agent::operations, uid, "root", Clock.systemUTC()));
    }
}
