package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.ops.api.Call;
import sfo.protocol.json.Json;
import sfo.testing.LongTest;

/** The durability setting and the warnings before a move, on a real pair. */
@Tag("I4")
@LongTest
class DurabilityIT extends LabStories {
    private static final String DATA = "/srv/sfo/demo/tank/data";

    @Test
    void aCopyAndARenameSurviveAFailoverAfterTheOptOutIsWithdrawn() throws Exception {
        onA("group set demo --durability relaxed --nfs-lease 30");
        until(
                "the standby names the opt-out",
                () -> codes("b", "check", Lab.GROUP).contains("DURABILITY-RELAXED"));
        onA("group set demo --durability strict");
        sfo.awaitDone("a", LIMIT, "backup", "now");
        sfo.awaitDone("b", LIMIT, "check", Lab.GROUP);
        assertThat(codes("a", "check", Lab.GROUP)).doesNotContain("DURABILITY-RELAXED", "CHANGES-NOT-DURABLE");

        Path text = Files.writeString(lab.folder().resolve("text"), "saved");
        exec.need(
                Call.within(LIMIT),
                smbclient("-c", "put " + text + " draft; scopy draft copy; rename draft document"),
                "");
        lab.cutPower("a");
        sfo.awaitDone("b", LIMIT, "failover", Lab.GROUP);

        assertThat(inside("b", "sh", "-c", "cd " + DATA + "; grep -H . *").lines())
                .containsExactly("copy:saved", "document:saved");
        assertThat(Sfo.group(sfo.status("b")).at("/definition/servers/nfsLease").asInt())
                .isEqualTo(30);
    }

    @Test
    void aMoveReportsOpenSmbFilesButCheckDoesNot() throws Exception {
        inside("a", "sh", "-c", "cd " + DATA + "; touch one; chmod 666 one");
        sfo.awaitDone("b", LIMIT, "move", Lab.GROUP, "--dry-run");
        assertThat(codes("b", "move", Lab.GROUP, "--dry-run")).doesNotContain("SMB-FILES-OPEN");

        Process client = new ProcessBuilder(smbclient()).start();
        try (Writer commands = client.outputWriter(StandardCharsets.UTF_8)) {
            commands.write("open one\n");
            commands.flush();
            until(
                    "the file is open",
                    () -> codes("b", "move", Lab.GROUP, "--dry-run").contains("SMB-FILES-OPEN"));

            assertThat(codes("a", "check", Lab.GROUP)).doesNotContain("SMB-FILES-OPEN");
            assertThat(codes("b", "move", Lab.GROUP)).contains("SMB-FILES-OPEN");
            assertThat(serves("b")).isTrue();
        } finally {
            client.destroyForcibly();
        }
    }

    private List<String> smbclient(String... more) {
        return lab.atClient(Stream.concat(
                        Stream.of("smbclient", "-s", "/dev/null", "-N", "//" + Lab.ADDRESS + "/s"), Stream.of(more))
                .toList());
    }

    private List<String> codes(String appliance, String... words) throws Exception {
        String[] command = Stream.concat(Stream.of(words), Stream.of("--json")).toArray(String[]::new);
        return Json.MAPPER.readTree(type(appliance, command).out()).findValuesAsText("code");
    }
}
