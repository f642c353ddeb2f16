package sfo.agent.membership;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.ops.exec.DaemonThreads;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * Finds a firewall between this appliance and a peer. A firewall that was turned on lets the existing connections continue,
 * so only a new one shows it.
 */
public record PeerPorts(Settings settings, Settings.Peer peer, LifeProbe probe) {
    /** Long enough for TCP to repeat a lost request once. */
    private static final int LIMIT_MILLIS = 1_300;

    private static final Executor THREADS = DaemonThreads.pool("peer-ports");

    /**
     * Blocks for up to two seconds.
     *
     * @param primaries the volumes that the peer serves. A replica's port is not tried, because that could disturb its server
     */
    public List<Reason> findings(List<Volume> primaries, Call call) throws HostException {
        Stream<InetSocketAddress> agent = Stream.of(
                address(peer.host(), peer.port()),
                address(peer.host(), peer.helloPort()),
                address(peer.mirrorAddress(), peer.helloPort()));
        Stream<InetSocketAddress> mirrors = primaries.stream()
                .filter(volume -> (volume.hasManagedMirror() || volume.bySnapshots()) && !volume.hasTunnel())
                .map(volume -> address(peer.mirrorAddress(), volume.port()));
        List<InetSocketAddress> dropped = Stream.concat(agent, mirrors)
                .distinct()
                .map(to -> CompletableFuture.supplyAsync(() -> Optional.of(to).filter(PeerPorts::isDropped), THREADS))
                .toList()
                .stream()
                .flatMap(found -> found.join().stream())
                .toList();
        if (dropped.isEmpty()) {
            return List.of();
        }
        List<InetAddress> answering = probe
                .probe(
                        dropped.stream()
                                .map(InetSocketAddress::getAddress)
                                .distinct()
                                .toList(),
                        Optional.empty(),
                        call)
                .stream()
                .filter(LifeProbe.Finding::echoed)
                .map(LifeProbe.Finding::address)
                .toList();
        return dropped.stream()
                .filter(to -> answering.contains(to.getAddress()))
                .findFirst()
                .map(this::blocked)
                .stream()
                .toList();
    }

    private static InetSocketAddress address(String host, int port) {
        return new InetSocketAddress(Cidr.literal("peer", host), port);
    }

    /** A port on which nothing listens is refused. firewalld answers that the host is unreachable. */
    private static boolean isDropped(InetSocketAddress to) {
        try (Socket socket = new Socket()) {
            socket.connect(to, LIMIT_MILLIS);
            return false;
        } catch (IOException e) {
            return e instanceof SocketTimeoutException || e instanceof NoRouteToHostException;
        }
    }

    private Reason blocked(InetSocketAddress to) {
        List<String> own = Stream.of(settings.endpoint().host(), settings.mirrorAddress())
                .distinct()
                .toList();
        return ReasonCode.PORT_BLOCKED.warns(
                peer.appliance() + " answers pings, but " + settings.appliance() + " cannot connect to its TCP port "
                        + to.getPort() + " at " + to.getAddress().getHostAddress()
                        + ". A firewall probably drops new connections, so the members lose each other after a restart or a move",
                "admit " + settings.appliance() + " on " + peer.appliance() + ". With ufw, run: "
                        + String.join(
                                "; ",
                                own.stream().map("ufw allow from "::concat).toList())
                        + ". With firewalld, run: firewall-cmd --permanent --zone=trusted "
                        + String.join(
                                " ", own.stream().map("--add-source="::concat).toList())
                        + "; firewall-cmd --reload");
    }
}
