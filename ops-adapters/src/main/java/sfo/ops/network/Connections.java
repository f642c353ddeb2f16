package sfo.ops.network;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.packet.Frames;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Endpoints;
import sfo.protocol.model.Invalid;

/**
 * Lists clients' TCP connections to a group's servers from /proc, without starting a process. The kernel takes
 * milliseconds to scan its host-wide tables, so they are read only when the namespace's TCP counters change.
 */
public final class Connections {
    private static final Pattern FORM = Pattern.compile("(.+):(\\d{1,5}) (.+):(\\d{1,5})");
    private static final Pattern SPACES = Pattern.compile("\\s+");
    private static final String ESTABLISHED = "01";
    private static final String LISTENS = "0A";
    private static final Duration MAX_AGE = Duration.ofSeconds(30);

    /** Written {@code client:port server:port}, IPv6 addresses in brackets. */
    record Connection(InetAddress client, int clientPort, InetAddress server, int serverPort) {
        static Connection parse(String text) {
            Matcher matcher = FORM.matcher(text);
            if (!matcher.matches()) {
                throw new Invalid("connection", text, "client:port server:port, IPv6 addresses in brackets");
            }
            return new Connection(
                    address(matcher.group(1)),
                    port(matcher.group(2)),
                    address(matcher.group(3)),
                    port(matcher.group(4)));
        }

        private static InetAddress address(String text) {
            boolean bracketed = text.startsWith("[") && text.endsWith("]");
            return Cidr.literal("address", bracketed ? text.substring(1, text.length() - 1) : text);
        }

        private static int port(String text) {
            int port = Integer.parseInt(text);
            if (port < 1 || port > 65535) {
                throw new Invalid("port", text, "1 to 65535");
            }
            return port;
        }

        @Override
        public String toString() {
            return Endpoints.of(client.getHostAddress(), clientPort) + " "
                    + Endpoints.of(server.getHostAddress(), serverPort);
        }
    }

    /** The cached connections, and the counters at the time they were read. */
    private record Seen(Counters counters, long nanos, List<String> connections) {}

    /**
     * A namespace's counts of accepted (incoming), opened (outgoing) and currently established TCP connections.
     *
     * @param external the number of received TCP segments, minus the packets received on loopback
     */
    record Counters(long accepted, long opened, long established, long external) {
        /**
         * Whether the counters indicate that no client has connected or disconnected since {@code earlier}. A health
         * probe connects over loopback and raises the accepted and opened counts equally, so equal increases are
         * ignored. Other traffic could look the same, so they are ignored only while {@code age} is below MAX_AGE.
         */
        boolean showSameClients(Counters earlier, Duration age) {
            return (accepted == earlier.accepted && established == earlier.established)
                    || (established == earlier.established
                            && accepted - opened == earlier.accepted - earlier.opened
                            && external == earlier.external
                            && age.compareTo(MAX_AGE) < 0);
        }
    }

    private final Map<String, Seen> latest = new ConcurrentHashMap<>();

    /** The established connections; empty if the group has no namespace here. */
    public List<String> of(String group) throws HostException {
        Namespace host = Namespace.of(group);
        if (!host.isSound()) {
            latest.remove(group);
            return List.of();
        }
        Seen before = latest.get(group);
        Seen now = host.call(
                () -> {
                    long nanos = System.nanoTime();
                    Counters counters = counters();
                    return before != null
                                    && counters.showSameClients(before.counters, Duration.ofNanos(nanos - before.nanos))
                            ? before
                            : new Seen(counters, nanos, counters.established == 0 ? List.of() : parse(tables()));
                },
                Call.within(Duration.ofSeconds(2)));
        latest.put(group, now);
        return now.connections;
    }

    /** The addresses of the hosts that are connected to a port. */
    public List<String> clientsOf(String group, int port) throws HostException {
        return of(group).stream()
                .map(Connection::parse)
                .filter(connection ->
                        connection.serverPort() == port && !connection.client().equals(connection.server()))
                .map(connection -> connection.client().getHostAddress())
                .distinct()
                .toList();
    }

    /** The counters of this thread's namespace. */
    static Counters counters() throws IOException, HostException {
        return counters(Files.readAllLines(Path.of("/proc/thread-self/net/snmp")), LinkProbes.received("lo"));
    }

    static Counters counters(List<String> snmp, long loopbackPackets) {
        List<List<String>> tcp = snmp.stream()
                .filter(line -> line.startsWith("Tcp:"))
                .map(line -> List.of(line.split(" ", -1)))
                .toList();
        ToLongFunction<String> value =
                name -> Long.parseLong(tcp.get(1).get(tcp.get(0).indexOf(name)));
        return new Counters(
                value.applyAsLong("PassiveOpens"),
                value.applyAsLong("ActiveOpens"),
                value.applyAsLong("CurrEstab"),
                value.applyAsLong("InSegs") - loopbackPackets);
    }

    private static List<String> tables() throws IOException {
        List<String> lines = new ArrayList<>();
        for (String table : List.of("tcp", "tcp6")) {
            Path file = Path.of("/proc/thread-self/net", table);
            if (Files.exists(file)) {
                lines.addAll(Files.readAllLines(file, StandardCharsets.US_ASCII));
            }
        }
        return lines;
    }

    /** The established connections to a listening port, except those over loopback. */
    static List<String> parse(List<String> lines) {
        Set<Integer> served = new HashSet<>();
        List<Connection> open = new ArrayList<>();
        for (String line : lines) {
            String[] words = SPACES.split(line.strip(), -1);
            if (words.length < 4 || !words[0].endsWith(":")) {
                continue;
            }
            if (words[3].equals(LISTENS)) {
                served.add(port(words[1]));
            } else if (words[3].equals(ESTABLISHED)) {
                open.add(new Connection(address(words[2]), port(words[2]), address(words[1]), port(words[1])));
            }
        }
        return open.stream()
                .filter(c -> served.contains(c.serverPort()) && !c.server().isLoopbackAddress())
                .map(Connection::toString)
                .sorted()
                .toList();
    }

    private static int port(String word) {
        return Integer.parseInt(word.substring(word.indexOf(':') + 1), 16);
    }

    /** Parses hexadecimal 32-bit words in native byte order. An IPv4-mapped address becomes IPv4. */
    private static InetAddress address(String word) {
        byte[] hex = HexFormat.of().parseHex(word.substring(0, word.indexOf(':')));
        ByteBuffer in = ByteBuffer.wrap(hex);
        ByteBuffer out = ByteBuffer.allocate(hex.length).order(ByteOrder.nativeOrder());
        while (in.hasRemaining()) {
            out.putInt(in.getInt());
        }
        return Frames.address(out.array());
    }
}
