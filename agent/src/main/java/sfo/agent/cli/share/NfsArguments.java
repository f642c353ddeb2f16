package sfo.agent.cli.share;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.ops.share.nfs.UnresolvedClients;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Share;

/** Turns the arguments of {@code share create} and {@code share set} into the clients and options of an NFS export. */
final class NfsArguments {
    @Option(
            names = "--mount-path",
            paramLabel = "PATH",
            description = "The path that NFS clients mount, such as /srv/data. Default: /NAME.")
    @Nullable
    String mountPath;

    @Option(
            names = "--mount-path-v4",
            paramLabel = "PATH",
            description = "The path that NFSv4 clients mount, if it differs from --mount-path; none for no NFSv4 path.")
    @Nullable
    String mountPathV4;

    boolean isEmpty() {
        return mountPath == null && mountPathV4 == null;
    }

    /** The options for the mount paths. An empty value resets an option. */
    Map<String, String> paths(Share.Protocol protocol, String name) {
        if (protocol != Share.Protocol.NFS && !isEmpty()) {
            throw new Session.Usage("--mount-path and --mount-path-v4 apply only to NFS exports");
        }
        Map<String, String> options = new LinkedHashMap<>();
        if (mountPath != null) {
            String path = NfsExport.mountPath(mountPath);
            options.put(NfsExport.MOUNT_PATH, path.equals("/" + name) ? "" : path);
            options.put(NfsExport.MOUNT_PATH_V4, "");
        }
        if (mountPathV4 != null) {
            options.put(
                    NfsExport.MOUNT_PATH_V4,
                    mountPathV4.equals(NfsExport.NO_PATH) ? mountPathV4 : NfsExport.mountPath(mountPathV4));
        }
        return options;
    }

    /**
     * Parses the client rules and sorts them by exports(5) precedence. A plain list of addresses keeps its order.
     *
     * @throws Invalid if a rule is malformed, or a client is listed twice with different options
     */
    static List<NfsClient> rules(List<String> arguments) {
        Map<String, NfsClient> byHost = new LinkedHashMap<>();
        for (String argument : arguments) {
            NfsClient rule = NfsClient.parse(argument);
            NfsClient earlier = byHost.put(rule.host(), rule);
            if (earlier != null && !earlier.equals(rule)) {
                throw new Invalid("client", argument, "one rule for each client, but " + earlier + " is given too");
            }
        }
        List<NfsClient> rules = new ArrayList<>(byHost.values());
        if (NfsExport.encode(rules).isPresent()) {
            rules.sort(Comparator.comparing(NfsClient::kind));
        }
        return rules;
    }

    /**
     * Returns the share's clients, and stores their rules in {@code options}. An empty value there clears the share's
     * previous rules.
     *
     * @throws Invalid if a name does not resolve, or a rule grants writes to a read-only share
     */
    static List<String> clients(List<String> arguments, boolean readOnly, Map<String, String> options) {
        List<NfsClient> rules = rules(arguments);
        for (NfsClient rule : rules) {
            if (readOnly && "RW".equals(rule.settings().get(NfsClient.ACCESS))) {
                throw new Invalid(
                        "client",
                        rule,
                        "no rw on a read-only share; make the share writable and give the other clients ro");
            }
        }
        List<String> hosts = rules.stream().map(NfsClient::host).toList();
        UnresolvedClients.onThisHost().requireNone(hosts);
        options.put(NfsExport.RULES, NfsExport.encode(rules).orElse(""));
        return hosts;
    }
}
