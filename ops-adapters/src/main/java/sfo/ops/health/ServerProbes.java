package sfo.ops.health;

import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Probe;
import sfo.ops.exec.ProcFs;
import sfo.ops.iscsi.IscsiProbe;
import sfo.ops.network.Namespace;
import sfo.ops.server.GroupServers;
import sfo.ops.share.nfs.NfsProbe;
import sfo.ops.share.smb.SmbProbe;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Share;

/** Sends each server of a group a request that does not touch its volumes. */
final class ServerProbes {
    private static final Duration INTERVAL = Duration.ofMillis(2_900);
    private static final Duration TIMEOUT = Duration.ofSeconds(6);
    /** The delay before a second probe. It gives a deliberately restarted server time to come back. */
    private static final Duration SECOND_TRY = Duration.ofMillis(300);

    /** The time for a last request to an idle server. It rules out a timeout that a pause of the whole host has caused. */
    private static final Duration LAST_CHANCE = Duration.ofMillis(1_500);

    /** A line of /proc/net/udp with the remote port 53. */
    private static final Pattern TO_NAME_SERVER = Pattern.compile("(?m)^ *\\d+: \\S+ \\p{XDigit}+:0035 ");

    private interface Request {
        void send(InetAddress server, int millis) throws IOException;
    }

    /** @param name the last part of the ID of the plan step that starts the server */
    private record Server(String name, String title, boolean byKernel, Request request) {}

    private final String group;
    private final Map<Server, Probe<Optional<Fault>>> probes = new LinkedHashMap<>();
    private volatile long excusedUntil = System.nanoTime();
    private final Map<String, Long> stoppedUntil = new ConcurrentHashMap<>();
    private final List<IscsiTarget> targets;

    private final GroupServers servers;

    /** The servers that did nothing at all while they left the last requests unanswered. */
    private final Set<String> idle = ConcurrentHashMap.newKeySet();

    ServerProbes(GroupDefinition definition, GroupServers servers) {
        this.servers = servers;
        group = definition.name();
        targets = definition.targets();
        if (has(definition, Share.Protocol.SMB)) {
            add(new Server("smb", "SMB", false, SmbProbe::ping));
        }
        if (has(definition, Share.Protocol.NFS)) {
            add(new Server("nfs", "NFS", definition.byKernel().contains(KernelServer.NFS), NfsProbe::ping));
        }
        if (!definition.targets().isEmpty()) {
            // The kernel's target listens only on the failover addresses.
            Optional<InetAddress> portal = definition.interfaces().stream()
                    .flatMap(slot -> slot.addresses().stream())
                    .filter(address -> !address.isV6() && definition.byKernel().contains(KernelServer.ISCSI))
                    .map(Cidr::address)
                    .findFirst();
            add(new Server(
                    "iscsi",
                    "iSCSI",
                    definition.byKernel().contains(KernelServer.ISCSI),
                    (loopback, millis) -> IscsiProbe.ping(portal.orElse(loopback), millis)));
        }
    }

    private static boolean has(GroupDefinition definition, Share.Protocol protocol) {
        return definition.shares().stream().anyMatch(share -> share.protocol() == protocol);
    }

    private void add(Server server) {
        probes.put(server, new Probe<>(Optional.empty()));
    }

    void start() {
        probes.forEach((server, probe) ->
                probe.start(probe.result().isPresent() ? Duration.ZERO : INTERVAL, () -> probe(server)));
    }

    private Optional<Fault> probe(Server server) {
        Optional<Fault> fault = ask(server, TIMEOUT);
        if (fault.filter(found -> !found.hangs()).isPresent()) {
            LockSupport.parkNanos(SECOND_TRY.toNanos());
            fault = ask(server, TIMEOUT);
        }
        if (fault.filter(Fault::hangs).isPresent() && isIdle(server)) {
            fault = ask(server, LAST_CHANCE);
            if (fault.filter(Fault::hangs).isPresent() && isIdle(server)) {
                idle.add(server.name);
                return fault;
            }
        }
        idle.remove(server.name);
        return fault;
    }

