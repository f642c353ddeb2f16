package sfo.ops.share.smb;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The Unix account of an SMB session. The user and group names are in lower case.
 *
 * @param name the user name; {@code domain\name} for a domain account
 */
record SmbAccount(String name, Set<String> groups) {
    private static final Pattern ID_LINE = Pattern.compile("uid=(\\d{1,10})\\((.*?)\\) gid=.*? groups=(.*)");
    private static final Pattern GROUP = Pattern.compile("\\d+\\((.*)\\)");
    /** A user or group name, but no variable, netgroup, SID or principal name. */
    private static final Pattern PLAIN_ENTRY = Pattern.compile("([@+]?)(?!s-1-)([^%&@+]+)");

    /** Reads the output of id(1), by user ID. Leaves out an account if one of its groups has no name. */
    static Map<Long, SmbAccount> parse(String output) {
        Map<Long, SmbAccount> accounts = new HashMap<>();
        output.toLowerCase(Locale.ROOT)
                .lines()
                .map(ID_LINE::matcher)
                .filter(Matcher::matches)
                .forEach(line -> {
                    List<Matcher> groups = Stream.of(line.group(3).split(","))
                            .map(GROUP::matcher)
                            .toList();
                    if (groups.stream().allMatch(Matcher::matches)) {
                        accounts.put(
                                Long.valueOf(line.group(1)),
                                new SmbAccount(
                                        line.group(2),
                                        groups.stream()
                                                .map(group -> group.group(1))
                                                .collect(Collectors.toSet())));
                    }
                });
        return accounts;
    }

    boolean isGuest() {
        return name.equals("nobody");
    }

    /** Whether an entry of a list such as {@code valid users} applies to this account; empty if only Samba can tell. */
    Optional<Boolean> isNamedBy(String entry) {
        Matcher plain = PLAIN_ENTRY.matcher(entry.toLowerCase(Locale.ROOT));
        if (!plain.matches() || !domainOf(plain.group(2)).equals(domainOf(name))) {
            return Optional.empty();
        }
        boolean named = plain.group(1).isEmpty() ? name.equals(plain.group(2)) : groups.contains(plain.group(2));
        // A match is uncertain for a guest, because an anonymous session lacks some of the guest account's SIDs.
        return named && isGuest() ? Optional.empty() : Optional.of(named);
    }

    private static String domainOf(String account) {
        return account.substring(0, account.indexOf('\\') + 1);
    }
}
