package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** Runs the commands of the manual's examples page, and checks that each prints the lines that the page shows. */
@LongTest
class ManualExamplesIT extends Scenario {
    private static final Path PAGE = Path.of("../agent/docs/reference/examples.md");
    private static final Path TRANSCRIPT = Path.of("target/manual-examples.txt");
    private static final Pattern EXAMPLE = Pattern.compile("(?s)```console\n(.*?)```");
    private static final String DURATION = "\\b\\d[\\d.]* ?m?s\\b";
    private static final String TIMESTAMP = "\\d{4}-\\S+Z";
    private static final String VERSION = "(?<=version )[^)]+";
    private static final String SIMULATED_LINK = "\\(g1/tank/\\S+ with b\\)";

    private final List<String> transcript = new ArrayList<>();

    @Test
    void commandsPrintWhatTheManualShows() throws IOException {
        create(simulatedHosts().groupName("g1"));
        cluster.start();
        run(
                a,
                "group create g1 --member a --member b --nic a=eth0 --nic b=eth0 --address 10.77.0.100/24 --gateway 10.77.0.254 -y");
        run(a, "cdp create g1/tank --size 100M");
        run(a, "share create g1 docs --smb --write @office");
        cluster.awaitReady(a);
        a.sfo.awaitState("NORMAL");
        until(
                "a knows that b has its config backup",
                () -> a.sfo.text("status").matches("(?s).*of a on b: \\S+ old\n.*"));
        run(a, "status");
        run(a, "cdp show tank");
        run(b, "check g1");

        a.cutPower();
        b.sfo.awaitDryRun("failover g1");
        run(b, "failover g1 -y");
        run(b, "history g1");
        cluster.start();
        b.sfo.awaitDryRun("undo g1");
        run(b, "undo g1 -y");
        cluster.awaitReady(a);
        a.sfo.awaitDryRun("move g1 --to b");
        run(a, "move g1 --to b");

        Files.write(TRANSCRIPT, transcript);
        List<String> examples = EXAMPLE.matcher(Files.readString(PAGE))
                .results()
                .map(block -> block.group(1))
                .toList();
        assertThat(examples)
                .zipSatisfy(
                        transcript,
                        (shown, printed) -> assertThat(comparableLines(printed))
                                .as("to update %s, copy from %s", PAGE, TRANSCRIPT)
                                .containsAll(comparableLines(shown)));
    }

    private void run(Node node, String command) {
        transcript.add(node + "# sfo " + command + "\n" + node.sfo.text(command));
    }

    /** Drops the marks for omitted lines, and masks what differs between runs. */
    private static List<String> comparableLines(String example) {
        return example.lines()
                .map(line -> line.replaceAll(DURATION + "|" + TIMESTAMP + "|" + VERSION + "|" + SIMULATED_LINK, ""))
                .map(line -> line.strip().replaceAll(" +", " "))
                .filter(line -> !line.equals("..."))
                .toList();
    }
}
