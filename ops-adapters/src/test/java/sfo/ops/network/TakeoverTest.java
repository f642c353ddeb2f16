package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.network.TestNetwork.MAC;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.usual;

import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.channels.ServerSocketChannel;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.network.packet.Frames;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Mac;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.FreeAddress;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.testing.HostTest;

/**
 * Tests where a client's packets go, and what happens to its connections, when another appliance opens the interface.
 */
@HostTest
class TakeoverTest extends Sandbox {
    private final TestNetwork lan = new TestNetwork(this);
    private final FreeAddress freeStep = new FreeAddress(lan.groupB, usual(), "b");

    @ParameterizedTest
    @ValueSource(strings = {V4, TestNetwork.V6})
    void clientsNoticeAtOnceThatTheirConnectionEnded(String address) throws Exception {
        lan.open("a", usual());
        ServerSocketChannel server = listenOnA(address);
        Socket client = lan.client.call(() -> new Socket(TestNetwork.address(address), 4450), call());
        try (server;
                client;
                var accepted = server.accept()) {
            List<String> connections = lan.network("a").connections(lan.groupA);
            assertThat(connections)
                    .containsExactly(new Connections.Connection(
                                    client.getLocalAddress(), client.getLocalPort(), client.getInetAddress(), 4450)
                            .toString());
            assertThat(accepted.isConnected()).isTrue();
            ip(lan.bridge, "link set p0a down");
            client.setSoTimeout(3000);
            lan.open("b", usual(), connections.toArray(String[]::new));
            assertThatThrownBy(() -> client.getInputStream().read())
                    .isInstanceOf(SocketException.class)
                    .hasMessageContaining("reset");
        }
        assertThat(lan.network("b").connections(lan.groupB)).isEmpty();
        assertThat(lan.network("b").connections("no-such-group")).isEmpty();
    }

    /** Expects more announcements than the initial burst contains. */
    @Test
    void theActiveApplianceKeepsAnnouncingItsAddress() throws Exception {
        byte[] announcement = Frames.announcement(new Mac(MAC).octets(), TestNetwork.address(V4))[0];
        TestNetwork.Capture capture = lan.capture("b", 0);
        lan.open("b", usual());
        until(() -> capture.frames.stream()
                        .filter(frame -> Arrays.equals(frame, announcement))
                        .count()
                > 7);
    }

    /** Simulates a frame from a former owner that has woken from a hang. */
    @Test
    void aRestartedAgentCorrectsAStaleSwitchEntry() throws Exception {
        lan.open("b", usual());
        lan.restartAgent("b", EXEC);
        OpenInterface open = new OpenInterface(lan.groupB, usual(), "b", List.of());
        lan.adapter("b", open).keep(open, call());

        bridge("fdb replace " + MAC + " dev p0a master dynamic");
        until(() -> bridge("fdb show br br0").contains(MAC + " dev p0b"));
    }

    private String bridge(String arguments) {
        return run(in(lan.bridge), "bridge", List.of(arguments.split(" ")));
    }

    /** The negative control for the reset test: without a reset, the client keeps waiting. */
    @Test
    void aConnectionThatIsNotNamedIsNotReset() throws Exception {
        lan.open("a", usual());
        ServerSocketChannel server = listenOnA(V4);
        Socket client = lan.client.call(() -> new Socket(TestNetwork.address(V4), 4450), call());
        try (server;
                client;
                var accepted = server.accept()) {
            assertThat(accepted.isConnected()).isTrue();
            ip(lan.bridge, "link set p0a down");
            client.setSoTimeout(1500);
            lan.open("b", usual(), "10.77.0.99:1 10.77.0.100:4450", "nonsense", "10.77.0.13:4451 10.77.0.55:4450");
            assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aClientsPingsReachTheNewActiveAppliance(boolean sameMac) throws Exception {
        FailoverInterface definition = sameMac ? usual() : TestNetwork.withoutMac();
        lan.open("a", definition);
        spawn(in(lan.client), "ping", "-n", "-i", "0.01", "-D", V4);
        GroupHost group = new GroupHost(lan.groupB);
        ClosedInterface closed = new ClosedInterface(lan.groupB, definition, "b");
        OpenInterface open = new OpenInterface(lan.groupB, definition, "b", List.of());
        lan.apply("b", group);
        lan.apply("b", closed);
        // Simulate a hung host: a is disconnected, but its port keeps carrier.
        ip(lan.bridge, "link set p0a nomaster");
        assertThat(lan.adapter("b", freeStep).inspect(freeStep, call()).get(V4)).isEqualTo("free");
        TestNetwork.Capture capture = lan.capture("b", 0);
        lan.apply("b", open);
        Awaitility.await()
                .atMost(5, TimeUnit.SECONDS)
                .until(() -> capture.frames.stream().anyMatch(TakeoverTest::isEchoReplyOfTheGroup));
        lan.revert("b", open);
    }

    private static boolean isEchoReplyOfTheGroup(byte[] frame) {
        byte[] ip = TestNetwork.address(V4).getAddress();
        return frame[12] == 8
                && frame[13] == 0
                && frame[23] == 1
                && frame[34] == 0
                && Arrays.equals(frame, 26, 30, ip, 0, 4);
    }

    private ServerSocketChannel listenOnA(String address) throws HostException {
        InetSocketAddress local = new InetSocketAddress(TestNetwork.address(address), 4450);
        return Namespace.of(lan.groupA).call(() -> ServerSocketChannel.open().bind(local), call());
    }
}
