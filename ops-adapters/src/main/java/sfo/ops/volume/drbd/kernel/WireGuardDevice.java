package sfo.ops.volume.drbd.kernel;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Endpoints;

/**
 * The WireGuard device that carries one TCP port, over the UDP port of the same number. Both ends of the TCP connection
 * use loopback addresses. The kernel never routes these through an ordinary NIC, so nothing can travel in clear text
 * (ADR 0015).
 */
public record WireGuardDevice(Exec exec, int port) {
    private static final Pattern KEY = Pattern.compile("[A-Za-z0-9+/]{43}=");
    /** The headers of IPv6, UDP and WireGuard, in bytes. */
    private static final int OVERHEAD = 80;

    private static final int ETHERNET_MTU = 1500;

    /** The age after which WireGuard rejects a session key. */
    private static final int SESSION_SECONDS = 180;

    /** An end of the tunnel. The member whose name sorts first uses FIRST. */
    public enum End {
        FIRST("127.83."),
        SECOND("127.84.");

        private final String network;

        End(String network) {
            this.network = network;
        }

        public static End of(String member, String peer) {
            return member.compareTo(peer) < 0 ? FIRST : SECOND;
        }

        End other() {
            return this == FIRST ? SECOND : FIRST;
        }

        String address(int port) {
            return network + (port >> 8) + "." + (port & 0xFF);
        }
    }

    /**
     * The remote end of the tunnel.
     *
     * @param address the peer's mirror address
     */
    public record Peer(String publicKey, InetAddress address, End end) {}

    public static List<Lack> lacks() {
        return Tools.lacks(Map.of("wg", "wireguard-tools", "nft", "nftables"), false, "wireguard");
    }

    public String name() {
        return "sfo-wg" + port;
    }

    private Path sysctls() {
        return Path.of("/proc/sys/net/ipv4/conf", name());
    }

    public boolean exists() {
        return Files.exists(sysctls());
    }

    /**
     * Adds this end's address to the loopback interface. drbdadm rejects the host's whole configuration if no interface
     * has a resource's address.
     */
    public void assignAddress(End own, Call call) throws HostException {
        removeAddress(own.other(), call);
        if (!hasAddress(own)) {
            if (exists()) {
                // Remove any route to a former peer that had this address, because it would keep DRBD from binding the
                // address.
                exec.need(call, "ip", "-4", "route", "flush", "table", "local", "dev", name());
            }
            exec.need(call, "ip", "address", "replace", own.address(port) + "/32", "dev", "lo");
        }
    }

    private void removeAddress(End end, Call call) throws HostException {
        if (hasAddress(end)) {
            exec.need(call, "ip", "address", "delete", end.address(port) + "/32", "dev", "lo");
        }
    }

    private boolean hasAddress(End end) throws HostException {
        return mtuAt(Cidr.literal("address", end.address(port))).isPresent();
    }

    /** The MTU of the interface that has this address; empty if no interface has it. */
    private static Optional<Integer> mtuAt(InetAddress address) throws HostException {
        return Io.TERSE.get("cannot list the network interfaces", () -> {
            NetworkInterface owner = NetworkInterface.getByInetAddress(address);
            return owner == null ? Optional.empty() : Optional.of(owner.getMTU());
        });
    }

    /** Creates the device if it is missing, and returns its public key. Only the kernel keeps the private key. */
    public String create(Call call) throws HostException {
        if (!exists()) {
            exec.need(call, "ip", "link", "add", name(), "type", "wireguard");
        }
        String key = show("public-key", call);
        if (KEY.matcher(key).matches()) {
            return key;
        }
        Exec.Output set =
                exec.pipe(call, List.of("wg", "genkey"), List.of("wg", "set", name(), "private-key", "/dev/stdin"));
        if (!set.ok()) {
            throw new HostException("cannot generate a key for " + name() + ": wg exited with " + set.exit());
        }
        return show("public-key", call);
    }

    /**
     * Makes {@code peer} the device's only peer. A current session is kept, because DRBD may be connecting through it.
     * Without a session, the peer is configured afresh, which discards its handshake timestamp.
     *
     * @param local this appliance's mirror address
     */
    public void connect(InetAddress local, Peer peer, Call call) throws HostException {
        if (!KEY.matcher(peer.publicKey()).matches()) {
            throw new HostException("the peer's public key is malformed; expected 32 bytes in Base64");
        }
        // A packet filter that admits only the tunnelled connection, because other services may trust a client that has
        // a loopback address.
        replaceFilter("""
                table ip %1$s {
                  chain input {
                    type filter hook input priority -10
                    iifname "%1$s" ip daddr { %3$s, %4$s } tcp dport %2$s accept
                    iifname "%1$s" ip daddr { %3$s, %4$s } tcp sport %2$s tcp flags & (syn | ack) != syn accept
                    iifname "%1$s" drop
                    ip daddr { %3$s, %4$s } drop
                  }
                }
                """.formatted(name(), port, End.FIRST.address(port), End.SECOND.address(port)), call);
        Io.TERSE.run(
                "cannot set route_localnet on " + name(),
                () -> Files.writeString(sysctls().resolve("route_localnet"), "1"));
        String host = peer.address().getHostAddress();
        String endpoint = Endpoints.of(host, port);
        String inner = peer.end().address(port) + "/32";
        List<String> argv = new ArrayList<>(List.of("wg", "set", name(), "listen-port", String.valueOf(port)));
        for (String former : obsoletePeers(show("latest-handshakes", call), peer.publicKey(), Instant.now())) {
            argv.addAll(List.of("peer", former, "remove"));
        }
        argv.addAll(List.of("peer", peer.publicKey(), "endpoint", endpoint, "allowed-ips", inner));
        exec.need(call, argv, "");
        String mtu = String.valueOf(mtuAt(local).orElse(ETHERNET_MTU) - OVERHEAD);
        exec.need(call, "ip", "link", "set", name(), "mtu", mtu, "up");
        // Use the local table, because only a route in that table takes precedence over the route for 127.0.0.0/8.
        exec.need(call, "ip", "route", "replace", "table", "local", inner, "dev", name());
    }

    /**
     * Returns the keys of the peers that are unwanted or whose session has expired.
     *
     * @param handshakes a line for each peer, with its key and the time of its latest handshake
     */
    public static List<String> obsoletePeers(String handshakes, String wanted, Instant now) {
        return handshakes
                .lines()
                .map(line -> line.split("\t"))
                .filter(fields -> !fields[0].equals(wanted)
                        || Math.abs(now.getEpochSecond() - Long.parseLong(fields[1])) > SESSION_SECONDS)
                .map(fields -> fields[0])
                .toList();
    }

    /** The number of bytes received, which changes whenever the peer answers. */
    public long receivedBytes(Call call) throws HostException {
        return show("transfer", call)
                .lines()
                .mapToLong(line -> Long.parseLong(line.split("\t")[1]))
                .sum();
    }

    public void remove(Call call) throws HostException {
        if (exists()) {
            exec.need(call, "ip", "link", "delete", name());
        }
        for (End end : End.values()) {
            removeAddress(end, call);
        }
        replaceFilter("", call);
    }

    private void replaceFilter(String table, Call call) throws HostException {
        exec.need(
                call, List.of("nft", "-f", "-"), "add table ip %1$s\ndelete table ip %1$s\n".formatted(name()) + table);
    }

    private String show(String field, Call call) throws HostException {
        return exec.need(call, "wg", "show", name(), field).strip();
    }
}
