package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.EXEC;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.in;
import static sfo.ops.Sandbox.ip;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.V6;

import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.protocol.json.Json;

/**
 * An appliance whose eth0 is a port of the bridge vmbr0. The port tap0 leads to a guest that is a client, and tap1 to a
 * bystander.
 */
record BridgedHost(Namespace host, Namespace guest, String group) {
    private static final int BYTES = 32 << 10;

    static BridgedHost of(TestNetwork lan, String appliance) {
        boolean first = appliance.equals("a");
        Namespace host = first ? lan.a : lan.b;
        String group = first ? lan.groupA : lan.groupB;
        Namespace guest = Sandbox.addNamespace(group + "vm");
        int number = first ? 21 : 22;
        ip(
                host,
                "addr flush dev eth0",
                "link add vmbr0 up type bridge forward_delay 0 mcast_snooping 0",
                "link set eth0 master vmbr0",
                "link add tap0 up master vmbr0 type veth peer name eth0 netns " + guest,
                "link add tap1 up master vmbr0 type veth peer name bystander",
                "link set bystander arp off up");
        ip(
                guest,
                "addr add 10.77.0." + number + "/24 dev eth0",
                "addr add fd77::" + number + "/64 dev eth0 nodad",
                "link set eth0 up");
        return new BridgedHost(host, guest, group);
    }

    /** Runs {@code bridge} on the appliance. */
    void bridge(String arguments) {
        Sandbox.run(in(host), "bridge", List.of(arguments.split(" ")));
    }

    /** Whether the bystander receives what a client writes to this appliance's group, by IPv4 or IPv6. */
    boolean floods(Namespace client) throws Exception {
        long before = received();
        for (String address : List.of(V4, V6)) {
            try (ServerSocketChannel server = Namespace.of(group)
                            .call(() -> ServerSocketChannel.open().bind(new InetSocketAddress(0)), call());
                    Socket writer = connect(client, address, server.socket().getLocalPort());
                    Socket reader = server.socket().accept()) {
                writer.getOutputStream().write(new byte[BYTES]);
                reader.setSoTimeout(10_000);
                assertThat(reader.getInputStream().readNBytes(BYTES)).hasSize(BYTES);
            }
        }
        return received() - before >= BYTES;
    }

    private static Socket connect(Namespace from, String address, int port) throws HostException {
        return from.call(
                () -> {
                    Socket socket = new Socket();
                    socket.connect(new InetSocketAddress(TestNetwork.address(address), port), 10_000);
                    return socket;
                },
                call());
    }

    private long received() throws Exception {
        return Json.MAPPER
                .readTree(EXEC.need(call(), Ip.argv(host, "-j", "-s", "link", "show", "bystander"), ""))
                .at("/0/stats64/rx/bytes")
                .longValue();
    }
}
