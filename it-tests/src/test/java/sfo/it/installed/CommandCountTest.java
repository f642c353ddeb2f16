package sfo.it.installed;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.installed.ManualPage;

class CommandCountTest {
    @Test
    void fewCommandsLeadToAMountedShare() {
        assertMountsWithin(10, ManualPage.read("start/getting-started.md"));
        assertMountsWithin(10, ManualPage.productionWithTiebreaker());
        assertMountsWithin(12, ManualPage.productionWithWitness());
    }

    private static void assertMountsWithin(int most, ManualPage page) {
        List<String> commands =
                page.steps().stream().map(ManualPage.Step::command).toList();

        assertThat(commands.stream().limit(most)).anyMatch(command -> command.startsWith("mount "));
        assertThat(commands).allMatch(command -> command.matches("[^;&|\n]*"));
    }
}
