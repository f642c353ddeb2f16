package sfo.ops.share.nfs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.ops.share.nfs.NameService.Host;
import sfo.protocol.model.NfsClient;
import sfo.protocol.plan.Resource.NfsServer;

/**
 * Keeps the addresses of the host names and netgroups in a group's NFS rules.
 *
 * <p>The servers are given addresses, because they start while the failover interface is down and cannot reach a name
 * server. The last answers are stored on the volume, so a failover needs no name service.
 */
final class ClientAddresses {
    /**
     * The age at which addresses are looked up again. It is less than the minute between two probes of the server, so
     * that each probe starts a lookup.
     */
    static final Duration REFRESH = Duration.ofSeconds(50);

    private static final String FILE = "nfs-client-addresses";
    private static final Duration WAIT_IF_STORED = Duration.ofMillis(300);
    private static final Duration WAIT_IF_NEW = Duration.ofSeconds(3);
    private static final Duration WAIT_IN_BACKGROUND = Duration.ofSeconds(30);

    /** @param askedAt when the last lookup began, in monotonic nanoseconds */
    private record Known(Map<String, List<Host>> hosts, long askedAt) {
        Known plus(Map<String, List<Host>> answers) {
            Map<String, List<Host>> all = new TreeMap<>(hosts);
            all.putAll(answers);
            return new Known(all, askedAt);
        }
    }

    private final NameService names;
    private final LongSupplier nanos;
    private final Executor background;
    private final Map<String, Known> byGroup = new ConcurrentHashMap<>();

    ClientAddresses(Exec exec) {
        this(
                new SystemNameService(exec),
                System::nanoTime,
                task -> Thread.ofPlatform().daemon().name("nfs-client-refresh").start(task));
    }

    ClientAddresses(NameService names, LongSupplier nanos, Executor background) {
        this.names = names;
        this.nanos = nanos;
        this.background = background;
    }

    /**
     * Resolves all clients and stores the result. If the lookup of a client gets no answer, its previous addresses are
     * kept.
     */
    Map<String, List<Host>> lookUp(NfsServer server, Call call) throws HostException {
        Set<String> clients = clients(server);
        if (clients.isEmpty()) {
            return Map.of();
        }
        Known stored = new Known(read(server), nanos.getAsLong());
        Known latest = byGroup.get(server.group());
        // Start from the results of a recent background refresh, which may have waited longer for answers than this
        // lookup can.
        Known known = latest != null && isRecent(latest, REFRESH.multipliedBy(2)) ? stored.plus(latest.hosts) : stored;
        Duration limit = known.hosts.keySet().containsAll(clients) ? WAIT_IF_STORED : WAIT_IF_NEW;
        Map<String, List<Host>> answers = names.lookUp(clients, needsReverse(server), known.hosts, limit);
        // Store an entry even if the lookup got no answer. Otherwise the next failover would treat the name as new and
        // wait longer for it.
        known = new Known(
                        clients.stream().collect(Collectors.toMap(client -> client, client -> List.of())),
                        stored.askedAt)
                .plus(known.hosts)
                .plus(answers);
        for (String client : clients) {
            if (known.hosts.getOrDefault(client, List.of()).isEmpty()) {
                call.progress().accept("NFS client " + client + " has no address, so its rules match no client");
            } else if (!answers.containsKey(client)) {
                call.progress().accept("no answer for NFS client " + client + "; using its previous addresses");
            }
        }
        if (!known.hosts.equals(stored.hosts)) {
            write(server, known.hosts, call);
        }
        byGroup.put(server.group(), known);
        return known.hosts;
    }

    /** The latest answers, without waiting. Starts a new lookup in the background if they are old. */
    Map<String, List<Host>> current(NfsServer server) throws HostException {
        Set<String> clients = clients(server);
        if (clients.isEmpty()) {
            return Map.of();
        }
        Known known = byGroup.get(server.group());
        if (known == null) {
            known = new Known(read(server), nanos.getAsLong());
            byGroup.putIfAbsent(server.group(), known);
        } else if (!isRecent(known, REFRESH)) {
            Known asking = new Known(known.hosts, nanos.getAsLong());
            boolean reverse = needsReverse(server);
            if (byGroup.replace(server.group(), known, asking)) {
                // Discard the result if lookUp() ran meanwhile. Changing the addresses now could fail the verification
                // of the plan step that called lookUp().
                background.execute(() -> byGroup.replace(
                        server.group(),
                        asking,
                        asking.plus(names.lookUp(clients, reverse, asking.hosts, WAIT_IN_BACKGROUND))));
            }
        }
        return known.hosts;
    }

    private boolean isRecent(Known known, Duration age) {
        return nanos.getAsLong() - known.askedAt < age.toNanos();
    }

    private static Set<String> clients(NfsServer server) throws HostException {
        return NfsConf.rules(server.shares())
                .filter(NfsClient::needsLookup)
                .map(NfsClient::host)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Whether reverse lookups are needed. {@link KernelExports} uses the names to check whether an earlier wildcard
     * rule already covers a host.
     */
    private static boolean needsReverse(NfsServer server) throws HostException {
        return server.kernel() && ServerResolver.isNeeded(server.shares());
    }

    /** Reads the stored addresses. Each line is a client, followed by ADDRESS=NAME for each of its hosts. */
    private static Map<String, List<Host>> read(NfsServer server) throws HostException {
        Map<String, List<Host>> hosts = new TreeMap<>();
        for (String line : RunFiles.read(Path.of(server.state(), FILE)).lines().toList()) {
            List<String> words = List.of(line.split(" ", -1));
            hosts.put(
                    words.get(0),
                    words.stream()
                            .skip(1)
                            .filter(word -> word.matches("[0-9a-f.:]+=\\S+"))
                            .map(word -> word.split("=", 2))
                            .map(parts -> new Host(parts[0], parts[1]))
                            .toList());
        }
        return hosts;
    }

    /** Stores the addresses. A full volume must not prevent the server from starting, so a failure is only reported. */
    private static void write(NfsServer server, Map<String, List<Host>> hosts, Call call) {
        StringBuilder text = new StringBuilder();
        hosts.forEach((client, found) -> {
            text.append(client);
            found.forEach(
                    host -> text.append(' ').append(host.address()).append('=').append(host.name()));
            text.append('\n');
        });
        Path file = Path.of(server.state(), FILE);
        try {
            Files.createDirectories(Path.of(server.state()));
            Durable.write(file, text.toString().getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            call.progress().accept("cannot store the addresses of NFS clients in " + file + ": " + e.getMessage());
        }
    }
}
