package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.V6;
import static sfo.ops.network.TestNetwork.usual;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.FreeAddress;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.IsolationLease;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.testing.HostTest;
import sfo.testing.Make;

/** Tests that an appliance can connect to its own failover addresses. */
@HostTest
class HostLinkTest extends Sandbox {
    private static final int PORT = 4450;

    private final TestNetwork lan = new TestNetwork(this);
    private final String linkName = HostLink.name(lan.groupA, "fo0");
    private final OpenInterface openStep = new OpenInterface(lan.groupA, usual(), "a", List.of());
    private final GroupDefinition leasedGroup = Make.groupDefinition(
            lan.groupA, 1, "a", List.of("a", "b"), List.of(usual()), List.of(), List.of(), Optional.of(new Lease(60)));

    @BeforeEach
    void up() throws Exception {
        for (Namespace host : List.of(lan.a, lan.b)) {
            Sysctls.write(host, "all", Map.of("ipv4/rp_filter", "1"), call());
        }
    }

    private void keep() throws HostException {
        lan.adapter("a", openStep).keep(openStep, call());
    }

    /**
     * Listens on a new port each time, because a process that another test is starting can briefly keep a closed socket
     * open.
     */
    private static ServerSocketChannel listen(String group) throws HostException {
        return Namespace.of(group).call(() -> ServerSocketChannel.open().bind(new InetSocketAddress(0)), call());
    }

    private static Socket connect(Namespace from, String address, int port, int millis) throws HostException {
        return from.call(
                () -> {
                    Socket socket = new Socket();
                    socket.connect(new InetSocketAddress(TestNetwork.address(address), port), millis);
                    socket.setSoTimeout(10_000);
                    return socket;
                },
                call());
    }

    /** The client's address as a server of the group sees it. */
    private static InetAddress seenBy(String group, Namespace from, String address) throws Exception {
        try (ServerSocketChannel server = listen(group);
                Socket client = connect(from, address, server.socket().getLocalPort(), 10_000);
                Socket accepted = server.socket().accept()) {
            assertThat(accepted.getPort()).isEqualTo(client.getLocalPort());
            return accepted.getInetAddress();
        }
    }

    private void assertReachable() throws Exception {
        assertThat(seenBy(lan.groupA, lan.a, V4)).isEqualTo(TestNetwork.address("10.77.0.11"));
        assertThat(seenBy(lan.groupA, lan.a, V6)).isEqualTo(TestNetwork.address("fd77::11"));
    }

    private void assertUnreachable() {
        for (String address : List.of(V4, V6)) {
            assertThatThrownBy(() -> connect(lan.a, address, PORT, 200).close()).hasMessageContaining("timed out");
        }
    }

    @Test
    void theHostConnectsFromItsUsualAddressSendsNothingToTheSwitchAndIsRestoredByTheRevert() throws Exception {
        Sysctls.write(lan.a, "all", Map.of("ipv6/forwarding", "1"), call());
        String before = lan.dump("a");
        TestNetwork.Capture wire = lan.capture("a", 0);
        lan.open("a", usual());
        String mac = lan.linkOfA(linkName).orElseThrow().mac();

        assertReachable();
        assertThat(seenBy(lan.groupA, lan.client, V4)).isEqualTo(TestNetwork.address("10.77.0.13"));
        assertThat(lan.network("a").nics(call())).extracting(NicView::device).containsExactlyInAnyOrder("eth0", "eth1");

        lan.revert("a", openStep);
        assertThat(lan.linkOfA(linkName)).isEmpty();
        lan.revert("a", new GroupHost(lan.groupA));
        assertThat(lan.dump("a")).isEqualTo(before);
        assertThat(wire.framesFrom(TestNetwork.MAC)).isNotEmpty();
        assertThat(wire.framesFrom(mac)).isEmpty();
    }

    @Test
    void reopeningRestoresTheSameLink() throws Exception {
        lan.open("a", usual());
        String mac = lan.linkOfA(linkName).orElseThrow().mac();
        lan.revert("a", openStep);
        lan.apply("a", openStep);

        assertThat(lan.linkOfA(linkName).orElseThrow().mac()).isEqualTo(mac);
        assertReachable();
    }

    @Test
    void theNicCanBeABridge() throws Exception {
        ip(
                lan.a,
                "addr flush dev eth0",
                "link add vmbr0 type bridge forward_delay 0",
                "link set eth0 master vmbr0",
                "addr add 10.77.0.11/24 dev vmbr0",
                "addr add fd77::11/64 dev vmbr0 nodad",
                "link set vmbr0 up");
        Nic bridge = new Nic("vmbr0", Nic.Use.SHARED);
        lan.open(
                "a",
                TestNetwork.definition(
                        "fo0", bridge, TestNetwork.given(TestNetwork.MAC), List.of(), V4 + "/24", V6 + "/64"));

        assertReachable();
        assertThat(seenBy(lan.groupA, lan.client, V4)).isEqualTo(TestNetwork.address("10.77.0.13"));
    }

    @Test
    void aSpareNicIsReachedThroughTheSwitch() throws Exception {
        lan.open("a", TestNetwork.onSpare());

        assertReachable();
        assertThat(lan.linkOfA(linkName)).isEmpty();
    }

