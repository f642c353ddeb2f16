package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.nfs;

import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;
import sfo.ops.server.GroupServers;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.HostTest;

/** NFS-Ganesha with its status monitor. GaneshaLocksIT adds kernel clients. */
@HostTest
class NfsLocksOnHostTest extends Sandbox {
    private static final String CLIENT = "10.98.7.1";
    private static final int STATUS = 100024;

    private final ServerHost host =
            new ServerHost(this, "ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send", "rpc.statd", "nfs-cat");

    @BeforeEach
    void prepare() throws Exception {
        Files.createDirectories(dir.resolve("vol/one"));
    }

    private NfsServer server(String locks) {
        return host.nfsServer(Samples.export("one", 1, "one", Map.of(NfsLocks.OPTION, locks)));
    }

    private NfsServerAdapter adapter(String appliance) {
        return new NfsServerAdapter(EXEC, host.servers(appliance));
    }

    /** SM_MON, as the lock manager sends it for a client's first lock. */
    private void monitorClient() throws HostException {
        Rpc.Xdr request = new Rpc.Xdr()
                .text(CLIENT)
                .text("localhost")
                .number(100021)
                .number(4)
                .number(16);
        request.number(0).number(0).number(0).number(0);
        int status = Namespace.of(host.group)
                .call(
                        () -> {
                            try (Rpc rpc = new Rpc(InetAddress.getLoopbackAddress(), 32765, 10_000)) {
                                return rpc.call(STATUS, 1, 2, request).getInt();
                            }
                        },
                        call());
        assertThat(status).isZero();
    }

    @Test
    void theNextServerNotifiesARecordedClientFromTheFailoverAddressOnceItIsOpen() throws Exception {
        NfsServer server = server("true");
        adapter("a").apply(server, call());
        monitorClient();
        adapter("a").revert(server, Facts.NOTHING, call());
        assertThat(host.processes()).isEmpty();
        assertThat(dir.resolve("vol/.sfo/statd/current/sm/" + CLIENT)).exists();

        try (DatagramSocket portmapper = host.client.call(() -> new DatagramSocket(111), call())) {
            portmapper.setSoTimeout(20_000);
            adapter("b").apply(server, call());
            host.open();

            DatagramPacket lookup = new DatagramPacket(new byte[512], 512);
            portmapper.receive(lookup);
            byte[] reply = ByteBuffer.allocate(28)
                    .put(lookup.getData(), 0, 4)
                    .putInt(1)
                    .putInt(24, 111)
                    .array();
            portmapper.send(new DatagramPacket(reply, reply.length, lookup.getSocketAddress()));
            DatagramPacket notification = new DatagramPacket(new byte[512], 512);
            portmapper.receive(notification);

            ByteBuffer message = ByteBuffer.wrap(notification.getData());
            assertThat(notification.getAddress().getHostAddress()).isEqualTo(ServerHost.ADDRESS);
            assertThat(message.getInt(12)).isEqualTo(STATUS);
            assertThat(new String(Rpc.opaque(message.position(40)), StandardCharsets.UTF_8))
                    .isEqualTo(ServerHost.ADDRESS);
            assertThat(message.getInt())
                    .as("the state number of the second start")
                    .isEqualTo(5);
        }
        assertThat(dir.resolve("b/servers/" + host.group + "/nfs/output.log"))
                .content()
                .isEmpty();
        adapter("b").revert(server, Facts.NOTHING, call());
        assertThat(host.processes()).isEmpty();
        assertThat(dir.resolve("vol/.sfo/statd/previous/" + CLIENT))
                .as("the client has not reclaimed yet")
                .exists();
    }

    @Test
    void thereIsAGracePeriodOnlyIfSomeClientCanReclaim() throws Exception {
        NfsServer server = server("true");
        Files.writeString(dir.resolve("vol/one/hello"), "hello");
        assertThat(startsInGrace("a", server)).isFalse();
        assertThat(startsInGrace("b", server)).isFalse();
        host.open();
        String url = "nfs://" + ServerHost.ADDRESS + "/one/hello?version=4";
        assertThat(host.client("nfs-cat", url).out()).isEqualTo("hello");

        assertThat(startsInGrace("a", server)).isTrue();
    }

    @Test
    void anExportIsAddedWithoutARestart() throws Exception {
        NfsServer server = server("true");
        adapter("a").apply(server, call());
        Map<String, Long> programs =
                host.servers("a").programs(host.servers("a").server(host.group, "nfs"));
        Files.createDirectories(dir.resolve("vol/two"));
        List<Share> shares = List.of(server.shares().get(0), nfs("two", 2, "two"));

        adapter("a").apply(new NfsServer(host.group, shares, server.mounts(), server.state()), call());

        assertThat(adapter("a").inspect(server, call()).get("exports")).contains("two");
        assertThat(host.servers("a").programs(host.servers("a").server(host.group, "nfs")))
                .isEqualTo(programs);
    }

    private boolean startsInGrace(String appliance, NfsServer server) throws HostException {
        adapter("a").revert(server, Facts.NOTHING, call());
        adapter("b").revert(server, Facts.NOTHING, call());
        adapter(appliance).apply(server, call());
        return !new NfsGrace(host.servers(appliance), host.group).current().isEmpty();
    }

    @Test
    void aLostMonitorIsRestartedAndTurningLocksOffCanBeRolledBack() throws Exception {
        NfsServerAdapter adapter = adapter("a");
        NfsServer server = server("true");
        GroupServers.Server running = host.servers("a").server(host.group, "nfs");
        adapter.apply(server, call());
        Facts withLocks = adapter.inspect(server, call());

        StatusMonitor.kill(host.servers("a"), running);
        until(() -> !holds(adapter, server));
        adapter.apply(server, call());
        assertThat(holds(adapter, server)).isTrue();

        adapter.apply(server("false"), call());
        assertThat(host.servers("a").programs(running)).doesNotContainKey(StatusMonitor.PROGRAM);
        adapter.revert(server("false"), withLocks, call());
        assertThat(adapter.inspect(server, call())).isEqualTo(withLocks);
    }
}
