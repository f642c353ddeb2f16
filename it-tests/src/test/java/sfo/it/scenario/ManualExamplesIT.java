package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.installed.ManualPage;
import sfo.testing.LongTest;

/** Checks that the commands print the lines that Getting started shows. */
@LongTest
class ManualExamplesIT extends Scenario {
    private static final String DURATION = "\\b\\d[\\d.]* ?m?s\\b";
    private static final String VERSION = "(?<=version )[^)]+";
    private static final String SIMULATED_LINK = "\\(g1/tank/\\S+ with b\\)";

    @Test
    void commandsPrintWhatTheManualShows() {
        create(simulatedHosts().groupName("g1"));
        cluster.start();
        a.sfo.must(
                "group create g1 --member a --member b --nic a=eth0 --nic b=eth0 --address 10.77.0.100/24 --gateway 10.77.0.254 -y");
        a.sfo.must("cdp create g1/tank --size 100M");
        a.sfo.must("share create g1 docs --smb --write @office");
        cluster.awaitReady(a);
        a.sfo.awaitState("NORMAL");
        until(
                "a knows that b has its config backup",
                () -> a.sfo.text("status").matches("(?s).*of a on b: \\S+ old\n.*"));

        assertPrintsWhatThePageShows(a, "status");
        assertPrintsWhatThePageShows(b, "check g1");
    }

    private static void assertPrintsWhatThePageShows(Node node, String command) {
        String shown = ManualPage.find(
                "(?s)```console\n" + node + "# sfo " + command + "\n(.+?)```",
                ManualPage.read("start/getting-started.md").text());
        assertThat(comparableLines(node.sfo.text(command))).containsAll(comparableLines(shown));
    }

    /** Masks what differs between runs. */
    private static List<String> comparableLines(String example) {
        return example.lines()
                .map(line -> line.replaceAll(DURATION + "|" + VERSION + "|" + SIMULATED_LINK, ""))
                .map(line -> line.strip().replaceAll(" +", " "))
                .toList();
    }
}
