package sfo.agent.rules.readiness;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;
import sfo.protocol.model.ShellWord;
import sfo.protocol.model.UnixAccounts;

/**
 * Checks the Unix users and groups that shares refer to. Files store numeric IDs, so each account must have the same ID
 * on every appliance. An account is written as {@code "user bob"} or {@code "group staff"}.
 */
public final class AccountRules {
    /** The file in a config backup that lists the appliance's accounts and their IDs, one per line. */
    public static final String FILE = "accounts";

    private static final String FORCED = "force ";
    private static final Set<String> LISTS =
            Set.of("valid users", "invalid users", "read list", "write list", "admin users");

    private AccountRules() {}

    /** Every account that a share of these groups names. */
    public static Set<String> named(List<GroupDefinition> groups) {
        Set<String> all = new TreeSet<>();
        groups.forEach(group -> all.addAll(by(group).keySet()));
        return all;
    }

    /** Maps each account to the shares that refer to it. */
    private static Map<String, Set<String>> by(GroupDefinition group) {
        Map<String, Set<String>> by = new TreeMap<>();
        for (Share share : new Permissions(group).served()) {
            for (String key : share.options().keySet()) {
                boolean forced = key.startsWith(FORCED) && !key.endsWith("mode");
                for (String entry : forced || LISTS.contains(key) ? Rights.listed(share, key) : List.<String>of()) {
                    // Skip domain accounts. Their IDs are derived from their SIDs, and so are equal on every appliance.
                    boolean ofDomain = group.domain().isPresent() && Rights.isOfDomain(entry);
                    if (!ofDomain && !entry.contains("%")) { // % starts a Samba macro.
                        by.computeIfAbsent(
                                        account(key.equals("force group") ? "@" + entry : entry),
                                        any -> new TreeSet<>())
                                .add(share.name());
                    }
                }
            }
        }
        return by;
    }

    /** The account that an entry such as {@code @staff} names. */
    public static String account(String entry) {
        String name = entry.replaceFirst("^[@+&]+", "");
        return (name.equals(entry) ? "user " : "group ") + name;
    }

    /** The users and groups that a change adds to the rights of shares. */
    public static Set<String> addedToRights(GroupDefinition before, GroupDefinition after) {
        Set<String> names = new TreeSet<>();
        after.shares().forEach(share -> names.addAll(Rights.of(share).names()));
        before.shares().forEach(share -> Rights.of(share).names().forEach(names::remove));
        names.remove(Rights.ALL);
        return names;
    }

    /** Refuses a name in a share's rights. */
    public static Reason mistyped(GroupDefinition group, String name) {
        String plain = name.replaceFirst("^@", "");
        boolean isGroup = !plain.equals(name);
        String remedy;
        if (Rights.isOfDomain(name)) {
            remedy = group.domain()
                    .map(domain -> "name a user as '" + domain.workgroup() + "\\NAME', and a group as '@"
                            + domain.workgroup() + "\\NAME'")
                    .orElse("join the domain first; see: sfo domain join --help");
        } else if (!isGroup
                && group.users().stream().anyMatch(user -> user.groups().containsKey(plain))) {
            remedy = "for the group of that name, write @" + plain;
        } else {
            remedy = isGroup
                    ? "correct the name, or run: sfo user set " + group.name() + " USER --group " + ShellWord.of(plain)
                    : "correct the name, or run: sfo user add " + group.name() + " " + ShellWord.of(plain);
        }
        return ReasonCode.ACCOUNT_MISSING.blocks(account(name) + " does not exist", remedy);
    }

    /**
     * Reports the accounts of these shares that this appliance lacks. Samba serves no share whose forced account is missing.
     * In a domain, only Samba can resolve the names.
     */
    public static List<Reason> missing(GroupDefinition group, String self, Map<String, Long> known) {
        return by(group).entrySet().stream()
                .filter(account -> group.domain().isEmpty() && !known.containsKey(account.getKey()))
                .map(account -> ReasonCode.ACCOUNT_MISSING
                        .warns(
                                account.getKey() + ", which share " + String.join(", ", account.getValue())
                                        + " names, does not exist on " + self,
                                "correct the name, or create the account; see: sfo user add --help")
                        .withWeight(isForced(group, account.getKey()) ? Reason.Weight.BLOCKS : Reason.Weight.WARNS))
                .toList();
    }