    @Test
    void aHostThatUsesARouterKeepsItsRoute() throws Exception {
        ip(lan.a, "route add " + V4 + " via 10.77.0.1", "route add " + V6 + " via fd77::1");
        lan.open("a", usual());

        assertThat(lan.linkOfA(linkName)).isEmpty();
        assertThat(lan.network("a").hostLinkFaults(leasedGroup, "a")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {V4, V6})
    void aStandbysConnectionIsResetAndFindsTheNewServerInBothDirections(String address) throws Exception {
        lan.open("a", usual());
        try (ServerSocketChannel server = listen(lan.groupA);
                Socket client = connect(lan.b, address, server.socket().getLocalPort(), 10_000);
                Socket accepted = server.socket().accept()) {
            assertThat(accepted.isConnected()).isTrue();
            String[] connections = lan.network("a").connections(lan.groupA).toArray(String[]::new);
            lan.revert("a", openStep);
            lan.open("b", usual(), connections);
            assertThatThrownBy(() -> client.getInputStream().read()).hasMessageContaining("reset");
        }
        lan.revert("a", new ClosedInterface(lan.groupA, usual(), "a"));
        lan.revert("a", new GroupHost(lan.groupA));
        try (ServerSocketChannel server = listen(lan.groupB);
                Socket client = connect(lan.b, address, server.socket().getLocalPort(), 10_000);
                Socket accepted = server.socket().accept()) {
            assertThat(accepted.isConnected()).isTrue();
            String[] connections = lan.network("b").connections(lan.groupB).toArray(String[]::new);
            lan.revert("b", new OpenInterface(lan.groupB, usual(), "b", List.of()));
            lan.open("a", usual(), connections);
            assertThatThrownBy(() -> client.getInputStream().read()).hasMessageContaining("reset");
        }
        assertThat(seenBy(lan.groupA, lan.b, address))
                .isEqualTo(TestNetwork.address(address.equals(V4) ? "10.77.0.12" : "fd77::12"));
    }

    @Test
    void anExpiredLeaseAndAClosedInterfaceStopTheHostToo() throws Exception {
        lan.open("a", usual());
        lan.apply("a", new IsolationLease(lan.groupA, "fo0"));
        assertUnreachable();
        lan.network("a").passUntil(leasedGroup, System.nanoTime() + TimeUnit.MINUTES.toNanos(1), call());
        assertReachable();

        ip(Namespace.of(lan.groupA), "link set fo0 down");
        assertUnreachable();
    }

    @Test
    void probesDoNotTakeTheLocalGroupForAnotherAppliance() throws Exception {
        lan.open("a", usual());
        LifeProbe probe = lan.network("a").probe();
        List<InetAddress> addresses = List.of(TestNetwork.address(V4), TestNetwork.address(V6));
        probe.listen(probe.probe(addresses, Optional.of("eth0"), call()).get(0), () -> false);
        FreeAddress free = new FreeAddress(lan.groupA, usual(), "a");
        assertThat(lan.adapter("a", free).inspect(free, call()).values().values())
                .containsOnly("free");
        assertReachable();

        assertThat(probe.probe(addresses, Optional.of("eth0"), call()))
                .allMatch(found ->
                        found.carrier() && !found.answered() && found.sent().isEmpty());

        lan.open("b", usual());
        assertThat(probe.probe(addresses, Optional.of("eth0"), call())).allMatch(LifeProbe.Finding::answered);
        until(() -> probe.probe(addresses, Optional.of("eth0"), call())
                .get(0)
                .sent()
                .isPresent());
    }

    @Test
    void anInterfaceThatAnOlderAgentOpenedGetsTheLinkWithoutAnInterruption() throws Exception {
        lan.open("a", usual());
        ip(lan.a, "link del " + linkName);
        ip(Namespace.of(lan.groupA), "neigh flush dev fo0 nud permanent");
        assertUnreachable();
        Adapter<OpenInterface> adapter = lan.adapter("a", openStep);
        assertThat(holds(adapter, openStep)).isTrue();

        keep();
        assertReachable();

        List<List<String>> commands = new ArrayList<>();
        Exec recording = new Exec(argv -> {
            commands.add(argv);
            return argv;
        });
        new HostLink(new Ip(recording), lan.a).connect(openStep, call());
        assertThat(commands).as("only queries").hasSize(2).allMatch(argv -> argv.contains("-j"));
    }

    @Test
    void theLinkFollowsTheHostsAddress() throws Exception {
        lan.open("a", usual());
        ip(lan.a, "addr flush dev eth0", "addr add 10.77.0.21/24 dev eth0", "addr add fd77::21/64 dev eth0 nodad");

        keep();

        assertThat(seenBy(lan.groupA, lan.a, V4)).isEqualTo(TestNetwork.address("10.77.0.21"));
        assertThat(seenBy(lan.groupA, lan.a, V6)).isEqualTo(TestNetwork.address("fd77::21"));
    }

    @Test
    void aFailureIsReportedAndDoesNotKeepOtherClientsOut() throws Exception {
        Exec failing = new Exec(argv -> argv.contains("-force") ? List.of("false") : argv);
        lan.apply("a", new GroupHost(lan.groupA));
        lan.apply("a", new ClosedInterface(lan.groupA, usual(), "a"));
        lan.restartAgent("a", failing);
        lan.apply("a", openStep);

        assertThat(seenBy(lan.groupA, lan.client, V4)).isEqualTo(TestNetwork.address("10.77.0.13"));
        assertThat(lan.network("a").hostLinkFaults(leasedGroup, "a"))
                .singleElement()
                .satisfies(reason -> assertThat(reason.text()).contains("a itself cannot reach fo0"));
    }
}