    /** Whether no thread of the server works, or waits for a processor, a disk or DNS. Never true of a kernel server. */
    private boolean isIdle(Server server) {
        try {
            List<ProcessHandle> processes = servers.processes(servers.server(group, server.name));
            return !server.byKernel
                    && !processes.isEmpty()
                    && processes.stream()
                            .noneMatch(
                                    each -> ProcFs.hasRunnableThread(each.pid()) || ProcFs.hasBlockedThread(each.pid()))
                    && Namespace.of(group).call(() -> nameLookup().isEmpty(), Call.within(TIMEOUT));
        } catch (HostException e) {
            LoggerFactory.getLogger(ServerProbes.class)
                    .warn("Cannot inspect the {} server: {}", server.title, e.getMessage());
            return false;
        }
    }

    /** Turns the hang of an idle server into a failure, because more time would not help it. */
    Fault failedIfIdle(Fault fault) {
        return fault.hangs() && idle.contains(fault.name())
                ? Fault.Kind.SERVER.fails(fault.name(), fault.text())
                : fault;
    }

    void killIfHung(String name) throws HostException {
        if (probes.values().stream()
                .flatMap(probe -> probe.result().stream())
                .anyMatch(fault -> fault.hangs() && fault.name().equals(name))) {
            servers.processes(servers.server(group, name)).forEach(ProcessHandle::destroyForcibly);
        }
    }

    /** Ignores probe timeouts for a while, because a server that is waiting for its storage is not at fault. */
    void onStorageWait() {
        excusedUntil = System.nanoTime() + TIMEOUT.toNanos();
    }

    List<Fault> faults(Duration wait, HostHealth.Offline offline) throws HostException {
        List<Fault> found = new ArrayList<>();
        for (Probe<Optional<Fault>> probe : probes.values()) {
            probe.await(wait);
            probe.result()
                    .filter(fault -> !fault.hangs() || System.nanoTime() - excusedUntil >= 0)
                    .ifPresent(found::add);
        }
        // Ignore refused connections while a server is paused or has no targets, and briefly afterwards while it
        // starts.
        Set<String> withheld = offline.of(group);
        long now = System.nanoTime();
        if (ResourceNames.targetsWithout(targets, withheld).isEmpty()) {
            stoppedUntil.put("iscsi", now + TIMEOUT.toNanos());
        }
        for (Share.Protocol protocol : Share.Protocol.values()) {
            if (withheld.contains(ResourceNames.serverOf(protocol))) {
                stoppedUntil.put(protocol.name().toLowerCase(Locale.ROOT), now + TIMEOUT.toNanos());
            }
        }
        found.removeIf(fault -> now - stoppedUntil.getOrDefault(fault.name(), now) < 0 && !fault.hangs());
        return found;
    }

    /** Names a likely cause: an unanswered query to a name server. Call in the group's network namespace. */
    private static String nameLookup() throws IOException {
        for (String table : List.of("udp", "udp6")) {
            Path sockets = Path.of("/proc/thread-self/net", table);
            if (Files.exists(sockets)
                    && TO_NAME_SERVER.matcher(Files.readString(sockets)).find()) {
                return "; it waits for DNS, so let the name servers answer the failover address";
            }
        }
        return "";
    }

    private Optional<Fault> ask(Server server, Duration timeout) {
        String subject = "the " + server.title + " server";
        try {
            return Namespace.of(group)
                    .call(
                            () -> {
                                try {
                                    server.request.send(InetAddress.getLoopbackAddress(), (int) timeout.toMillis());
                                    return Optional.empty();
                                } catch (SocketTimeoutException e) {
                                    return Optional.of(Fault.Kind.SERVER.hangs(
                                            server.name, subject + " does not respond" + nameLookup()));
                                } catch (IOException e) {
                                    return Optional.of(Fault.Kind.SERVER.fails(
                                            server.name,
                                            subject + " fails requests: "
                                                    + Objects.requireNonNullElse(
                                                            e.getMessage(), "it closed the connection")));
                                }
                            },
                            Call.within(TIMEOUT.multipliedBy(4)));
        } catch (HostException e) {
            return Optional.of(Fault.Kind.UNKNOWN.fails(server.name, subject + " cannot be probed: " + e.getMessage()));
        }
    }
}
