package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.Sandbox.EXEC;
import static sfo.ops.Sandbox.adapterFor;
import static sfo.ops.Sandbox.addNamespace;
import static sfo.ops.Sandbox.attempt;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.in;
import static sfo.ops.Sandbox.ip;
import static sfo.ops.Sandbox.until;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.ops.exec.Exec;
import sfo.ops.network.packet.Frames;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Mac;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.FreeAddress;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.protocol.plan.Resource.RaisedInterface;

/**
 * A switch, two appliances (eth0 in use, eth1 spare), a gateway and a client, each in a network namespace. Each
 * appliance's group has a different name, because all group namespaces share one kernel here.
 */
public final class TestNetwork {
    static final int ETH_P_ALL = 0x0003;

    public static final String V4 = "10.77.0.100";
    public static final String V6 = "fd77::100";
    static final String MAC = "02:77:00:00:01:00";
    static final Cidr GATEWAY = Cidr.parse("10.77.0.1/24");
    static final Cidr GATEWAY6 = Cidr.parse("fd77::1/64");

    /**
     * The next interface index. Indexes must be unique across namespaces, because the adapters look at the interfaces
     * of every group on this machine, and find each one's NIC by index.
     */
    private static final AtomicInteger INDEX = new AtomicInteger();

    public final Namespace a;
    final Namespace b;
    final Namespace bridge;
    final Namespace client;

    /** The names of the appliances' groups. */
    final String groupA;

    final String groupB;
    private final Sandbox sandbox;
    private final Map<String, Network> networks = new HashMap<>();
    private final Map<String, List<Adapter<? extends Resource>>> adapters = new HashMap<>();

    public TestNetwork(Sandbox sandbox) {
        new Needs(EXEC).lacks().forEach(lack -> assumeTrue(false, "needs " + lack));
        this.sandbox = sandbox;
        groupA = sandbox.id + "a";
        groupB = sandbox.id + "b";
        bridge = addNamespace(sandbox.id + "sw");
        ip(bridge, "link add br0 up type bridge forward_delay 0 mcast_snooping 0");
        a = addHost("a", 11);
        b = addHost("b", 12);
        client = addHost("c", 13);
        ip(client, "addr add " + GATEWAY + " dev eth0", "addr add " + GATEWAY6 + " dev eth0 nodad");
        restartAgent("a", EXEC);
        restartAgent("b", EXEC);
        sandbox.atEnd(() -> networks.values().forEach(Network::close));
    }

    private Namespace addHost(String name, int number) {
        Namespace host = addNamespace(sandbox.id + name);
        for (int nic = 0; nic < 2; nic++) {
            String port = "p" + nic + name;
            ip(
                    host,
                    "link add eth%d index %d type veth peer name %s netns %s"
                            .formatted(nic, INDEX.addAndGet(100), port, bridge));
            ip(bridge, "link set " + port + " master br0 up");
        }
        ip(
                host,
                "addr add 10.77.0." + number + "/24 dev eth0",
                "addr add fd77::" + number + "/64 dev eth0 nodad",
                "link set eth0 up");
        return host;
    }

    /** Replaces an appliance's adapters with new ones, which run their commands with {@code exec}. */
    void restartAgent(String appliance, Exec exec) {
        Network network = new Network(exec, Namespace.named(sandbox.id + appliance));
        Optional.ofNullable(networks.put(appliance, network)).ifPresent(Network::close);
        adapters.put(appliance, network.adapters());
    }

    public Network network(String appliance) {
        return Objects.requireNonNull(networks.get(appliance));
    }

    <R extends Resource> Adapter<R> adapter(String appliance, R resource) {
        return adapterFor(resource, Objects.requireNonNull(adapters.get(appliance)));
    }

    void apply(String appliance, Resource resource) throws HostException {
        adapter(appliance, resource).apply(resource, call());
    }

    void revert(String appliance, Resource resource) throws HostException {
        adapter(appliance, resource).revert(resource, Facts.NOTHING, call());
    }

