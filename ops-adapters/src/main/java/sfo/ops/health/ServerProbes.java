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
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Probe;
import sfo.ops.iscsi.IscsiProbe;
import sfo.ops.network.Namespace;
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

    /** A line of /proc/net/udp with the remote port 53. */
    private static final Pattern TO_NAME_SERVER = Pattern.compile("(?m)^ *\\d+: \\S+ \\p{XDigit}+:0035 ");

    private interface Request {
        void send(InetAddress server, int millis) throws IOException;
    }

    /** @param name the last part of the ID of the plan step that starts the server */
    private record Server(String name, String title, Request request) {}

    private final String group;
    private final Map<Server, Probe<Optional<Fault>>> probes = new LinkedHashMap<>();
    private volatile long excusedUntil = System.nanoTime();
    private final Map<String, Long> stoppedUntil = new ConcurrentHashMap<>();
    private final List<IscsiTarget> targets;

    ServerProbes(GroupDefinition definition) {
        group = definition.name();
        targets = definition.targets();
        if (has(definition, Share.Protocol.SMB)) {
            add(new Server("smb", "SMB", SmbProbe::ping));
        }
        if (has(definition, Share.Protocol.NFS)) {
            add(new Server("nfs", "NFS", NfsProbe::ping));
        }
        if (!definition.targets().isEmpty()) {
            // The kernel's target listens only on the failover addresses.
            Optional<InetAddress> portal = definition.interfaces().stream()
                    .flatMap(slot -> slot.addresses().stream())
                    .filter(address -> !address.isV6() && definition.byKernel().contains(KernelServer.ISCSI))
                    .map(Cidr::address)
                    .findFirst();
            add(new Server("iscsi", "iSCSI", (loopback, millis) -> IscsiProbe.ping(portal.orElse(loopback), millis)));
        }
    }

    private static boolean has(GroupDefinition definition, Share.Protocol protocol) {
        return definition.shares().stream().anyMatch(share -> share.protocol() == protocol);
    }

    private void add(Server server) {
        probes.put(server, new Probe<>(Optional.empty()));
    }

    void start() {
        probes.forEach((server, probe) -> probe.start(probe.result().isPresent() ? Duration.ZERO : INTERVAL, () -> {
            Optional<Fault> fault = ask(server);
            if (fault.filter(found -> !found.hangs()).isEmpty()) {
                return fault;
            }
            LockSupport.parkNanos(SECOND_TRY.toNanos());
            return ask(server);
        }));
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

    private Optional<Fault> ask(Server server) {
        String subject = "the " + server.title + " server";
        try {
            return Namespace.of(group)
                    .call(
                            () -> {
                                try {
                                    server.request.send(InetAddress.getLoopbackAddress(), (int) TIMEOUT.toMillis());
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
