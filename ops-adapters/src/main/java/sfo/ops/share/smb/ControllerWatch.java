package sfo.ops.share.smb;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Probe;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.protocol.model.Domain;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Asks, in the background, whether the SMB servers that run here reach a controller of their domains. */
@NullMarked
public final class ControllerWatch {
    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final Duration LIMIT = Duration.ofSeconds(8);

    private final Exec exec;
    private final GroupServers servers;
    private final Map<String, Probe<Optional<String>>> probes = new ConcurrentHashMap<>();

    public ControllerWatch(Exec exec, GroupServers servers) {
        this.exec = exec;
        this.servers = servers;
    }

    /** Does not wait. Returns the result of the last question that has ended. */
    public Optional<Reason> finding(String group, Domain domain) {
        Server server = servers.server(group, "smb");
        Probe<Optional<String>> probe = probes.computeIfAbsent(group, name -> new Probe<>(Optional.empty()));
        // Ask twice, because winbindd replaces a broken connection only after a request has failed.
        probe.start(INTERVAL, () -> ping(server).flatMap(first -> ping(server)));
        return probe.result()
                .map(why -> ReasonCode.DOMAIN_UNAVAILABLE.warns(
                        "group " + group + " cannot use a controller of domain " + domain.realm() + " (" + why
                                + "). Domain users may be unable to log in",
                        "check that a controller runs, and that it and the name servers "
                                + String.join(", ", domain.nameServers())
                                + " answer the failover address. If the group's account was deleted or reset,"
                                + " join again; see: sfo domain join -h"));
    }

    /** The error, if any. A server that is stopped has none, because the health probes report that. */
    private Optional<String> ping(Server server) {
        try {
            if (!servers.programs(server).containsKey("winbindd")) {
                return Optional.empty();
            }
            Exec.Output output =
                    exec.run(Call.within(LIMIT), SmbServerAdapter.inView(server, List.of("wbinfo", "--ping-dc")), "");
            return output.ok()
                    ? Optional.empty()
                    : Optional.of(output.err().lines().findFirst().orElse("exit status " + output.exit()));
        } catch (HostException e) {
            return Optional.of(
                    e.getCause() instanceof TimeoutException
                            ? "no answer within " + LIMIT.toSeconds() + " s"
                            : String.valueOf(e.getMessage()));
        }
    }
}
