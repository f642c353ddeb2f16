package sfo.ops.volume;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * What the kernel says of a DRBD resource that has one volume and one peer, in DRBD's own words. Source:
 * {@code drbdsetup events2 --now --statistics}, which kernels 8.4 and 9 answer alike ({@code status --json} is of 9 alone).
 *
 * @param connection {@code Connected}, {@code Connecting}, {@code StandAlone}, …
 * @param replication {@code Off}, {@code Established}, {@code SyncSource}, {@code SyncTarget}, …
 * @param outOfSync bytes that the sides are known to differ in
 * @param bytes of its device
 */
record DrbdStatus(
        String role,
        String connection,
        String peerRole,
        String disk,
        String peerDisk,
        String replication,
        long outOfSync,
        long bytes) {
    /** Empty if the resource is not up. */
    static Optional<DrbdStatus> parse(String events) {
        Map<String, String> said = new HashMap<>();
        for (String line : events.lines().toList()) {
            String[] words = line.split(" ", -1);
            for (int i = 2; i < words.length && words[0].equals("exists"); i++) {
                int colon = words[i].indexOf(':');
                if (colon > 0) {
                    said.putIfAbsent(words[1] + " " + words[i].substring(0, colon), words[i].substring(colon + 1));
                }
            }
        }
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
                1024 * Long.parseLong(said.getOrDefault("device size", "0"))));
    }

    boolean isPrimary() {
        return role.equals("Primary");
    }

    boolean isConnected() {
        return connection.equals("Connected");
    }

    /** Both sides have every write. */
    boolean isEqual() {
        return isConnected()
                && replication.equals("Established")
                && disk.equals("UpToDate")
                && peerDisk.equals("UpToDate");
    }
}
