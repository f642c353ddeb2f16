package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Adapter;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.FreeAddress;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.IsolationLease;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.testing.HostTest;

/** An appliance as a client of its own failover addresses. */
@Timeout(60)
@ResourceLock("lan")
@HostTest
class HostLinkTest {
    private static final Namespace A = Namespace.named(Lan.A);
    private static final Namespace B = Namespace.named(Lan.B);
    private static final String LINK = HostLink.name(Lan.A, "fo0");
    private static final OpenInterface OPEN = new OpenInterface(Lan.A, Lan.usual(), "a", List.of());
    private static final GroupDefinition GROUP = new GroupDefinition(
            Lan.A, 1, "a", List.of("a", "b"), List.of(Lan.usual()), List.of(), List.of(), Optional.of(new Lease(60)));
    private static final int PORT = 4450;

    private Lan lan;

    @BeforeEach
    void up() throws Exception {
        lan = new Lan();
        for (Namespace host : List.of(A, B)) {
            Sysctls.write(host, "all", Map.of("ipv4/rp_filter", "1"), Lan.call());
        }
    }

    @AfterEach
    void down() throws Exception {
        if (lan != null) {
            lan.close();
        }
    }

    private <R extends Resource> void apply(String appliance, R resource) throws HostException {
        lan.adapter(appliance, resource).apply(resource, Lan.call());
    }

    private <R extends Resource> void revert(String appliance, R resource) throws HostException {
        lan.adapter(appliance, resource).revert(resource, Facts.NOTHING, Lan.call());
    }

    private void open(String appliance, FailoverInterface definition, String... connections) throws HostException {
        String group = Lan.name(appliance);
        apply(appliance, new GroupHost(group));
        apply(appliance, new ClosedInterface(group, definition, appliance));
        apply(appliance, new OpenInterface(group, definition, appliance, List.of(connections)));
    }

    private void act(Namespace where, String... lines) throws HostException {
        lan.ip.act(where, List.of(lines), Lan.call());
    }

    private void keep() throws HostException {
        lan.adapter("a", OPEN).keep(OPEN, Lan.call());
    }

    private static ServerSocketChannel listen(String group) throws HostException {
        return Namespace.of(group).call(() -> ServerSocketChannel.open().bind(new InetSocketAddress(PORT)), Lan.call());
    }

    private static Socket connect(Namespace from, String address, int millis) throws HostException {
        return from.call(
                () -> {
                    Socket socket = new Socket();
                    socket.connect(new InetSocketAddress(Lan.address(address), PORT), millis);
                    socket.setSoTimeout(10_000);
                    return socket;
                },
                Lan.call());
    }

    /** The client's address as a server of the group sees it. */
    private static InetAddress seenBy(String group, Namespace from, String address) throws Exception {
        try (ServerSocketChannel server = listen(group);
                Socket client = connect(from, address, 10_000);
                Socket accepted = server.socket().accept()) {
            assertThat(accepted.getPort()).isEqualTo(client.getLocalPort());
            return accepted.getInetAddress();
        }
    }

    private static void assertReachable() throws Exception {
        assertThat(seenBy(Lan.A, A, Lan.V4)).isEqualTo(Lan.address("10.77.0.11"));
        assertThat(seenBy(Lan.A, A, Lan.V6)).isEqualTo(Lan.address("fd77::11"));
    }

    private static void assertUnreachable() {
        for (String address : List.of(Lan.V4, Lan.V6)) {
            assertThatThrownBy(() -> connect(A, address, 200).close()).hasMessageContaining("timed out");
        }
    }

