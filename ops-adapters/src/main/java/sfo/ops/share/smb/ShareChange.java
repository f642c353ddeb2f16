package sfo.ops.share.smb;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.server.ClientAddresses;
import sfo.protocol.model.Rights;

/**
 * Decides which clients of a share must reconnect after a change, because Samba checks their access only when they
 * connect. A client also reconnects if the effect on it is uncertain.
 *
 * @param before the old parameters of the share's section in smb.conf
 * @param after the new parameters; empty if the share was removed
 */
record ShareChange(Map<String, String> before, Map<String, String> after) {
    private static final String VALID = "valid users";
    private static final String INVALID = "invalid users";
    private static final String READERS = "read list";
    private static final String WRITERS = "write list";
    private static final String ADMINS = "admin users";
    private static final String ALLOW = "hosts allow";
    private static final String DENY = "hosts deny";
    private static final String GUESTS = "guest ok";
    private static final String READ_ONLY = "read only";

    /** The parameters that can change while a client stays connected, each with Samba's default value. */
    static final Map<String, String> RELOADABLE = Map.ofEntries(
            Map.entry(VALID, ""),
            Map.entry(INVALID, ""),
            Map.entry(READERS, ""),
            Map.entry(WRITERS, ""),
            Map.entry(ADMINS, ""),
            Map.entry(ALLOW, ""),
            Map.entry(DENY, ""),
            Map.entry(GUESTS, "no"),
            Map.entry(READ_ONLY, "yes"),
            Map.entry("access based share enum", "no"),
            Map.entry("administrative share", "no"),
            Map.entry("browseable", "yes"),
            Map.entry("comment", ""),
            Map.entry("create mask", "0744"),
            Map.entry("csc policy", "manual"),
            Map.entry("directory mask", "0755"),
            Map.entry("force create mode", "0000"),
            Map.entry("force directory mode", "0000"),
            Map.entry("fstype", "NTFS"),
            Map.entry("hide dot files", "yes"),
            Map.entry("hide special files", "no"),
            Map.entry("hide unreadable", "no"),
            Map.entry("hide unwriteable files", "no"),
            Map.entry("inherit acls", "no"),
            Map.entry("inherit owner", "no"),
            Map.entry("inherit permissions", "no"),
            Map.entry("max connections", "0"),
            Map.entry("volume", ""));

    /**
     * Whether an access list matches a client.
     *
     * @param undecided the entries that might match; empty if the match is certain
     */
    private record Match(boolean certain, Set<String> undecided) {
        static final Match YES = new Match(true, Set.of());
        static final Match NO = new Match(false, Set.of());

        static Match of(Map<String, String> share, String key, Function<String, Optional<Boolean>> names) {
            List<String> entries = Rights.entries(share.getOrDefault(key, ""));
            return entries.stream().anyMatch(entry -> names.apply(entry).orElse(false))
                    ? YES
                    : new Match(
                            false,
                            entries.stream()
                                    .filter(entry -> names.apply(entry).isEmpty())
                                    .collect(Collectors.toSet()));
        }

        boolean implies(Match other) {
            return other.certain || (!certain && other.undecided.containsAll(undecided));
        }
    }

    /** @param account empty if it could not be looked up */
    boolean affects(String address, Optional<SmbAccount> account) {
        Function<String, Optional<Boolean>> names = names(account);
        return Stream.concat(before.keySet().stream(), after.keySet().stream())
                        .anyMatch(key -> changes(key) && !RELOADABLE.containsKey(key))
                || restricts(address, account)
                || !Match.of(after, ADMINS, names).equals(Match.of(before, ADMINS, names))
                || !writeRestrictions(after, names).equals(writeRestrictions(before, names));
    }

    /** Whether the client may lose a right. It must then lose its open files too, which keep the rights of their time. */
    boolean restricts(String address, Optional<SmbAccount> account) {
        Function<String, Optional<Boolean>> names = names(account);
        List<Match> restrictions = writeRestrictions(after, names);
        return (changes(GUESTS)
                        && !isOn(after, GUESTS)
                        && known(account).map(SmbAccount::isGuest).orElse(true))
                || ((changes(ALLOW) || changes(DENY)) && !admits(address))
                || (changes(VALID) && !staysValid(names))
                || !Match.of(after, INVALID, names).implies(Match.of(before, INVALID, names))
                || !Match.of(before, ADMINS, names).implies(Match.of(after, ADMINS, names))
                || (!restrictions.isEmpty() && !restrictions.equals(writeRestrictions(before, names)));
    }

    /** With "guest only", some lists apply to the guest account and others to the user, so the account is unknown. */
    private Optional<SmbAccount> known(Optional<SmbAccount> account) {
        return account.filter(user -> !after.containsKey("guest only"));
    }

    private Function<String, Optional<Boolean>> names(Optional<SmbAccount> account) {
        return entry -> known(account).flatMap(user -> user.isNamedBy(entry));
    }

    private boolean changes(String key) {
        return !Objects.equals(before.get(key), after.get(key));
    }

    private static boolean isOn(Map<String, String> share, String key) {
        return "yes".equals(share.get(key));
    }

    /**
     * Whether the host lists certainly admit the address. If both lists are set, Samba also admits a client that is on
     * neither.
     */
    private boolean admits(String address) {
        Function<String, Optional<Boolean>> covers = entry -> ClientAddresses.covers(entry, address);
        return Match.of(after, ALLOW, covers).certain()
                || (after.containsKey(DENY)
                        ? Match.of(after, DENY, covers).equals(Match.NO)
                        : !after.containsKey(ALLOW));
    }

    private boolean staysValid(Function<String, Optional<Boolean>> names) {
        Match was = Match.of(before, VALID, names);
        Match is = Match.of(after, VALID, names);
        return !after.containsKey(VALID) || is.certain() || (!was.equals(Match.NO) && was.implies(is));
    }

    /** The client's matches in the read and write lists; empty if the client is certainly allowed to write. */
    private static List<Match> writeRestrictions(Map<String, String> share, Function<String, Optional<Boolean>> names) {
        Match reader = isOn(share, READ_ONLY) ? Match.YES : Match.of(share, READERS, names);
        Match writer = Match.of(share, WRITERS, names);
        return writer.certain() || reader.equals(Match.NO) ? List.of() : List.of(reader, writer);
    }
}
