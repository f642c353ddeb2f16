package sfo.ops.volume.drbd.kernel;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.HostException;
import sfo.protocol.model.Volume;

/**
 * The settings of a DRBD resource that differ from DRBD's defaults. Each peer includes the resource-wide settings.
 *
 * @param version9 whether each peer is configured separately, as in DRBD 9
 */
public record DrbdSettings(boolean version9, List<DrbdPeer> peers) {
    private static final Pattern OPTION = Pattern.compile(" --([\\w-]+)=(\\S+)");
    private static final Pattern PEER_COMMAND = Pattern.compile(" (?:new-peer|peer-device-options) \\S+ (\\d+)");
    private static final Pattern STATEMENT = Pattern.compile("(?m)^\\s*([\\w-]+)[ \\t]+\"?([^\\s\";]+)\"?;");
    /** The settings to keep. All others are dropped, because the input also contains the shared secret. */
    private static final Set<String> USED = Set.of(
            "_name",
            "bitmap",
            "protocol",
            "ko-count",
            "fencing",
            "quorum",
            "on-no-quorum",
            "on-io-error",
            "on-no-data-accessible",
            "disk-flushes",
            "md-flushes");

    /** Parses {@code drbdadm --dry-run up}, which resolves includes and inheritance and works while the resource is down. */
    public static DrbdSettings configured(String commands) throws HostException {
        if (!commands.contains(" new-resource ")) {
            throw new HostException("unexpected output of drbdadm --dry-run up; expected a new-resource command");
        }
        StringBuilder common = new StringBuilder();
        Map<String, String> byNode = new LinkedHashMap<>();
        for (String line : commands.lines().toList()) {
            Matcher peer = PEER_COMMAND.matcher(line);
            if (peer.find()) {
                byNode.merge(peer.group(1), line + "\n", String::concat);
            } else {
                common.append(line).append('\n');
            }
        }
        return of(OPTION, common.toString(), List.copyOf(byNode.values()));
    }

    /** Parses {@code drbdsetup show}, the settings in the kernel. */
    public static DrbdSettings running(String shown) {
        List<String> sections = List.of(shown.split("(?m)^\\s*connection\\s*\\{", -1));
        return of(STATEMENT, sections.get(0), sections.subList(1, sections.size()));
    }

    private static DrbdSettings of(Pattern setting, String common, List<String> connections) {
        List<DrbdPeer> peers = new ArrayList<>();
        for (String connection : connections.isEmpty() ? List.of("") : connections) {
            Map<String, String> values = new HashMap<>();
            setting.matcher(common + "\n" + connection)
                    .results()
                    .filter(match -> USED.contains(match.group(1)))
                    .forEach(match -> values.put(match.group(1), match.group(2)));
            peers.add(new DrbdPeer(values.getOrDefault("_name", ""), "no".equals(values.get("bitmap")), values));
        }
        return new DrbdSettings(!connections.isEmpty(), peers);
    }

    /** Whether a primary freezes its I/O when it loses its replica. */
    public boolean fences() {
        return peers.stream().allMatch(peer -> peer.value("fencing").equals("resource-and-stonith"));
    }

    /** Whether the kernel runs the failure handler, and holds the requests that no disk can serve. */
    public boolean handlesDiskFailures() {
        return peers.stream()
                .allMatch(peer -> peer.value("on-io-error").equals("call-local-io-error")
                        && peer.value("on-no-data-accessible").equals("suspend-io"));
    }

    public List<DrbdPeer> replicas(Volume volume) {
        return DrbdPeer.replicas(peers, volume.backing().keySet());
    }

    /** The drbdadm arguments that select the connection to the other appliance and leave all other peers alone. */
    public List<String> replicaConnections(Volume volume) {
        String resource = volume.drbd().orElseThrow();
        List<DrbdPeer> replicas = replicas(volume);
        return peers.size() == 1
                        || replicas.stream().anyMatch(peer -> peer.name().isEmpty())
                ? List.of(resource)
                : replicas.stream().map(peer -> resource + ":" + peer.name()).toList();
    }
}
