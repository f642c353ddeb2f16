package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.V6;
import static sfo.ops.network.TestNetwork.usual;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.OnOwnKernel;
import sfo.ops.Sandbox;
import sfo.ops.network.packet.Addresses;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Mac;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.FreeAddress;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.IsolationLease;
import sfo.protocol.plan.Resource.OpenInterface;

/** Tests a failover interface that uses its NIC's own MAC address, on a switch port that drops other MAC addresses. */
@OnOwnKernel
class IpvlanTest extends Sandbox {
    private static final FailoverInterface IPVLAN = TestNetwork.on("eth0,ipvlan");
    private final TestNetwork lan = new TestNetwork(this);

    @ParameterizedTest
    @ValueSource(strings = {V4, V6})
    void takeoverRedirectsAndResetsClients(String text) throws Exception {
        InetAddress address = TestNetwork.address(text);
        lan.filter("b", 0, true);
        lan.takeOver("a", IPVLAN);
        assertThat(lan.probeFromB(Optional.of("eth0"), text).get(0).answered()).isTrue();
        assertThatThrownBy(() -> lan.takeOver("b", IPVLAN))
                .hasMessageContaining(lan.linkOfA("eth0").orElseThrow().mac());
        try (ServerSocket server = Namespace.of(lan.groupA).call(() -> new ServerSocket(4450, 1, address), call());
                Socket client = lan.client.call(() -> new Socket(address, 4450), call());
                Socket accepted = server.accept()) {
            assertThat(accepted.isConnected()).isTrue();
            List<String> connections = lan.network("a").connections(lan.groupA);
            ip(lan.bridge, "link set p0a down");
            lan.takeOver("b", IPVLAN, connections.toArray(String[]::new));
            client.setSoTimeout(3000);
            assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketException.class);
        }
        assertThat(lan.clientReaches(text)).isTrue();
        run(in(lan.b), "ping", "-c1", "-W2", text);
    }

    @Test
    void replacesAMacvlanAndObeysTheLease() throws Exception {
        String before = lan.dump("a");
        OpenInterface open = new OpenInterface(lan.groupA, IPVLAN, "a", List.of());
        ClosedInterface closed = new ClosedInterface(lan.groupA, IPVLAN, "a");
        lan.takeOver("a", usual());
        assertThat(lan.testNics("a", IPVLAN)).isEmpty();
        assertThat(holds(lan.adapter("a", closed), closed)).isFalse();
        lan.revert("a", open);
        lan.takeOver("a", IPVLAN);
        assertThat(holds(lan.adapter("a", closed), closed)).isTrue();
        lan.revert("a", open);
        assertReached(false);
        lan.apply("a", open);
        assertReached(true);
        String linkLocal = Addresses.linkLocal(
                        new Mac(lan.linkOfA("eth0").orElseThrow().mac()).octets())
                .getHostAddress();

        lan.apply("a", new IsolationLease(lan.groupA, "fo0"));
        assertReached(false);
        assertThat(lan.clientReaches(linkLocal + "%eth0"))
                .as("the host keeps its own address")
                .isTrue();
        assertThat(attempt(in(lan.a), "ping", "-c1", "-W1", V4).ok()).isFalse();
        lan.network("a").passUntil(lan.group("a", IPVLAN), call().deadlineNanos(), call());
        assertReached(true);

        lan.revert("a", open);
        lan.revert("a", closed);
        lan.revert("a", new GroupHost(lan.groupA));
        assertThat(lan.dump("a")).isEqualTo(before);
    }

    @Test
    void findsDuplicatesAndFollowsTheNicsMac() throws Exception {
        lan.takeOver("a", IPVLAN);
        FreeAddress free = new FreeAddress(lan.groupA, IPVLAN, "a");
        assertThat(lan.network("a").duplicates(free, call())).isEmpty();
        for (String address : List.of(V4, V6)) {
            ip(lan.b, "addr add " + address + " dev eth0 nodad");
            assertThat(lan.network("a").duplicates(free, call())).containsOnlyKeys(TestNetwork.address(address));
            ip(lan.b, "addr del " + address + " dev eth0");
        }
        ip(lan.a, "link set eth0 address 02:00:00:00:00:77");
        OpenInterface open = new OpenInterface(lan.groupA, IPVLAN, "a", List.of());
        lan.adapter("a", open).keep(open, call());
        until(() -> run(in(lan.client), "ip", "neigh", "show", V4).contains("02:00:00:00:00:77"));

        ip(lan.b, "link add link eth0 name other type macvlan");
        assertThat(lan.testNics("b", IPVLAN)).containsExactly("NIC-UNUSABLE");
    }

    private void assertReached(boolean expected) {
        assertThat(List.of(lan.clientReaches(V4), lan.clientReaches(V6))).containsOnly(expected);
    }
}
