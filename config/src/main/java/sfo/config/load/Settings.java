package sfo.config.load;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.model.Engine;

/**
 * The contents of an agent's settings file.
 *
 * @param appliance this appliance's name
 * @param data the directory for the journal, backups and default backing files; created if missing
 * @param run the directory for sockets, pid files and other state that ends with a reboot; created if missing
 * @param socket the control socket
 * @param witnesses the ping targets, such as gateways, that show whether this appliance's own networks work
 * @param mirrorAddress this appliance's address on the storage network, for the mirrors' exports
 * @param witness whether this agent only votes, and never serves a group or changes its host
 * @param resyncLimit the maximum resync rate of each volume, in bytes per second; 0 for no limit
 * @param snapshotEvery the interval of snapshot replication
 * @param kernelNbd whether the built-in mirror prefers the kernel's NBD client to FUSE
 * @param joining how further appliances join
 * @param allowedUnits the systemd units that a group may start on this appliance
 * @param defaultEngine the default mirror engine for new volumes on block devices
 * @param encryptDrbd whether this appliance's managed DRBD volumes should be encrypted
 */
public record Settings(
        String appliance,
        Path data,
        Path run,
        Path socket,
        Endpoint endpoint,
        Tls tls,
        List<Peer> peers,
        List<String> witnesses,
        Adapters adapters,
        String mirrorAddress,
        Backups backups,
        boolean witness,
        long resyncLimit,
        Duration snapshotEvery,
        boolean kernelNbd,
        Joining joining,
        Monitoring monitoring,
        List<String> allowedUnits,
        Engine defaultEngine,
        boolean encryptDrbd) {
    /** The default interval of snapshot replication. */
    public static final Duration SNAPSHOT_EVERY = Duration.ofSeconds(30);

    /**
     * Returns a copy with these peers. The list itself is not copied, because a running agent passes a thread-safe view
     * that grows when an appliance joins.
     */
    public Settings withPeers(List<Peer> others) {
        return new Settings(
                appliance,
                data,
                run,
                socket,
                endpoint,
                tls,
                others,
                witnesses,
                adapters,
                mirrorAddress,
                backups,
                witness,
                resyncLimit,
                snapshotEvery,
                kernelNbd,
                joining,
                monitoring,
                allowedUnits,
                defaultEngine,
                encryptDrbd);
    }

    /**
     * @param peersFile the file in which the agent records appliances that joined; if empty, no appliance can join
     * @param authorityKey the CA's private key; present on the appliance that issues join tokens
     * @param port the port on which the issuing appliance listens while a token is valid
     */
    public record Joining(Optional<Path> peersFile, Optional<Path> authorityKey, int port) {
        public static final int PORT = 7803;
    }

    /** This agent's address, with the ports of Akka's Artery transport and of the hello endpoint. */
    public record Endpoint(String host, int port, int helloPort) {}

    /** PEM files: RSA PKCS#8 key, certificate, authority. */
    public record Tls(Path key, Path certificate, Path authority) {
        /** A name in every appliance's certificate, by which agents and mirror daemons recognise a member. */
        public static final String MEMBER = "sfo-member";
    }

    /**
     * @param witness whether the peer only votes
     * @param fence the device with which this appliance powers the peer off
     */
    public record Peer(
            String appliance,
            String host,
            int port,
            int helloPort,
            String mirrorAddress,
            boolean witness,
            Optional<Fence> fence) {
        /** A peer that is not a witness and has no fence device. */
        public Peer(String appliance, String host, int port, int helloPort, String mirrorAddress) {
            this(appliance, host, port, helloPort, mirrorAddress, false, Optional.empty());
        }
    }

    /**
     * A program from the fence-agents package, and the options that it reads from standard input.
     *
     * @param options named as in the program's man page; without secrets
     * @param secrets a file of {@code name=value} lines that only its owner can read
     * @param limit the timeout of one invocation
     */
    public record Fence(String agent, Map<String, String> options, Optional<Path> secrets, Duration limit) {}

    public Optional<Peer> peer(String name) {
        return peers.stream().filter(peer -> peer.appliance().equals(name)).findFirst();
    }

    /** The peer with this name, unless it is a witness. */
    public Optional<Peer> server(String name) {
        return peer(name).filter(peer -> !peer.witness());
    }

    /** The appliances for which this one has a fence device. */
    public List<String> fenceable() {
        return peers.stream()
                .filter(peer -> peer.fence().isPresent())
                .map(Peer::appliance)
                .toList();
    }

    /** The peers that are not witnesses. */
    public List<Peer> servers() {
        return peers.stream().filter(peer -> !peer.witness()).toList();
    }

    /** @param embedded the directory of the embedded adapters; empty for the real ones */
    public record Adapters(Optional<Path> embedded) {}

    public record Backups(Duration every, int keep, Duration verifyEvery) {}
}
