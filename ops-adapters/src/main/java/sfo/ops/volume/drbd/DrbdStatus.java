package sfo.ops.volume.drbd;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.protocol.model.ResyncProgress;

/**
 * The kernel's status of a single-volume DRBD resource and its replica, in DRBD's terms. It is read from
 * {@code drbdsetup events2 --now --statistics}, whose output is the same in DRBD 8.4 and 9 ({@code status --json}
 * exists only in 9).
 *
 * @param connection {@code Connected}, {@code Connecting}, {@code StandAlone}, …
 * @param replication {@code Off}, {@code Established}, {@code SyncSource}, {@code SyncTarget}, …
 * @param outOfSync the number of bytes known to be out of sync
 * @param bytes the size of the device
 * @param quorum false only if DRBD 9 reports that quorum is lost
 * @param frozen whether I/O is suspended because the replica was lost
 */
public record DrbdStatus(
        String role,
        String connection,
        String peerRole,
        String disk,
        String peerDisk,
        String replication,
        long outOfSync,
        long bytes,
        boolean quorum,
        boolean frozen,
        String minor) {
    private static final Pattern NODE = Pattern.compile(" peer-node-id:(\\d+)");

    /** Parses the status; empty if the resource is not up. */
    public static Optional<DrbdStatus> parse(String events) {
        return parse(events, Set.of());
    }

    /**
     * Parses the status. If there are several peers, the result describes the peer that is among {@code members}; see
     * {@link DrbdPeer#replicas}.
     */
    static Optional<DrbdStatus> parse(String events, Set<String> members) {
        Map<String, String> said = new HashMap<>();
        Map<String, Map<String, String>> byNode = new LinkedHashMap<>();
        for (String line : events.lines().toList()) {
            String[] words = line.split(" ", -1);
            Matcher node = NODE.matcher(line);
            Map<String, String> fields =
                    node.find() ? byNode.computeIfAbsent(node.group(1), id -> new HashMap<>()) : said;
            for (int i = 2; i < words.length && words[0].equals("exists"); i++) {
                int colon = words[i].indexOf(':');
                if (colon > 0) {
                    fields.putIfAbsent(words[1] + " " + words[i].substring(0, colon), words[i].substring(colon + 1));
                }
            }
        }
        List<DrbdPeer> peers = byNode.values().stream()
                .map(fields -> new DrbdPeer(
                        fields.getOrDefault("connection conn-name", ""),
                        "yes".equals(fields.get("peer-device peer-client")),
                        fields))
                .toList();
        DrbdPeer.replicas(peers, members).stream().findFirst().ifPresent(peer -> said.putAll(peer.values()));
        String disk = said.getOrDefault("device disk", "");
        if (disk.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new DrbdStatus(
                said.getOrDefault("resource role", "Unknown"),
                said.getOrDefault("connection connection", "StandAlone"),
                said.getOrDefault("connection role", "Unknown"),
                disk,
                said.getOrDefault("peer-device peer-disk", "DUnknown"),
                said.getOrDefault("peer-device replication", "Off"),
                1024 * Long.parseLong(said.getOrDefault("peer-device out-of-sync", "0")),
                1024 * Long.parseLong(said.getOrDefault("device size", "0")),
                !"no".equals(said.get("device quorum")),
                said.getOrDefault("resource suspended", "").contains("fencing"),
                said.getOrDefault("device minor", "")));
    }

    /** This status with an Outdated local disk. */
    DrbdStatus outdated() {
        return new DrbdStatus(
                role, connection, peerRole, "Outdated", peerDisk, replication, outOfSync, bytes, quorum, frozen, minor);
    }

    public boolean isPrimary() {
        return role.equals("Primary");
    }

    boolean isConnected() {
        return connection.equals("Connected");
    }

    boolean isStandAlone() {
        return connection.equals("StandAlone");
    }

    boolean isInconsistent() {
        return disk.equals("Inconsistent");
    }

    /**
     * The progress of an outgoing resync, running or paused. It is measured as the part of the device that is in sync.
     */
    Optional<ResyncProgress> resync() {
        return replication.equals("SyncSource") || replication.equals("PausedSyncS")
                ? Optional.of(ResyncProgress.copying(Math.max(0, bytes - outOfSync), bytes))
                : Optional.empty();
    }

    /** Whether the local disk has failed, or is missing. */
    boolean isDetached() {
        return Set.of("Diskless", "Failed", "Detaching").contains(disk);
    }

    boolean isPeerDetached() {
        return Set.of("Diskless", "Failed").contains(peerDisk);
    }

    boolean isConsistent() {
        return Set.of("UpToDate", "Consistent", "Outdated").contains(disk);
    }

    boolean isVerifying() {
        return replication.startsWith("Verify");
    }

    /** Whether both sides have every write. */
    public boolean isEqual() {
        return isConnected()
                && (replication.equals("Established") || isVerifying())
                && disk.equals("UpToDate")
                && peerDisk.equals("UpToDate");
    }

    /** Whether the peer has every write of this side, whatever the state of the local disk. */
    boolean peerHasEveryWrite() {
        return isEqual() || (isConnected() && peerDisk.equals("UpToDate") && !isConsistent());
    }

    /** Whether this is a replica that has every write of its primary, whatever the state of the primary's disk. */
    boolean hasEveryWrite() {
        return peerRole.equals("Primary")
                && (isEqual()
                        || (isConnected()
                                && disk.equals("UpToDate")
                                && (isPeerDetached() || peerDisk.equals("Inconsistent"))));
    }
}
