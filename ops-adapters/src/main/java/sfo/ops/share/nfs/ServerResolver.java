package sfo.ops.share.nfs;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.Share;

/**
 * Configures DNS for a running NFS server, which needs reverse lookups to match wildcard rules. The appliance's own
 * resolv.conf might not work there: it can be hidden by the server's private {@code /run}, or point to a stub resolver
 * that the group's namespace cannot reach.
 */
final class ServerResolver {
    private static final Path OF_HOST = Path.of("/etc/resolv.conf");
    private static final Path BEHIND_STUB = Path.of("/run/systemd/resolve/resolv.conf");

    private ServerResolver() {}

    static boolean isNeeded(List<Share> shares) throws HostException {
        return NfsConf.rules(shares).anyMatch(rule -> rule.kind() == NfsClient.Kind.WILDCARD);
    }

    /** Installs the server's resolv.conf. Does nothing unless the server runs and one of the shares has a wildcard. */
    static void install(Exec exec, GroupServers servers, Server server, List<Share> shares, Call call)
            throws HostException {
        if (!isNeeded(shares)) {
            return;
        }
        // Use the oldest process, to avoid the start script's short-lived commands.
        Optional<ProcessHandle> process = servers.processes(server).stream()
                .min(Comparator.comparing(one -> one.info().startInstant().orElse(Instant.MAX)));
        if (process.isEmpty()) {
            return;
        }
        String text = render(RunFiles.read(OF_HOST), RunFiles.read(BEHIND_STUB));
        if (!text.contains("nameserver")) {
            call.progress()
                    .accept(OF_HOST + " has no name server that group " + server.group()
                            + " can reach; wildcards in NFS rules match only names in /etc/hosts");
        }
        String view = "--mount=/proc/" + process.get().pid() + "/ns/mnt";
        exec.need(
                call,
                List.of(
                        "nsenter",
                        view,
                        "/bin/sh",
                        servers.script("resolver.sh", server).toString()),
                text);
    }

    /** Renders a resolv.conf with short timeouts, from the first of these files that has a non-loopback name server. */
    static String render(String... files) {
        for (String file : files) {
            List<String> lines = file.lines()
                    .map(String::strip)
                    .filter(line -> line.matches("(search|domain)\\s.*|nameserver\\s+(?!127\\.|::1\\b)\\S.*"))
                    .toList();
            if (lines.stream().anyMatch(line -> line.startsWith("nameserver"))) {
                return String.join("\n", lines) + "\noptions timeout:2 attempts:2\n";
            }
        }
        return "";
    }
}
