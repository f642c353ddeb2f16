package sfo.agent.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Views.MemberView;
import sfo.protocol.json.Json;

/** A shell command stands in for systemctl. {@code SystemdIT} uses the real one. */
class AgentServiceTest {
    private static final Path SETTINGS = Path.of("/etc/sfo/sfo.conf");
    private static final String INSTALLED =
            "echo 'ExecStart={ path=/usr/bin/sfo ; argv[]=/usr/bin/sfo agent --config /etc/sfo/sfo.conf ; pid=0 }'";

    private final List<String> commands = new ArrayList<>();

    private AgentService service(boolean systemd, String systemctl) {
        Exec exec = new Exec(argv -> {
            commands.add(String.join(" ", argv));
            return List.of("sh", "-c", systemctl);
        });
        return new AgentService(exec, systemd);
    }

    private static MemberView member(String name, String state) {
        return new MemberView(name, "", state, false, false, Optional.empty(), false);
    }

    @Test
    void theUnitIsUsedOnlyIfItReadsTheNewSettings() throws HostException {
        assertThat(service(false, INSTALLED).reads(SETTINGS)).isFalse();
        assertThat(service(true, INSTALLED).reads(Path.of("/tmp/sfo.conf"))).isFalse();
        assertThat(commands).isEmpty();

        assertThat(service(true, "true").reads(SETTINGS)).isFalse();
        assertThat(service(true, INSTALLED.replace("sfo.conf", "other.conf")).reads(SETTINGS))
                .isFalse();
        assertThat(service(true, INSTALLED).reads(SETTINGS)).isTrue();
    }

    @Test
    void aFailureOfSystemctlIsReported(@TempDir Path run) {
        AgentService service = service(true, "echo 'Unit is masked' >&2; exit 1");

        assertThatThrownBy(() -> service.start(run.resolve("s"), "a", List.of(), Call.within(Duration.ofMinutes(1))))
                .hasMessageContaining("Unit is masked");
        assertThat(commands).containsExactly("systemctl enable --now sfo-agent.service");
    }

    @Test
    void theAgentIsReadyWhenEveryExpectedMemberIsUp() {
        Exec.Output members = new Exec.Output(0, Json.text(List.of(member("a", "unreachable"), member("b", "up"))), "");

        assertThat(AgentService.problem(members, List.of("b"))).isEmpty();
        assertThat(AgentService.problem(members, List.of("b", "a", "c")).orElseThrow())
                .contains("does not report a and c as up");
        assertThat(AgentService.problem(new Exec.Output(6, "", "refused"), List.of("b")))
                .contains("the agent does not answer: refused");
    }
}