    /** Creates the group's namespace and interface, and opens the interface. */
    void open(String appliance, FailoverInterface definition, String... connections) throws HostException {
        String group = sandbox.id + appliance;
        apply(appliance, new GroupHost(group));
        apply(appliance, new ClosedInterface(group, definition, appliance));
        apply(appliance, new OpenInterface(group, definition, appliance, List.of(connections)));
    }

    /** Runs the network steps of a takeover. */
    void takeOver(String appliance, FailoverInterface definition, String... connections) throws HostException {
        String group = sandbox.id + appliance;
        apply(appliance, new GroupHost(group));
        apply(appliance, new FreeAddress(group, definition, appliance));
        apply(appliance, new ClosedInterface(group, definition, appliance));
        apply(appliance, new RaisedInterface(group, definition, appliance));
        apply(appliance, new OpenInterface(group, definition, appliance, List.of(connections)));
    }

    GroupDefinition group(String appliance, FailoverInterface definition) {
        return new GroupDefinition(
                sandbox.id + appliance, 1, "a", List.of("a", "b"), List.of(definition), List.of(), List.of());
    }

    /** The codes of the findings for an appliance's NIC. */
    List<String> testNics(String appliance, FailoverInterface definition) throws HostException {
        return network(appliance).testNics(group(appliance, definition), appliance, call()).stream()
                .map(Reason::code)
                .toList();
    }

    /**
     * Makes the NIC's switch port accept only the NIC's own MAC address. Filters the source address of outgoing frames
     * if {@code sent} is true, and otherwise the destination address of incoming frames.
     */
    void filter(String appliance, int nic, boolean sent) throws HostException {
        String own = new Ip(EXEC)
                .link(Namespace.named(sandbox.id + appliance), "eth" + nic, call())
                .orElseThrow()
                .mac();
        String port = "p" + nic + appliance;
        Sandbox.run(
                in(bridge),
                "bridge",
                "link",
                "set",
                "dev",
                port,
                "learning",
                "off",
                sent ? List.of("locked", "on") : List.of("flood", "off"));
        if (sent) {
            ip(bridge, "link set dev " + port + " type bridge_slave fdb_flush");
        }
        Sandbox.run(in(bridge), "bridge", "fdb", "replace", own, "dev", port, "master", "static");
    }

    /** From now on, a port forwards 4 s after link-up. The kernel allows no shorter delay. */
    void enableSpanningTree() {
        ip(bridge, "link set br0 type bridge forward_delay 200 stp_state 1");
    }

    /** Returns the {@code usual()} interface on another NIC. The argument has the syntax of {@code --nic}. */
    static FailoverInterface on(String nic) {
        return usual().on(Map.of("a", Nic.parse(nic), "b", Nic.parse(nic)));
    }

    public List<LifeProbe.Finding> probeFromB(Optional<String> nic, String... addresses) throws HostException {
        return network("b")
                .probe()
                .probe(Stream.of(addresses).map(TestNetwork::address).toList(), nic, call());
    }

    boolean clientReaches(String address) {
        // Flush unresolved entries. After an unanswered ping, the kernel waits up to a second before it resolves the
        // address again, and this ping would time out.
        ip(client, "neighbour flush dev eth0 nud incomplete");
        return attempt(in(client), "ping", "-n", "-c1", "-W1", address).ok();
    }

    Optional<Ip.Link> linkOfA(String device) throws HostException {
        return new Ip(EXEC).link(a, device, call());
    }

    static FailoverInterface definition(String slot, Nic nic, MacChoice mac, List<Cidr> gateways, String... addresses) {
        return new FailoverInterface(
                slot,
                List.of(addresses).stream().map(Cidr::parse).toList(),
                mac,
                gateways.stream().map(Cidr::address).toList(),
                List.of(),
                Map.of("a", nic, "b", nic));
    }

