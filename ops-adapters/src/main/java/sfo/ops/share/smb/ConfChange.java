package sfo.ops.share.smb;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.protocol.model.ContinuousShares;

/** The difference between two versions of a group's smb.conf, and what it means for a running server. */
final class ConfChange {
    /** Marks the lines that {@link #withResets} adds. All others are indented with spaces. */
    private static final String RESET = "\t";

    private final Map<String, Map<String, String>> before;
    private final Map<String, Map<String, String>> after;

    ConfChange(String before, String after) {
        this.before = parse(before);
        this.after = parse(after);
    }

    /** Parses each section's parameters. Omits those that can change without a restart or a new connection. */
    static Map<String, Map<String, String>> parse(String config) {
        Map<String, Map<String, String>> sections = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        SmbConf.sections(SmbConf.withoutConnectionSettings(config).replace(SmbConf.NO_DIRECTORY_LEASES, ""))
                .forEach((name, text) -> {
                    Map<String, String> parameters = new TreeMap<>();
                    PreviousVersions.without(text)
                            .lines()
                            .map(line -> line.split("=", 2))
                            .forEach(parts ->
                                    parameters.put(parts[0].strip(), parts.length > 1 ? parts[1].strip() : ""));
                    sections.put(name, parameters);
                });
        return sections;
    }

    boolean needsRestart() {
        return !Objects.equals(before.get("global"), after.get("global"));
    }

    /** Whether an existing section was changed or removed. */
    boolean altersShares() {
        return !after.entrySet().containsAll(before.entrySet());
    }

    List<String> noLongerContinuous() {
        return before.keySet().stream()
                .filter(share -> before.getOrDefault(share, Map.of()).containsKey(ContinuousShares.OPTION)
                        && !after.getOrDefault(share, Map.of()).containsKey(ContinuousShares.OPTION))
                .toList();
    }

    /** @param account the session's Unix account; empty if it could not be looked up */
    boolean affects(SmbClients.Session session, Optional<SmbAccount> account) {
        return concerning(session, account).anyMatch(change -> change.affects(session.address(), account));
    }

    /** See {@link ShareChange#restricts}. */
    boolean restricts(SmbClients.Session session, Optional<SmbAccount> account) {
        return concerning(session, account)
                // The handles of a removed share cannot be reclaimed.
                .anyMatch(change -> !change.after().isEmpty() && change.restricts(session.address(), account));
    }

    private Stream<ShareChange> concerning(SmbClients.Session session, Optional<SmbAccount> account) {
        // Each login gets its own copy of [homes], under the user's name.
        boolean hasHome = account.filter(SmbAccount::isGuest).isEmpty();
        return Stream.concat(session.shares().stream(), hasHome ? Stream.of(SmbConf.HOMES) : Stream.empty())
                .filter(before::containsKey)
                .map(share ->
                        new ShareChange(before.getOrDefault(share, Map.of()), after.getOrDefault(share, Map.of())));
    }

    /**
     * Explicitly resets each reloadable parameter that was removed since the previous file. Otherwise a share that is
     * in use would keep the old value after a reload, and apply it to further users of the same connection.
     */
    static String withResets(String config, String previousFile) {
        ConfChange change = new ConfChange(previousFile, config);
        StringBuilder out = new StringBuilder();
        config.lines().forEach(line -> {
            out.append(line).append('\n');
            if (line.startsWith("[")) {
                String share = line.substring(1, line.length() - 1);
                for (String key : change.before.getOrDefault(share, Map.of()).keySet()) {
                    if (ShareChange.RELOADABLE.containsKey(key)
                            && !change.after.getOrDefault(share, Map.of()).containsKey(key)) {
                        out.append(RESET + key + " = " + ShareChange.RELOADABLE.get(key) + "\n");
                    }
                }
            }
        });
        return out.toString();
    }

    static String withoutResets(String file) {
        return file.replaceAll("(?md)^" + RESET + ".*\n", "");
    }
}