    @Test
    void theHostConnectsFromItsUsualAddressSendsNothingToTheSwitchAndIsRestoredByTheRevert() throws Exception {
        Sysctls.write(A, "all", Map.of("ipv6/forwarding", "1"), Lan.call());
        String before = lan.dump("a");
        Lan.Capture wire = lan.capture("a", 0);
        open("a", Lan.usual());
        String mac = lan.ip.link(A, LINK, Lan.call()).orElseThrow().mac();

        assertReachable();
        assertThat(seenBy(Lan.A, Lan.CLIENT, Lan.V4)).isEqualTo(Lan.address("10.77.0.13"));
        assertThat(lan.network("a").nics(Lan.call()))
                .extracting(NicView::device)
                .containsExactlyInAnyOrder("eth0", "eth1");

        revert("a", OPEN);
        assertThat(lan.ip.link(A, LINK, Lan.call())).isEmpty();
        revert("a", new GroupHost(Lan.A));
        assertThat(lan.dump("a")).isEqualTo(before);
        assertThat(wire.betraying(Lan.MAC)).isNotEmpty();
        assertThat(wire.betraying(mac)).isEmpty();
    }

    @Test
    void reopeningRestoresTheSameLink() throws Exception {
        open("a", Lan.usual());
        String mac = lan.ip.link(A, LINK, Lan.call()).orElseThrow().mac();
        revert("a", OPEN);
        apply("a", OPEN);

        assertThat(lan.ip.link(A, LINK, Lan.call()).orElseThrow().mac()).isEqualTo(mac);
        assertReachable();
    }

    @Test
    void theNicCanBeABridge() throws Exception {
        act(
                A,
                "addr flush dev eth0",
                "link add vmbr0 type bridge forward_delay 0",
                "link set eth0 master vmbr0",
                "addr add 10.77.0.11/24 dev vmbr0",
                "addr add fd77::11/64 dev vmbr0 nodad",
                "link set vmbr0 up");
        Nic bridge = new Nic("vmbr0", Nic.Use.SHARED);
        open("a", Lan.definition("fo0", bridge, Lan.given(Lan.MAC), List.of(), Lan.V4 + "/24", Lan.V6 + "/64"));

        assertReachable();
        assertThat(seenBy(Lan.A, Lan.CLIENT, Lan.V4)).isEqualTo(Lan.address("10.77.0.13"));
    }

    @Test
    void aSpareNicIsReachedThroughTheSwitch() throws Exception {
        open("a", Lan.onSpare());

        assertReachable();
        assertThat(lan.ip.link(A, LINK, Lan.call())).isEmpty();
    }

