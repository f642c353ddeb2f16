package sfo.config.load;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.model.Engine;

/**
 * What an agent is told by its file.
 *
 * @param appliance this appliance's name
 * @param data durable state: journal, backups, default place of volumes; made if missing
 * @param run what does not outlive a boot: sockets, pid files; made if missing
 * @param socket the control socket
 * @param witnesses addresses that tell whether this appliance's own networks work: gateways, switches, other hosts
 * @param mirrorAddress this appliance's address on the storage network, for the mirrors' exports
 * @param witness whether this agent only votes: it serves no group, and touches nothing of its host
 * @param resyncLimit bytes a second, per volume, that are copied to a replica that is behind; 0: no limit
 * @param snapshotEvery how often a volume that is replicated by snapshots is sent what changed
 * @param kernelNbd whether mirrored volumes are devices of the kernel's NBD client, where it has one, and not files by FUSE
 * @param joining how further appliances join
 * @param allowedUnits the systemd units that a group may start on this appliance
 * @param defaultEngine what mirrors a new volume on block devices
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
        Engine defaultEngine) {
    /** Where nothing else is said. */
    public static final Duration SNAPSHOT_EVERY = Duration.ofSeconds(30);

    /** With the settings of version 0.1.0. */
    public Settings(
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
            List<String> allowedUnits) {
        this(
                appliance,
                data,
                run,
                socket,
                endpoint,
                tls,
                peers,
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
                Engine.BUILTIN);
    }

    /** Settings whose peers are all listed in the file. */
    public Settings(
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
            boolean kernelNbd) {
        this(
                appliance,
                data,
                run,
                socket,
                endpoint,
                tls,
                peers,
                witnesses,
                adapters,
                mirrorAddress,
                backups,
                witness,
                resyncLimit,
                snapshotEvery,
                kernelNbd,
                new Joining(Optional.empty(), Optional.empty(), Joining.PORT),
                Monitoring.OFF,
                List.of());
    }

    /** Of an agent that can serve. */
    public Settings(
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
            Backups backups) {
        this(
                appliance,
                data,
                run,
                socket,
                endpoint,
                tls,
                peers,
                witnesses,
                adapters,
                mirrorAddress,
                backups,
                false,
                0,
                SNAPSHOT_EVERY,
                true);
    }

    /** The list is not copied: a running agent passes a thread-safe view that grows when an appliance joins. */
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
                defaultEngine);
    }

    /**
     * @param peersFile where the agent records appliances that joined; if empty, it accepts none
     * @param authorityKey the CA's private key, on the appliance that issues join tokens
     * @param port where that appliance listens while a token is valid
     */
    public record Joining(Optional<Path> peersFile, Optional<Path> authorityKey, int port) {
        public static final int PORT = 7803;
    }

    /** Where this agent is reached: Artery's port and the hello endpoint's. */
    public record Endpoint(String host, int port, int helloPort) {}

    /** PEM files: RSA PKCS#8 key, certificate, authority. */
    public record Tls(Path key, Path certificate, Path authority) {
        /** In every appliance's certificate: by it agents know a member, and so do their mirrors. */
        public static final String MEMBER = "sfo-member";
    }

    /**
     * @param witness whether its agent only votes
     * @param fence how it is switched off from here
     */
    public record Peer(
            String appliance,
            String host,
            int port,
            int helloPort,
            String mirrorAddress,
            boolean witness,
            Optional<Fence> fence) {
        /** One that can serve. */
        public Peer(String appliance, String host, int port, int helloPort, String mirrorAddress) {
            this(appliance, host, port, helloPort, mirrorAddress, false, Optional.empty());
        }
    }

    /**
     * A program of fence-agents, and what it is told on its standard input.
     *
     * @param options by name, as the agent's own page has them; no secrets
     * @param secrets a file of lines {@code name=value}, which nobody else can read
     * @param limit of one call of the agent
     */
    public record Fence(String agent, Map<String, String> options, Optional<Path> secrets, Duration limit) {}

    /** The appliances for which this one has a fence device. */
    public List<String> fenceable() {
        return peers.stream()
                .filter(peer -> peer.fence().isPresent())
                .map(Peer::appliance)
                .toList();
    }

    /** The peers that can serve. */
    public List<Peer> servers() {
        return peers.stream().filter(peer -> !peer.witness()).toList();
    }

    /** @param embedded the folder of the embedded adapters; empty for the real ones */
    public record Adapters(Optional<Path> embedded) {}

    public record Backups(Duration every, int keep, Duration verifyEvery) {}
}
