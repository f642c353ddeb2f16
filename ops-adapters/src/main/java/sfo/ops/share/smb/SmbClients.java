package sfo.ops.share.smb;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.network.Connections;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.protocol.control.ConnectedClient;
import sfo.protocol.json.Json;

/**
 * Lists and disconnects the clients of a group's Samba server. The preloaded {@code drain-clients.c} decides when to
 * close each connection.
 */
public record SmbClients(Exec exec, GroupServers servers) {
    private static final Logger LOG = LoggerFactory.getLogger(SmbClients.class);
    /** The time limit of a drain. It is a little longer than the limit in {@code drain-clients.c}. */
    private static final Duration DRAIN = Duration.ofMillis(2300);

    private static final Duration EXIT = Duration.ofSeconds(2);
    private static final Duration LOOKUP = Duration.ofSeconds(5);
    private static final Poll POLL = Poll.every(Duration.ofMillis(10));

    /** A user's login on the connection that the process {@code pid} serves, and the shares that it is connected to. */
    record Session(long pid, long uid, String address, Set<String> shares) {}

    /** A local user has joined or left a Unix group. */
    public record Membership(String user, String group, boolean joined) {
        /** Whether the user may have lost a right, on a server with this configuration. */
        boolean restricts(String config) {
            return !joined
                    || Pattern.compile("(?im)^\\s*(invalid users|read list) =.*" + Pattern.quote(group))
                            .matcher(config)
                            .find();
        }
    }

    /**
     * Closes all connections before the address or the server goes away. The server then leaves new connections
     * unanswered for a few seconds. Does nothing if the server runs unmodified.
     *
     * @param abandoned returns true to end the wait early
     */
    public void drain(String group, BooleanSupplier abandoned, Call call) throws HostException {
        Server server = servers.server(group, "smb");
        String main = RunFiles.read(server.file("pid/smbd.pid")).strip();
        Connections connections = new Connections();
        if (!main.matches("\\d+")
                || !hasClients(connections, group)
                || !Preload.DRAIN_CLIENTS.isLoadedIn(servers, server)) {
            return;
        }
        Call wait = call.atMost(DRAIN);
        signal(List.of(Long.valueOf(main)), wait);
        if (!POLL.within(wait, () -> !hasClients(connections, group) || abandoned.getAsBoolean())) {
            LOG.warn("some SMB clients of {} are still connected; their requests may fail", group);
        }
    }

    private static boolean hasClients(Connections connections, String group) throws HostException {
        return connections.of(group).stream().anyMatch(connection -> connection.endsWith(":" + SmbServerAdapter.PORT));
    }

    /** The sessions, except those of the agent's own probes. */
    public List<ConnectedClient> list(String group, Call call) throws HostException {
        if (!hasClients(new Connections(), group)) {
            return List.of();
        }
        Server server = servers.server(group, "smb");
        List<Session> sessions = sessions(server, call);
        Map<Long, SmbAccount> accounts = accounts(server, sessions, call);
        return sessions.stream()
                .filter(session -> !session.address().equals("127.0.0.1"))
                .map(session -> new ConnectedClient(
                        "SMB",
                        session.address(),
                        Optional.ofNullable(accounts.get(session.uid()))
                                .map(SmbAccount::name)
                                .orElse(""),
                        session.shares().stream()
                                .filter(share -> !share.equals("IPC$"))
                                .toList()))
                .toList();
    }

    /** Ends these users' sessions on every server of this host, because a session keeps the groups that it began with. */
    public void apply(Set<Membership> changes, Call call) throws HostException {
        for (Server server : servers.all("smb")) {
            String config = RunFiles.read(server.file("smb.conf"));
            Map<Boolean, Set<String>> restricted = changes.stream()
                    .collect(Collectors.partitioningBy(
                            change -> change.restricts(config),
                            Collectors.mapping(Membership::user, Collectors.toSet())));
            revoke(server, processesOf(server, restricted.getOrDefault(true, Set.of()), call), call);
            disconnect(server, processesOf(server, restricted.getOrDefault(false, Set.of()), call), call);
        }
    }

    /** The IDs of the processes that serve these local users. */
    List<Long> processesOf(Server server, Set<String> users, Call call) throws HostException {
        List<Long> pids = new ArrayList<>();
        if (!users.isEmpty() && !servers.processes(server).isEmpty()) {
            for (JsonNode session : status(server, call, "--processes").path("sessions")) {
                if (users.contains(session.path("username").asText())) {
                    pids.add(pid(session));
                }
            }
        }
        return pids;
    }

