package sfo.it.installed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static sfo.it.cluster.installed.ManualPage.find;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.cluster.Shell;
import sfo.it.cluster.installed.ManualPage;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

/** Runs smartd and NUT with the settings that the manual gives, on a simulated disk and a simulated UPS. */
@HostTest
class SmartAndUpsTest {
    private static final Path RESOURCES =
            Path.of("src/test/resources/sfo/it/installed").toAbsolutePath();

    private final String page = ManualPage.read("operate/smart-and-ups.md").text();
    private final String scan = find("(?m)^(DEVICESCAN .*)", page);

    @TempDir
    Path directory;

    @Test
    void onlyAFailingDiskIsReportedByMail() throws IOException {
        assertThat(smartd(scan, "healthy", "onecheck"))
                .contains("Monitoring 1 ATA")
                .doesNotContainPattern("(?m)^mail ");
        assertThat(smartd(scan, "failing", "onecheck")).containsPattern("(?m)^mail .*\\(Health\\).* ops@example.com$");
    }

    @Test
    void smartdSendsATestMessage() throws IOException {
        assertThat(smartd(scan + " " + find("With `(-M \\w+)` added", page), "healthy", "onecheck"))
                .containsPattern("(?m)^mail .*\\(EmailTest\\).* ops@example.com$");
    }

    @Test
    void longSelfTestsRunOnSundayAtThree() throws IOException {
        assertThat(smartd(scan, "healthy", "showtests").lines().filter(line -> line.contains("of type L at")))
                .isNotEmpty()
                .allMatch(line -> line.matches(".* at Sun \\w+ +\\d+ 03:.*"));
    }

    @Test
    void bothMembersShutDownInOrderWhenTenMinutesRemain() throws IOException {
        assertThat(nut("battery"))
                .containsExactly(
                        "610 s remain: OB",
                        "590 s remain: OB LB",
                        "b shuts down",
                        "a shuts down",
                        "a turns the UPS off");
    }

    @Test
    void theRehearsalShutsBothMembersDown() throws IOException {
        assertThat(nut("rehearsal")).containsExactly("b shuts down", "a shuts down", "a turns the UPS off");
    }

    private String smartd(String settings, String health, String mode) throws IOException {
        assumeInstalled("smartd", "gcc");
        Files.writeString(directory.resolve("smartd.conf"), settings + "\n");
        Shell.LOCAL.output(
                "gcc",
                "-Wall",
                "-Werror",
                "-shared",
                "-fPIC",
                "-o",
                directory + "/ata-disk.so",
                RESOURCES + "/ata-disk.c");
        return isolated("smartd.sh", health, mode);
    }

    /** Only the UPS's driver and the primary's delay differ from the page. */
    private List<String> nut(String event) throws IOException {
        assumeInstalled("upsd", "upsmon");
        Path a = Files.createDirectory(directory.resolve("a"));
        String files = find("(?s)```text\n# (nut.conf.*?)```", page)
                .replace("usbhid-ups", "dummy-ups")
                .replace("port = auto", "port = ups.dev")
                .replace("FINALDELAY 120", "FINALDELAY 1");
        for (String file : files.split("(?m)^# ", -1)) {
            Files.writeString(a.resolve(find("^([\\w.]+)", file)), "# " + file);
        }
        Path b = Files.createDirectory(directory.resolve("b"));
        Files.writeString(b.resolve("nut.conf"), find("`(MODE=\\w+)`", page) + "\n");
        Files.writeString(b.resolve("upsmon.conf"), find("`(MONITOR [^`]*)`", page) + "\n");
        return isolated("nut.sh", event).lines().toList();
    }

    private String isolated(String script, String... arguments) {
        return Shell.LOCAL.output(Stream.of(
                        Stream.of("timeout", "--signal=KILL", "90"),
                        Stream.of("unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc"),
                        Stream.of("--wd=" + directory, "sh", RESOURCES + "/" + script),
                        Stream.of(arguments))
                .flatMap(words -> words)
                .toArray(String[]::new));
    }

    private static void assumeInstalled(String... programs) {
        assumeThat(System.getProperty("user.name")).isEqualTo("root");
        assumeThat(Stream.of(programs).filter(program -> Exec.find(program).isEmpty()))
                .as("missing programs")
                .isEmpty();
    }
}
