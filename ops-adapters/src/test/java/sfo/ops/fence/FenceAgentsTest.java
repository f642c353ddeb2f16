package sfo.ops.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.config.load.Settings;
import sfo.ops.api.FenceDevices.Finding;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.Ports;
import sfo.testing.Scripts;

/** Runs Debian's fence_dummy, and scripts that violate the fence agent protocol as some real agents do. */
@Timeout(120)
class FenceAgentsTest {
    private static final String DUMMY = "fence_dummy";

    @TempDir
    Path folder = Path.of("set by JUnit");

    private FenceAgents agents(String agent, Map<String, String> options, Duration limit) throws IOException {
        Path secrets = folder.resolve("secrets");
        if (Files.notExists(secrets)) {
            Files.writeString(secrets, "# of a\n\npasswd=hunter=2\n");
            Files.setPosixFilePermissions(secrets, PosixFilePermissions.fromString("rw-------"));
        }
        Settings.Fence fence = new Settings.Fence(agent, options, Optional.of(secrets), limit);
        Settings.Peer a = new Settings.Peer("a", "127.0.0.1", 1, 2, "127.0.0.1", false, Optional.of(fence));
        return new FenceAgents(
                new Exec(),
                List.of(a),
                name -> Optional.of(folder.resolve(name)).filter(Files::exists).or(() -> Exec.find(name)));
    }

    /** A scripted fence agent whose standard input is in the variable {@code told}. */
    private FenceAgents script(Duration limit, String... lines) throws IOException {
        executable("fence_odd", "#!/bin/sh\ntold=$(cat)\n" + String.join("\n", lines) + "\n");
        return agents("fence_odd", Map.of("plug", "7"), limit);
    }

    private static final Duration LONG = Duration.ofSeconds(60);

    @Test
    @HostTest
    void realAgentPowersOffAndVerifiesStatus() throws Exception {
        assumeThat(Exec.find(DUMMY)).as("package fence-agents").isPresent();
        Path power = Files.writeString(folder.resolve("power"), "on");
        FenceAgents agents = agents(DUMMY, Map.of("status_file", power.toString()), LONG);

        assertThat(agents.ask("a")).isEqualTo(new Finding(false, "Status: ON"));
        assertThat(power).as("who asks switches nothing").hasContent("on");
        assertThat(agents.switchOff("a"))
                .isEqualTo(new Finding(true, "Success: Powered OFF; status check: Status: OFF"));
        assertThat(power).hasContent("off");
        assertThat(agents.switchOff("a").off()).as("once more").isTrue();
        assertThat(agents.plugins()).singleElement().satisfies(plugin -> {
            assertThat(plugin.name()).isEqualTo(DUMMY);
            assertThat(plugin.usable()).isTrue();
        });
    }

    /** Uses OpenIPMI's simulator, which simulates a power-off by ending a process. */
    @Test
    @HostTest
    void cutsPowerThroughManagementController() throws Exception {
        assumeThat(List.of("fence_ipmilan", "ipmitool", "ipmi_sim"))
                .as("packages fence-agents, ipmitool, openipmi")
                .allMatch(tool -> Exec.find(tool).isPresent());
        Process victim = new ProcessBuilder("sleep", "100").start();
        int port = Ports.reserve();
        Path power = executable("power", """
                #!/bin/sh
                case "$*" in
                  *"get power"*) kill -0 %1$d 2>/dev/null && echo power:1 || echo power:0 ;;
                  *"set power 0"*) kill -9 %1$d ;;
                esac
                """.formatted(victim.pid()));
        Path settings = Files.writeString(folder.resolve("lan.conf"), """
                name "a"
                set_working_mc 0x20
                startlan 1
                  addr 127.0.0.1 %d
                  priv_limit admin
                  allowed_auths_admin md5
                  guid a123456789abcdefa123456789abcdef
                endlan
                chassis_control "%s"
                user 2 true "sfo" "hunter=2" admin 10 md5
                """.formatted(port, power));
        Path commands = Files.writeString(folder.resolve("commands"), """
                mc_setbmc 0x20
                mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr
                mc_enable 0x20
                """);
        List<String> simulator = List.of(
                "ipmi_sim", "-n", "-c", settings.toString(), "-f", commands.toString(), "-s", folder.toString());
        Process controller = new ProcessBuilder(simulator)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
        try {
            Map<String, String> options = Map.of("ip", "127.0.0.1", "ipport", String.valueOf(port), "username", "sfo");
            FenceAgents agents = agents("fence_ipmilan", options, LONG);
            assertThat(agents.ask("a").off()).isFalse();
            assertThat(victim.isAlive()).isTrue();
            assertThat(agents.switchOff("a"))
                    .isEqualTo(new Finding(true, "Success: Powered OFF; status check: Status: OFF"));
            assertThat(victim.isAlive()).isFalse();
        } finally {
            controller.destroyForcibly();
            victim.destroyForcibly();
        }
    }

    private Path executable(String name, String text) throws IOException {
        return Scripts.write(folder.resolve(name), text);
    }