    /**
     * Disconnects the clients, and closes their files. After {@link #disconnect}, a client can reclaim its durable and
     * persistent handles, with the access that it had when it opened them.
     */
    void revoke(Server server, List<Long> pids, Call call) throws HostException {
        List<ProcessHandle> processes = processes(server, pids);
        String conf = server.file("smb.conf").toString();
        try {
            for (ProcessHandle process : processes) {
                Exec.Output closed =
                        exec.run(call, "smbcontrol", "-s", conf, Long.toString(process.pid()), "close-share", "*");
                if (!closed.ok() && process.isAlive()) {
                    throw new HostException("cannot close the files of SMB process " + process.pid() + ": "
                            + closed.err().strip());
                }
            }
            Call wait = call.atMost(EXIT);
            POLL.within(wait, () -> processes.isEmpty() || !hasShares(server, pids, call));
        } finally {
            // A process that ends by itself keeps the durable handles that its client has opened meanwhile.
            processes.forEach(ProcessHandle::destroyForcibly);
        }
        awaitExit(processes, call.atMost(EXIT));
    }

    private boolean hasShares(Server server, List<Long> pids, Call call) throws HostException {
        return status(server, call, "--shares").path("tcons").valueStream().anyMatch(tree -> pids.contains(pid(tree)));
    }

    private List<ProcessHandle> processes(Server server, List<Long> pids) throws HostException {
        return servers.processes(server).stream()
                .filter(process -> pids.contains(process.pid()))
                .toList();
    }

    /**
     * Disconnects the clients, and waits for their processes to end. Closing only the affected share does not work: a
     * Linux 6.1 client does not reconnect to it, and the smbd process would keep the share's old settings.
     */
    void disconnect(Server server, List<Long> pids, Call call) throws HostException {
        List<ProcessHandle> processes = processes(server, pids);
        if (!processes.isEmpty() && Preload.DRAIN_CLIENTS.isLoadedIn(servers, server)) {
            signal(processes.stream().map(ProcessHandle::pid).toList(), call);
            awaitExit(processes, call.atMost(DRAIN));
        }
        processes.forEach(ProcessHandle::destroy);
        awaitExit(processes, call.atMost(EXIT));
        processes.forEach(ProcessHandle::destroyForcibly);
    }

    private static void awaitExit(List<ProcessHandle> processes, Call wait) throws HostException {
        POLL.within(wait, () -> processes.stream().noneMatch(ProcessHandle::isAlive));
    }

    /**
     * Signals the processes with the shell's built-in kill, which needs no extra package. If one process has just
     * exited, kill reports an error but still signals the others.
     */
    private void signal(List<Long> pids, Call call) throws HostException {
        List<String> argv = new ArrayList<>(List.of("/bin/sh", "-c", "kill -s URG \"$@\"", "kill"));
        pids.forEach(pid -> argv.add(pid.toString()));
        Exec.Output output = exec.run(call, argv, "");
        if (!output.ok()) {
            LOG.info(
                    "not all of the SMB processes {} were signalled: {}",
                    pids,
                    output.err().strip());
        }
    }

    List<Session> sessions(Server server, Call call) throws HostException {
        JsonNode listed = status(server, call, "--processes", "--numeric").path("sessions");
        if (listed.isEmpty()) {
            return List.of();
        }
        Map<String, Set<String>> shares = new HashMap<>();
        for (JsonNode tree : status(server, call, "--shares").path("tcons")) {
            shares.computeIfAbsent(tree.path("session_id").asText(), id -> new TreeSet<>())
                    .add(tree.path("service").asText());
        }
        List<Session> sessions = new ArrayList<>();
        for (JsonNode session : listed) {
            // For example, ipv4:10.0.0.7:49152.
            String address = session.path("hostname").asText().replaceAll("^ipv[46]:|:\\d+$", "");
            sessions.add(new Session(
                    pid(session),
                    session.path("uid").asLong(),
                    address,
                    shares.getOrDefault(session.path("session_id").asText(), Set.of())));
        }
        return List.copyOf(sessions);
    }

    static long pid(JsonNode session) {
        return session.path("server_id").path("pid").asLong();
    }

    JsonNode status(Server server, Call call, String... options) throws HostException {
        List<String> argv = new ArrayList<>(
                List.of("smbstatus", "-s", server.file("smb.conf").toString(), "--json"));
        argv.addAll(List.of(options));
        String output = exec.need(call, argv, "");
        return Io.TERSE.get("cannot read the output of smbstatus", () -> {
            JsonNode status = Json.MAPPER.readTree(output);
            if (!status.isObject()) {
                throw new HostException("smbstatus printed '" + output.strip() + "': expected a JSON object");
            }
            return status;
        });
    }

    /**
     * The accounts that can be looked up, by user ID. Domain accounts can be resolved only in the server's mount
     * namespace.
     */
    Map<Long, SmbAccount> accounts(Server server, List<Session> sessions, Call call) throws HostException {
        if (sessions.isEmpty()) {
            return Map.of();
        }
        List<String> argv = new ArrayList<>(SmbServerAdapter.inView(server, List.of("id", "--")));
        sessions.stream().map(Session::uid).distinct().forEach(uid -> argv.add(uid.toString()));
        try {
            return SmbAccount.parse(exec.run(call.atMost(LOOKUP), argv, "").out());
        } catch (HostException e) {
            LOG.warn(
                    "cannot look up the SMB users of {}, so more of them may have to reconnect: {}",
                    server.group(),
                    e.getMessage());
            return Map.of();
        }
    }
}
