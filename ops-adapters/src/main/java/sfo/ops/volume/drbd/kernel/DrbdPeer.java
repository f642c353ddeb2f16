package sfo.ops.volume.drbd.kernel;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * One connection of a DRBD resource.
 *
 * @param diskless whether the peer has no disk by design, as a tiebreaker does
 * @param values its settings or its status fields, depending on the source
 */
public record DrbdPeer(String name, boolean diskless, Map<String, String> values) {
    /**
     * Returns the peers that may be the other appliance. These are the peers that have a disk and a group member's
     * name, or all peers with a disk if no name matches.
     */
    public static List<DrbdPeer> replicas(List<DrbdPeer> peers, Set<String> members) {
        List<DrbdPeer> withDisk =
                peers.stream().filter(peer -> !peer.diskless()).toList();
        List<DrbdPeer> named = withDisk.stream()
                .filter(peer -> members.stream().anyMatch(member -> sameHost(peer.name(), member)))
                .toList();
        return named.isEmpty() ? withDisk : named;
    }

    /** Whether two names denote the same host. Ignores case, and a domain suffix that only one of the names has. */
    private static boolean sameHost(String first, String second) {
        String one = first.toLowerCase(Locale.ROOT) + ".";
        String other = second.toLowerCase(Locale.ROOT) + ".";
        return one.startsWith(other) || other.startsWith(one);
    }

    public String value(String key) {
        return values.getOrDefault(key, "");
    }
}
