package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;
import sfo.ops.server.GroupServers;
import sfo.ops.server.RunFiles;
import sfo.ops.share.GroupHostLab;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.HostTest;

/** NFS-Ganesha with its status monitor. GaneshaLocksIT adds kernel clients. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("group hosts")
@HostTest
class NfsLocksOnHostTest {
    private static final String CLIENT = "10.98.7.1";
    private static final int STATUS = 100024;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path dir;

    @SuppressWarnings("NullAway.Init")
    private GroupHostLab lab;

    @BeforeEach
    void lab() throws Exception {
        GroupHostLab.assumeHost("ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send", "rpc.statd", "nfs-cat");
        lab = new GroupHostLab("nlm");
        Files.createDirectories(dir.resolve("vol/one"));
    }

    @AfterEach
    void away() throws Exception {
        if (lab != null) {
            lab.close();
        }
    }

    private NfsServer server(String locks) {
        Share export = new Share(
                "one", Share.Protocol.NFS, "tank", "one", false, false, List.of(), 1, Map.of(NfsLocks.OPTION, locks));
        return new NfsServer(
                lab.group,
                List.of(export),
                GroupHostLab.mounts(dir.resolve("vol")),
                dir.resolve("vol/.sfo").toString());
    }

    private GroupServers servers(String appliance) {
        return new GroupServers(lab.exec, dir.resolve(appliance));
    }

    private NfsServerAdapter adapter(String appliance) {
        return new NfsServerAdapter(lab.exec, servers(appliance));
    }

    private static Call call() {
        return GroupHostLab.call(30);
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
        int status = Namespace.of(lab.group)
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
        assertThat(lab.processes()).isEmpty();
        assertThat(dir.resolve("vol/.sfo/statd/current/sm/" + CLIENT)).exists();

        Namespace client = Namespace.named(lab.atClient().get(1).replace("--net=/run/netns/", ""));
        try (DatagramSocket portmapper = client.call(() -> new DatagramSocket(111), call())) {
            portmapper.setSoTimeout(20_000);
            assertThat(startsInGrace("b", server)).isTrue();
            lab.open();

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
            assertThat(notification.getAddress().getHostAddress()).isEqualTo(GroupHostLab.ADDRESS);
            assertThat(message.getInt(12)).isEqualTo(STATUS);
            assertThat(new String(Rpc.opaque(message.position(40)), StandardCharsets.UTF_8))
                    .isEqualTo(GroupHostLab.ADDRESS);
            assertThat(message.getInt())
                    .as("the state number of the second start")
                    .isEqualTo(5);
        }
        assertThat(dir.resolve("b/servers/" + lab.group + "/nfs/output.log"))
                .content()
                .isEmpty();
        adapter("b").revert(server, Facts.NOTHING, call());
        assertThat(lab.processes()).isEmpty();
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
        lab.open();
        String url = "nfs://" + GroupHostLab.ADDRESS + "/one/hello?version=4";
        assertThat(lab.client("nfs-cat", url).out()).isEqualTo("hello");

        assertThat(startsInGrace("a", server)).isTrue();
    }

    @Test
    void anExportIsAddedWithoutARestart() throws Exception {
        NfsServer server = server("true");
        adapter("a").apply(server, call());
        Map<String, Long> programs = servers("a").programs(servers("a").server(lab.group, "nfs"));
        Files.createDirectories(dir.resolve("vol/two"));
        List<Share> shares = List.of(server.shares().get(0), GroupHostLab.share("two", Share.Protocol.NFS, 2, "two"));

        adapter("a").apply(new NfsServer(lab.group, shares, server.mounts(), server.state()), call());

        assertThat(adapter("a").inspect(server, call()).get("exports")).contains("two");
        assertThat(servers("a").programs(servers("a").server(lab.group, "nfs"))).isEqualTo(programs);
    }

    private boolean startsInGrace(String appliance, NfsServer server) throws HostException {
        adapter("a").revert(server, Facts.NOTHING, call());
        adapter("b").revert(server, Facts.NOTHING, call());
        adapter(appliance).apply(server, call());
        Path log = servers(appliance).server(lab.group, "nfs").file("ganesha.log");
        return RunFiles.read(log).contains("Now IN GRACE");
    }

    @Test
    void aLostMonitorIsRestartedAndTurningLocksOffCanBeRolledBack() throws Exception {
        NfsServerAdapter adapter = adapter("a");
        NfsServer server = server("true");
        GroupServers.Server running = servers("a").server(lab.group, "nfs");
        adapter.apply(server, call());
        Facts withLocks = adapter.inspect(server, call());

        StatusMonitor.kill(servers("a"), running);
        Awaitility.await().until(() -> !adapter.holds(server, adapter.inspect(server, call())));
        adapter.apply(server, call());
        assertThat(adapter.holds(server, adapter.inspect(server, call()))).isTrue();

        adapter.apply(server("false"), call());
        assertThat(servers("a").programs(running)).doesNotContainKey(StatusMonitor.PROGRAM);
        adapter.revert(server("false"), withLocks, call());
        assertThat(adapter.inspect(server, call())).isEqualTo(withLocks);
    }
}
