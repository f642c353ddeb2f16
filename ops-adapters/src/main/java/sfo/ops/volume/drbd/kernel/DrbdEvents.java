package sfo.ops.volume.drbd.kernel;

import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.DrbdStatus.Connection;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.drbd.rules.DrbdStatus.Replication;

/**
 * Parses what the kernel reports: its log, {@code /proc/drbd}, and {@code drbdsetup events2 --now --statistics}, whose output is the same in
 * DRBD 8.4 and 9. {@code status --json} exists only in 9.
 */
public final class DrbdEvents {
    private static final Pattern NODE = Pattern.compile(" peer-node-id:(\\d+)");
    private static final Pattern SPLIT_BRAIN = Pattern.compile("Split-Brain detected but unresolved");
    private static final Pattern NEW_ATTEMPT = Pattern.compile("StandAlone -> Unconnected|-> Attaching");
    private static final Pattern STEADY = Pattern.compile(
            "(?m)^ *(?<minor>\\d+): cs:(?<connection>Connected|WFConnection|StandAlone)"
                    + " ro:(?<role>\\w+)/(?<peerRole>\\w+) ds:UpToDate/(?<peerDisk>UpToDate|Outdated|DUnknown) . r.*\\n.* oos:(?<kibibytes>\\d+)$");

    private DrbdEvents() {}

    /** Parses the status; empty if the resource is not up. */
    public static Optional<DrbdStatus> parse(String events) {
        return parse(events, Set.of());
    }

    /**
     * Parses the status. If there are several peers, the result describes the peer that is among {@code members}; see
     * {@link DrbdPeer#replicas}.
     */
    public static Optional<DrbdStatus> parse(String events, Set<String> members) {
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
                "Primary".equals(said.get("resource role")),
                named(said.getOrDefault("connection connection", "StandAlone"), Connection.Unconnected),
                "Primary".equals(said.get("connection role")),
                named(disk, Disk.DUnknown),
                named(said.getOrDefault("peer-device peer-disk", ""), Disk.DUnknown),
                named(said.getOrDefault("peer-device replication", "Off"), Replication.Unknown),
                1024 * Long.parseLong(said.getOrDefault("peer-device out-of-sync", "0")),
                1024 * Long.parseLong(said.getOrDefault("device size", "0")),
                !"no".equals(said.get("device quorum")),
                said.getOrDefault("resource suspended", "").contains("fencing"),
                said.getOrDefault("resource suspended", "").contains("no-data"),
                said.getOrDefault("device minor", "")));
    }

    /**
     * Parses the status from DRBD 8.4's {@code /proc/drbd}, which takes no process. Empty unless the disk is up to date, I/O
     * is not suspended, and no resync or change of the connection is under way: the file says too little about those states.
     */
    public static Optional<DrbdStatus> parseSteady(String driver, int minor, long sectors) {
        return STEADY.matcher(driver)
                .results()
                .filter(line -> Integer.parseInt(line.group("minor")) == minor)
                .findFirst()
                .map(line -> new DrbdStatus(
                        line.group("role").equals("Primary"),
                        named(line.group("connection"), Connection.Connecting),
                        line.group("peerRole").equals("Primary"),
                        Disk.UpToDate,
                        named(line.group("peerDisk"), Disk.DUnknown),
                        line.group("connection").equals("Connected") ? Replication.Established : Replication.Off,
                        1024 * Long.parseLong(line.group("kibibytes")),
                        sectors / 2 * 1024,
                        true,
                        false,
                        false,
                        line.group("minor")));
    }

    private static <E extends Enum<E>> E named(String name, E otherwise) {
        return Arrays.stream(otherwise.getDeclaringClass().getEnumConstants())
                .filter(state -> state.toString().equals(name))
                .findFirst()
                .orElse(otherwise);
    }

    /**
     * Whether the kernel log shows that the last attempt to connect found a split brain. The status shows only StandAlone,
     * as it does after a start, after a disconnect, and when the settings differ from the peer's. No safety decision may
     * depend on this, because the log can be overwritten.
     */
    public static boolean showsSplitBrain(String log, String resource, String minor) {
        // A log line may contain only the resource name, or only the minor number.
        Pattern subject =
                Pattern.compile("\\bdrbd(?: " + Pattern.quote(resource) + "|" + Pattern.quote(minor) + ")[/: ]");
        return log.lines()
                .filter(subject.asPredicate())
                .filter(SPLIT_BRAIN.asPredicate().or(NEW_ATTEMPT.asPredicate()))
                .reduce((earlier, later) -> later)
                .filter(SPLIT_BRAIN.asPredicate())
                .isPresent();
    }
}
