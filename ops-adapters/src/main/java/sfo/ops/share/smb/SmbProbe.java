package sfo.ops.share.smb;

import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Share;

/**
 * Probes a group's SMB shares as an anonymous client inside the group's network namespace. Many shares use one
 * connection, because a standard client takes longer to start than the server.
 */
public final class SmbProbe {
    private static final int PORT = 445;
    /** A connection has its own process in Samba, whose start takes about as long as probing this many shares. */
    private static final int FEWEST_PER_CONNECTION = 50;

    private static final int MOST_CONNECTIONS = Math.min(4, Runtime.getRuntime().availableProcessors());

    private static final String LOOPBACK = "127.0.0.1";
    private static final String NONEXISTENT_NAME = ".sfo-probe";
    /**
     * The statuses which show that a share exists. "Access denied" counts, because a missing share returns "bad network
     * name".
     */
    private static final Set<Integer> ANSWERS = Set.of(0, Smb2.NOT_FOUND, Smb2.ACCESS_DENIED);

    /** NT_STATUS_NO_SUCH_USER and NT_STATUS_NO_SUCH_GROUP. */
    private static final Set<Integer> UNKNOWN_ACCOUNT = Set.of(0xC0000064, 0xC0000066);

    private SmbProbe() {}

    /**
     * Returns each share's error, or an empty string if it answers. Also looks up a file in each share that admits
     * guests.
     */
    public static Map<String, String> ask(String group, String address, List<Share> shares, Call call)
            throws HostException {
        return ask(group, address, shares, true, call);
    }

    /** Negotiates the protocol, which needs no domain controller. Call in the group's network namespace. */
    public static void ping(InetAddress server, int millis) throws IOException {
        new Smb2(server, PORT, millis, UUID.randomUUID(), false).close();
    }

    /** Checks only that the shares exist, which is half the work of {@link #ask}. */
    static Map<String, String> known(String group, List<Share> shares, Call call) throws HostException {
        return ask(group, LOOPBACK, shares, false, call);
    }

    private static Map<String, String> ask(String group, String address, List<Share> shares, boolean lookUp, Call call)
            throws HostException {
        Map<String, String> errors = new LinkedHashMap<>();
        // Probe restricted shares over loopback, which is always allowed. Also use loopback instead of an IPv6 address,
        // which is unreachable while its interface is down.
        boolean reachable = !address.contains(":");
        List<Share> open =
                shares.stream().filter(s -> reachable && s.clients().isEmpty()).toList();
        List<Share> local = shares.stream()
                .filter(s -> !reachable || !s.clients().isEmpty())
                .toList();
        List<Callable<Map<String, String>>> sessions = new ArrayList<>();
        divide(open).forEach(some -> sessions.add(() -> session(group, address, some, lookUp, call)));
        divide(local).forEach(some -> sessions.add(() -> session(group, LOOPBACK, some, lookUp, call)));
        Namespace.of(group).callAll(sessions, call.forSeriesOf(shares.size())).forEach(errors::putAll);
        return errors;
    }

    private static Stream<List<Share>> divide(List<Share> shares) {
        int each = Math.max(FEWEST_PER_CONNECTION, Math.ceilDiv(shares.size(), MOST_CONNECTIONS));
        return shares.stream().gather(Gatherers.windowFixed(each));
    }

    private static Map<String, String> session(
            String group, String address, List<Share> shares, boolean lookUp, Call call) {
        Map<String, String> errors = new LinkedHashMap<>();
        InetAddress server = Cidr.literal("address", address);
        try (Smb2 smb = new Smb2(
                server, PORT, (int) Math.max(1, Math.min(5000, call.left().toMillis())))) {
            for (Share share : shares) {
                int status = smb.tree(SmbConf.netbiosName(group), nameToConnect(share));
                if (lookUp && status == 0) {
                    status = smb.lookUp(NONEXISTENT_NAME);
                }
                boolean answers =
                        ANSWERS.contains(status) || (UNKNOWN_ACCOUNT.contains(status) && isForcedOnDomain(share));
                errors.put(share.name(), answers ? "" : Smb2.words(status));
            }
        } catch (IOException e) {
            shares.forEach(share -> errors.putIfAbsent(share.name(), "no answer: " + e.getMessage()));
        }
        return errors;
    }

    /**
     * The share name to probe. For [homes] this is "root", because an anonymous client has no home share. Samba finds
     * root's share only if [homes] is loaded.
     */
    private static String nameToConnect(Share share) {
        return share.name().equalsIgnoreCase(SmbConf.HOMES) ? "root" : share.name();
    }

    /** Whether the share forces a domain account, which cannot be resolved before the interface opens. */
    private static boolean isForcedOnDomain(Share share) {
        return Stream.of("force user", "force group")
                .anyMatch(key -> share.options().getOrDefault(key, "").contains("\\"));
    }
}
