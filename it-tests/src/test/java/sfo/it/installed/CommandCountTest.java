package sfo.it.installed;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.it.cluster.installed.ManualPage;

class CommandCountTest {
    @ParameterizedTest
    @CsvSource({"start/getting-started.md, 10", "start/production.md, 12"})
    void fewCommandsAndNoEditorLeadToAMountedShare(String page, int most) {
        List<String> commands = ManualPage.read(page).steps().stream()
                .map(ManualPage.Step::command)
                .toList();

        assertThat(commands.stream().limit(most)).anyMatch(command -> command.startsWith("mount "));
        assertThat(commands).allMatch(command -> command.matches("[^;&|\n]*"));
    }
}