    @Test
    @HostTest
    void passesOptionsOnStandardInputAndMasksSecrets() throws Exception {
        FenceAgents agents = script(
                LONG,
                "tr '\\0' ' ' </proc/$$/cmdline >" + folder + "/argv",
                "echo \"$told\" >" + folder + "/told",
                "echo 'Status: OFF'; echo 'by hunter=2'; exit 2");
        assertThat(agents.ask("a")).isEqualTo(new Finding(true, "Status: OFF by ***"));
        assertThat(folder.resolve("told")).hasContent("plug=7\npasswd=hunter=2\naction=status");
        assertThat(Files.readString(folder.resolve("argv")))
                .doesNotContain("hunter")
                .endsWith("fence_odd ");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "echo 'Status: OFF'; exit 0            | exited with status 0: Status: OFF",
                "echo 'Status: ON'; exit 2             | exited with status 2: Status: ON",
                "echo 'no such option --plug' >&2; exit 2 | exited with status 2: no such option --plug",
                "head -c 100000 /dev/urandom; exit 0   | exited with status 0",
                "exit 0                                | exited with status 0 and no output",
                "echo 'Unable to connect: hunter=2' >&2; exit 1 | exited with status 1: Unable to connect: ***",
            })
    void rejectsAnAmbiguousStatus(String says, String why) throws Exception {
        FenceAgents agents = script(LONG, says);
        assertThatThrownBy(() -> agents.ask("a"))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("did not report whether a is on or off")
                .hasMessageContaining(why)
                .satisfies(e -> assertThat(String.valueOf(e.getMessage())).hasSizeLessThan(600));
        assertThatThrownBy(() -> agents.switchOff("a")).isInstanceOf(HostException.class);
    }

    @Test
    @HostTest
    void anAgentWithoutAStatusActionIsNamedAsUnsuitable() throws Exception {
        assumeThat(Exec.find("fence_kdump")).as("package fence-agents").isPresent();
        FenceAgents agents = agents("fence_kdump", Map.of("nodename", "127.0.0.1"), LONG);
        assertThatThrownBy(() -> agents.ask("a")).hasMessageContaining("fence_kdump has no status action");
    }

    @Test
    void anAgentThatListsAStatusActionReportsItsOwnError() throws Exception {
        FenceAgents agents = script(
                LONG,
                "case \"$told\" in *action=metadata*) echo '<actions><action name=\"status\" /></actions>'; exit ;; esac",
                "echo unreachable; exit 1");
        assertThatThrownBy(() -> agents.ask("a")).hasMessageContaining("unreachable");
    }

    @Test
    void theStatusCheckOverridesAReportedSuccess() throws Exception {
        FenceAgents agents = script(
                LONG, "case \"$told\" in *action=off*) echo 'Success: Powered OFF' ;; *) echo 'Status: ON' ;; esac");
        assertThat(agents.switchOff("a"))
                .isEqualTo(new Finding(false, "Success: Powered OFF; status check: Status: ON"));
    }

    @Test
    @HostTest
    void killsAHungAgentAndStillChecksTheStatus() throws Exception {
        FenceAgents agents = script(
                Duration.ofSeconds(3),
                "case \"$told\" in *action=off*) sleep 4711 & echo $! >" + folder + "/child; wait ;; esac",
                "echo 'Status: OFF'; exit 2");
        Finding found = agents.switchOff("a");
        assertThat(found.off()).isTrue();
        assertThat(found.detail()).contains("timed out").endsWith("status check: Status: OFF");
        long child = Long.parseLong(Files.readString(folder.resolve("child")).strip());
        // A killed orphan counts as alive until process 1 reaps it, but it no longer has a command.
        assertThat(ProcessHandle.of(child).flatMap(process -> process.info().command()))
                .isEmpty();
    }

    @Test
    void secretsThatOthersCanReadAreNotUsed() throws Exception {
        FenceAgents agents = script(LONG, "echo 'Status: OFF'; exit 2");
        Path secrets = folder.resolve("secrets");
        Files.setPosixFilePermissions(secrets, PosixFilePermissions.fromString("rw-r-----"));
        assertThatThrownBy(() -> agents.ask("a"))
                .hasMessage(secrets + " is accessible to other users; run: chmod 600 " + secrets);

        Files.writeString(secrets, "ok=1\nhunter2\n");
        Files.setPosixFilePermissions(secrets, PosixFilePermissions.fromString("rw-------"));
        assertThatThrownBy(() -> agents.ask("a"))
                .hasMessageStartingWith(secrets + ":2: expected")
                .hasMessageNotContaining("hunter2");
        Files.delete(secrets);
        assertThatThrownBy(() -> agents.ask("a")).hasMessageContaining(secrets.toString());
    }

    @Test
    void anAgentThatIsNotInstalledIsNamedWithItsPackage() throws Exception {
        FenceAgents agents = agents("fence_nowhere", Map.of(), LONG);
        assertThatThrownBy(() -> agents.ask("a"))
                .hasMessage("fence_nowhere is not installed: apt-get install fence-agents");
        assertThat(agents.plugins()).singleElement().satisfies(plugin -> {
            assertThat(plugin.usable()).isFalse();
            assertThat(plugin.lacks()).containsExactly("fence_nowhere: apt-get install fence-agents");
        });
        assertThatThrownBy(() -> agents.ask("b")).hasMessage("no fence device is configured for b");
    }
}