    /** fo0 on eth0 with an IPv4 and an IPv6 address, both gateways, and the group's MAC. */
    static FailoverInterface usual() {
        return definition(
                "fo0", new Nic("eth0", Nic.Use.SHARED), given(MAC), List.of(GATEWAY, GATEWAY6), V4 + "/24", V6 + "/64");
    }

    static FailoverInterface withoutMac() {
        MacChoice none = new MacChoice(MacChoice.Kind.NONE, Optional.empty());
        return definition("fo0", new Nic("eth0", Nic.Use.SHARED), none, List.of(GATEWAY), V4 + "/24");
    }

    static FailoverInterface onSpare() {
        return definition("fo0", new Nic("eth1", Nic.Use.SPARE), given(MAC), List.of(GATEWAY), V4 + "/24", V6 + "/64");
    }

    static MacChoice given(String mac) {
        return new MacChoice(MacChoice.Kind.GIVEN, Optional.of(new Mac(mac)));
    }

    public static InetAddress address(String text) {
        return Cidr.literal("address", text);
    }

    /**
     * The output of {@code ip} for an appliance and its group's namespace, after duplicate address detection has ended.
     */
    String dump(String appliance) {
        return Awaitility.await().until(() -> dumpNow(appliance), dump -> !dump.contains("tentative"));
    }

    private String dumpNow(String appliance) throws HostException {
        Namespace host = Namespace.named(sandbox.id + appliance);
        return EXEC.need(call(), Ip.argv(host, "-j", "addr", "show"), "")
                + EXEC.need(call(), Ip.argv(host, "-j", "route", "show", "table", "all"), "")
                + Namespace.of(sandbox.id + appliance).isThere();
    }

    /** Captures the frames that an appliance sends from a NIC, at that NIC's switch port. */
    Capture capture(String appliance, int number) throws HostException {
        Capture capture = new Capture(bridge, "p" + number + appliance);
        sandbox.atEnd(capture::close);
        return capture;
    }

    static final class Capture implements AutoCloseable {
        private final RawSocket socket;
        private final Thread thread;
        private volatile boolean ended;
        final List<byte[]> frames = new CopyOnWriteArrayList<>();

        private Capture(Namespace bridge, String port) throws HostException {
            socket = RawSocket.frames(bridge, port, ETH_P_ALL, call());
            thread = new Thread(this::listen, "capture-" + port);
            thread.setDaemon(true);
            thread.start();
        }

        private void listen() {
            try {
                while (!ended) {
                    RawSocket.await(List.of(socket), 20);
                    for (Optional<byte[]> in = socket.receive(); in.isPresent(); in = socket.receive()) {
                        frames.add(in.get());
                    }
                }
            } catch (HostException e) {
                throw new IllegalStateException(e);
            }
        }

        /** The frames that come from the failover MAC, or claim one of the group's addresses. */
        List<String> framesFrom(String mac, String... addresses) {
            assertThat(ended || thread.isAlive()).as("the capture is running").isTrue();
            byte[] source = new Mac(mac).octets();
            List<String> found = new ArrayList<>();
            for (byte[] frame : frames) {
                boolean fromMac = Arrays.equals(frame, 6, 12, source, 0, 6);
                boolean claims = Frames.owner(frame)
                        .map(o -> List.of(addresses).contains(o.address().getHostAddress()))
                        .orElse(false);
                if (fromMac || claims || isFrom(frame, addresses)) {
                    found.add(HexFormat.of().formatHex(frame));
                }
            }
            return found;
        }

        private static boolean isFrom(byte[] frame, String... addresses) {
            for (String text : addresses) {
                byte[] ip = address(text).getAddress();
                int at = ip.length == 4 ? 26 : 22;
                int type = (frame[12] & 0xff) << 8 | (frame[13] & 0xff);
                if (type == (ip.length == 4 ? 0x0800 : 0x86dd)
                        && Arrays.equals(frame, at, at + ip.length, ip, 0, ip.length)) {
                    return true;
                }
            }
            return false;
        }

        @Override
        public void close() {
            ended = true;
            until(() -> !thread.isAlive());
            socket.close();
        }
    }
}
