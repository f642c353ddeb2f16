package sfo.ops.share.nfs;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.Host;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** Uses the C library's name service switch: /etc/hosts, DNS, /etc/netgroup, NIS or LDAP. */
public record SystemNameService(Exec exec) implements NameService {
    private static final int THREADS = 16;
    private static final int NOT_FOUND = 2;
    private static final Pattern MEMBER = Pattern.compile("\\(\\s*(\\w[\\w.:-]*)\\s*,");
    /** The messages of getaddrinfo for an authoritative denial. Java does not expose the error number. */
    private static final Pattern NO_SUCH_HOST = Pattern.compile("not known|No address associated");

    @Override
    public Map<String, List<Host>> lookUp(
            Set<String> clients, boolean reverse, Map<String, List<Host>> previous, Duration limit) {
        Call call = Call.within(limit);
        // Netgroups get half of the time, so that a silent directory server does not starve the host names.
        Call half = Call.within(limit.dividedBy(2));
        Map<String, List<String>> members = parallel(
                clients.stream().filter(client -> client.startsWith("@")).toList(),
                netgroup -> members(netgroup.substring(1), half),
                half);
        List<String> names = Stream.concat(
                        clients.stream().filter(client -> !client.startsWith("@")),
                        members.values().stream().flatMap(List::stream))
                .distinct()
                .toList();
        Map<String, List<Host>> answers = new HashMap<>(parallel(names, name -> hosts(name, reverse), call));
        members.forEach((netgroup, inGroup) -> answers.put(
                netgroup,
                inGroup.stream()
                        .flatMap(name -> answers.getOrDefault(name, previous.getOrDefault(name, List.of())).stream())
                        .distinct()
                        .sorted(Comparator.comparing(Host::address))
                        .toList()));
        return answers;
    }

    /**
     * Runs the lookups in parallel. A lookup cannot be interrupted, so after the deadline it is abandoned and finishes
     * on its daemon thread.
     */
    private static <T> Map<String, T> parallel(List<String> keys, Function<String, Optional<T>> lookup, Call call) {
        Map<String, T> answers = new ConcurrentHashMap<>();
        ExecutorService pool = Executors.newFixedThreadPool(
                THREADS, Thread.ofPlatform().daemon().name("nfs-client-lookup").factory());
        try {
            keys.forEach(key -> pool.execute(() -> lookup.apply(key).ifPresent(answer -> answers.put(key, answer))));
            pool.shutdown();
            var _ = pool.awaitTermination(call.left().toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            pool.shutdownNow();
        }
        return Map.copyOf(answers);
    }

    /** The members of a netgroup. Debian's nsswitch.conf does not list /etc/netgroup, so that file is the fallback. */
    private Optional<List<String>> members(String netgroup, Call call) {
        try {
            Exec.Output output = exec.run(call, "getent", "netgroup", netgroup);
            if (output.exit() == NOT_FOUND) {
                output = exec.run(call, "getent", "--service=files", "netgroup", netgroup);
            }
            // getent reports an unreachable directory server and a missing netgroup alike, so treat both as no answer.
            return output.ok()
                    ? Optional.of(MEMBER.matcher(output.out())
                            .results()
                            .map(member -> member.group(1))
                            .toList())
                    : Optional.empty();
        } catch (HostException noAnswer) {
            return Optional.empty();
        }
    }

    private static Optional<List<Host>> hosts(String name, boolean reverse) {
        try {
            List<Host> hosts = new ArrayList<>();
            for (InetAddress found : InetAddress.getAllByName(name)) {
                // Copy the address to drop its IPv6 scope, which neither server accepts.
                InetAddress address = InetAddress.getByAddress(found.getAddress());
                // Skip 0.0.0.0, which DNS filters return and Ganesha reads as everyone.
                if (!address.isAnyLocalAddress()) {
                    String literal = address.getHostAddress();
                    hosts.add(new Host(literal, reverse ? address.getCanonicalHostName() : literal));
                }
            }
            hosts.sort(Comparator.comparing(Host::address));
            return Optional.of(hosts);
        } catch (UnknownHostException e) {
            return NO_SUCH_HOST.matcher(String.valueOf(e.getMessage())).find()
                    ? Optional.of(List.of())
                    : Optional.empty();
        }
    }
}