    @Test
    void aHostThatUsesARouterKeepsItsRoute() throws Exception {
        act(A, "route add " + Lan.V4 + " via 10.77.0.1", "route add " + Lan.V6 + " via fd77::1");
        open("a", Lan.usual());

        assertThat(lan.ip.link(A, LINK, Lan.call())).isEmpty();
        assertThat(lan.network("a").hostLinkFaults(GROUP, "a")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {Lan.V4, Lan.V6})
    void aStandbysConnectionIsResetAndFindsTheNewServerInBothDirections(String address) throws Exception {
        open("a", Lan.usual());
        try (ServerSocketChannel server = listen(Lan.A);
                Socket client = connect(B, address, 10_000);
                Socket accepted = server.socket().accept()) {
            assertThat(accepted.isConnected()).isTrue();
            String[] connections = lan.network("a").connections(Lan.A).toArray(String[]::new);
            revert("a", OPEN);
            open("b", Lan.usual(), connections);
            assertThatThrownBy(() -> client.getInputStream().read()).hasMessageContaining("reset");
        }
        revert("a", new ClosedInterface(Lan.A, Lan.usual(), "a"));
        revert("a", new GroupHost(Lan.A));
        try (ServerSocketChannel server = listen(Lan.B);
                Socket client = connect(B, address, 10_000);
                Socket accepted = server.socket().accept()) {
            assertThat(accepted.isConnected()).isTrue();
            String[] connections = lan.network("b").connections(Lan.B).toArray(String[]::new);
            revert("b", new OpenInterface(Lan.B, Lan.usual(), "b", List.of()));
            open("a", Lan.usual(), connections);
            assertThatThrownBy(() -> client.getInputStream().read()).hasMessageContaining("reset");
        }
        assertThat(seenBy(Lan.A, B, address))
                .isEqualTo(Lan.address(address.equals(Lan.V4) ? "10.77.0.12" : "fd77::12"));
    }

    @Test
    void anExpiredLeaseAndAClosedInterfaceStopTheHostToo() throws Exception {
        open("a", Lan.usual());
        apply("a", new IsolationLease(Lan.A, "fo0"));
        assertUnreachable();
        lan.network("a").passUntil(GROUP, System.nanoTime() + TimeUnit.MINUTES.toNanos(1), Lan.call());
        assertReachable();

        act(Namespace.of(Lan.A), "link set fo0 down");
        assertUnreachable();
    }

    @Test
    void probesDoNotTakeTheLocalGroupForAnotherAppliance() throws Exception {
        open("a", Lan.usual());
        LifeProbe probe = lan.network("a").probe();
        List<InetAddress> addresses = List.of(Lan.address(Lan.V4), Lan.address(Lan.V6));
        probe.listen(probe.probe(addresses, Optional.of("eth0"), Lan.call()).get(0), () -> false);
        FreeAddress free = new FreeAddress(Lan.A, Lan.usual(), "a");
        assertThat(lan.adapter("a", free).inspect(free, Lan.call()).values().values())
                .containsOnly("free");
        assertReachable();

        assertThat(probe.probe(addresses, Optional.of("eth0"), Lan.call()))
                .allMatch(found ->
                        found.carrier() && !found.answered() && found.sent().isEmpty());

        open("b", Lan.usual());
        assertThat(probe.probe(addresses, Optional.of("eth0"), Lan.call())).allMatch(LifeProbe.Finding::answered);
        Awaitility.await()
                .until(() -> probe.probe(addresses, Optional.of("eth0"), Lan.call())
                        .get(0)
                        .sent()
                        .isPresent());
    }

    @Test
    void anInterfaceThatAnOlderAgentOpenedGetsTheLinkWithoutAnInterruption() throws Exception {
        open("a", Lan.usual());
        act(A, "link del " + LINK);
        act(Namespace.of(Lan.A), "neigh flush dev fo0 nud permanent");
        assertUnreachable();
        Adapter<OpenInterface> adapter = lan.adapter("a", OPEN);
        assertThat(adapter.holds(OPEN, adapter.inspect(OPEN, Lan.call()))).isTrue();

        keep();
        assertReachable();

        List<List<String>> commands = new ArrayList<>();
        Exec recording = new Exec(argv -> {
            commands.add(argv);
            return argv;
        });
        new HostLink(new Ip(recording), A).connect(OPEN, Lan.call());
        assertThat(commands).as("only queries").hasSize(2).allMatch(argv -> argv.contains("-j"));
    }

    @Test
    void theLinkFollowsTheHostsAddress() throws Exception {
        open("a", Lan.usual());
        act(A, "addr flush dev eth0", "addr add 10.77.0.21/24 dev eth0", "addr add fd77::21/64 dev eth0 nodad");

        keep();

        assertThat(seenBy(Lan.A, A, Lan.V4)).isEqualTo(Lan.address("10.77.0.21"));
        assertThat(seenBy(Lan.A, A, Lan.V6)).isEqualTo(Lan.address("fd77::21"));
    }

    @Test
    void aFailureIsReportedAndDoesNotKeepOtherClientsOut() throws Exception {
        Exec failing = new Exec(argv -> argv.contains("-force") ? List.of("false") : argv);
        apply("a", new GroupHost(Lan.A));
        apply("a", new ClosedInterface(Lan.A, Lan.usual(), "a"));
        try (Network network = new Network(failing, A)) {
            for (Adapter<? extends Resource> adapter : network.adapters()) {
                if (adapter instanceof OpenInterfaceAdapter open) {
                    open.apply(OPEN, Lan.call());
                }
            }
            assertThat(seenBy(Lan.A, Lan.CLIENT, Lan.V4)).isEqualTo(Lan.address("10.77.0.13"));
            assertThat(network.hostLinkFaults(GROUP, "a"))
                    .singleElement()
                    .satisfies(reason -> assertThat(reason.text()).contains("a itself cannot reach fo0"));
        }
    }
}
