package sfo.agent.join;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import sfo.agent.control.client.ControlSocket;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Views.MemberView;
import sfo.protocol.json.Json;

/**
 * Enables and starts the agent's systemd unit on a new appliance.
 *
 * @param systemd whether systemd manages this host
 */
public record AgentService(Exec exec, boolean systemd) {
    private static final String UNIT = "sfo-agent.service";
    private static final Path SETTINGS = Path.of("/etc/sfo", NewAppliance.SETTINGS);
    private static final Duration QUERY = Duration.ofSeconds(15);
    private static final Duration POLL = Duration.ofMillis(200);

    /** Whether the unit is installed and starts an agent with this settings file. */
    public boolean reads(Path settings) throws HostException {
        return systemd
                && settings.equals(SETTINGS)
                && exec.need(Call.within(QUERY), "systemctl", "show", "--property=ExecStart", UNIT)
                        .contains(" --config " + settings + " ");
    }

    /** Returns when the agent reports itself and the peers as up, so that the next command can rely on them. */
    public void start(Path socket, String self, List<String> peers, Call call) throws HostException {
        exec.need(call, "systemctl", "enable", "--now", UNIT);
        List<String> expected = Stream.concat(Stream.of(self), peers.stream()).toList();
        while (true) {
            Optional<String> problem =
                    problem(ControlSocket.ask(socket, QUERY, List.of("members", "--json")), expected);
            if (problem.isEmpty()) {
                return;
            }
            if (call.left().isZero()) {
                throw new HostException(problem.get());
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    /** @param members the result of {@code sfo members --json} */
    static Optional<String> problem(Exec.Output members, List<String> expected) {
        if (!members.ok()) {
            return Optional.of("the agent does not answer: " + (members.out() + members.err()).strip());
        }
        List<String> up = Arrays.stream(Json.read(members.out(), MemberView[].class))
                .filter(member -> member.state().equals("up"))
                .map(MemberView::appliance)
                .toList();
        List<String> missing =
                expected.stream().filter(name -> !up.contains(name)).toList();
        return missing.isEmpty()
                ? Optional.empty()
                : Optional.of("the agent does not report " + String.join(" and ", missing)
                        + " as up; a firewall may block the cluster port or the hello port");
    }
}