    private static boolean isForced(GroupDefinition group, String account) {
        String[] kindAndName = account.split(" ", 2);
        return new Permissions(group)
                .served().stream()
                        .map(share -> share.options().getOrDefault(FORCED + kindAndName[0], ""))
                        .anyMatch(value ->
                                value.replaceFirst("^\\+", "").replace("\"", "").equals(kindAndName[1]));
    }

    /** Formats the content of {@link #FILE}. */
    public static String text(Map<String, Long> accounts) {
        return new TreeMap<>(accounts)
                .entrySet().stream()
                        .map(account -> account.getValue() + " " + account.getKey() + "\n")
                        .collect(Collectors.joining());
    }

    private static Map<String, Long> parse(String text) {
        Map<String, Long> accounts = new LinkedHashMap<>();
        for (String line : text.lines().toList()) {
            int space = line.indexOf(' ');
            accounts.put(line.substring(space + 1), Long.parseLong(line.substring(0, space)));
        }
        return accounts;
    }

    /** Reports the problems with the accounts of a group's managed users on {@code self}. */
    public static List<Reason> ofUsers(List<GroupUser> users, String self, UnixAccounts here) {
        List<Reason> reasons = new ArrayList<>();
        for (GroupUser user : users) {
            List<String> conflicts = here.conflicts(user);
            if (!conflicts.isEmpty()) {
                reasons.add(ReasonCode.ACCOUNT_DIFFERS.warns(
                        "user " + user.name() + " conflicts with the accounts on " + self + ": "
                                + String.join("; ", conflicts),
                        "on " + self + ", change the conflicting account with usermod or groupmod"));
            } else if (!here.has(user)) {
                reasons.add(ReasonCode.ACCOUNT_MISSING.warns(
                        "the Unix account or group memberships of user " + user.name() + " are not yet set up on "
                                + self,
                        "the agent retries every minute; see its log on " + self));
            }
        }
        return reasons;
    }

    /** A failed lookup is only a warning, because the directory service may have gone down together with the peer. */
    public static Reason unknown(String why) {
        return ReasonCode.ACCOUNTS_UNKNOWN.warns(
                "cannot check that this appliance has the users and groups that the shares refer to: " + why,
                "to list the accounts, run: getent passwd; getent group");
    }

    /**
     * Reports the accounts that are missing on {@code self} or have different IDs there.
     *
     * @param there the {@link #FILE} from the config backup of {@code from}; empty if unknown
     * @param here the IDs of the local accounts
     */
    public static List<Reason> compare(
            GroupDefinition group, String from, String there, String self, Map<String, Long> here) {
        Map<String, Long> theirs = parse(there);
        List<Reason> reasons = new ArrayList<>();
        by(group).forEach((account, shares) -> {
            Long number = here.get(account);
            Long wanted = theirs.get(account);
            String plain = account.substring(account.indexOf(' ') + 1);
            String name = plain.matches("\\S+") ? plain : "\"" + plain + "\"";
            String kind = account.startsWith("user ") ? "user" : "group";
            // An account that only the other member has must get the same ID here.
            String remedy = wanted != null
                    ? "on " + self + ", run: " + kind + "add " + (kind.equals("user") ? "-u " : "-g ") + wanted + " "
                            + name
                    : !GroupUser.isName(plain)
                            ? "correct the name, or see: sfo user add --help"
                            : kind.equals("user")
                                    ? "correct the name, or run: sfo user add " + group.name() + " "
                                            + ShellWord.of(plain)
                                    : "correct the name, or run: sfo user set " + group.name() + " USER --group "
                                            + ShellWord.of(plain);
            if (number == null) {
                reasons.add(ReasonCode.ACCOUNT_MISSING.as(
                        isForced(group, account) ? Weight.BLOCKS : Weight.WARNS,
                        "share " + String.join(", ", shares) + " refers to " + account + ", which does not exist on "
                                + self,
                        remedy));
            } else if (wanted != null && !wanted.equals(number)) {
                reasons.add(ReasonCode.ACCOUNT_DIFFERS.warns(
                        account + " (share " + String.join(", ", shares) + ") has ID " + number + " on " + self
                                + " and " + wanted + " on " + from + ": file ownership would change after a failover",
                        "on " + self + ", run: " + kind + "mod " + (kind.equals("user") ? "-u " : "-g ") + wanted + " "
                                + name));
            }
        });
        return reasons;
    }
}
