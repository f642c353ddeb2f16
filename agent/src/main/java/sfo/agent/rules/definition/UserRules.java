package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.UnixAccounts;

/** Adds, changes and removes a group's users, and chooses their IDs. An invalid change throws {@link Invalid}. */
public final class UserRules {
    /**
     * The first ID for new users. It is above the range from which useradd chooses, and below the subordinate IDs of
     * containers.
     */
    static final long FIRST_ID = 70_000;

    private static final long LAST_ID = 99_999;
    /** Groups below this ID belong to the distribution, and their IDs may differ between hosts. */
    private static final long FIRST_ORDINARY_ID = 1_000;
    /** The ID of the group {@code users} on every common distribution. */
    private static final long USERS = 100;

    private UserRules() {}

    /**
     * Builds the new user. If the account already exists on this appliance or in another failover group, it keeps its
     * IDs and its non-system Unix groups.
     *
     * @param known the users of all groups that this appliance knows
     */
    public static GroupUser made(
            GroupDefinition group, Requests.NewUser asked, UnixAccounts here, List<GroupUser> known) {
        String name = GroupUser.name("user", asked.name());
        needUnused(group, name);
        Optional<GroupUser> existing = known.stream()
                .filter(user -> user.name().equals(name))
                .findFirst()
                .or(() -> here.user(name).map(user -> adopted(user, here)));
        if (existing.isPresent()
                && asked.uid().filter(uid -> uid != existing.get().uid()).isPresent()) {
            throw new Invalid(
                    "--uid", asked.uid().get(), existing.get().uid() + ", the ID that user " + name + " already has");
        }
        GroupUser user = existing.orElseGet(() -> {
            long uid = asked.uid().orElseGet(() -> unusedId(here, known));
            return new GroupUser(
                    name, uid, name, Map.of(name, gid(name, here, known).orElse(uid)), List.of());
        });
        return withGroups(user, asked.groups(), List.of(), here, known);
    }

    private static GroupUser adopted(UnixAccounts.User user, UnixAccounts here) {
        String primary = here.group(user.gid()).map(UnixAccounts.Group::name).orElse(user.name());
        Map<String, Long> groups = new TreeMap<>(Map.of(primary, user.gid()));
        here.groups().stream()
                .filter(group -> group.members().contains(user.name()))
                .filter(group -> group.gid() >= FIRST_ORDINARY_ID || group.gid() == USERS)
                .forEach(group -> groups.put(group.name(), group.gid()));
        return new GroupUser(user.name(), user.uid(), primary, groups, List.of());
    }

    /** @param joined Unix groups by name, each with its ID if one was specified */
    public static GroupUser withGroups(
            GroupUser user,
            Map<String, Optional<Long>> joined,
            List<String> left,
            UnixAccounts here,
            List<GroupUser> known) {
        for (String name : left) {
            if (!user.supplementaryGroups().contains(name) || joined.containsKey(name)) {
                throw new Invalid(
                        "--remove-group",
                        name,
                        "a supplementary group of user " + user.name() + ", who has "
                                + (user.supplementaryGroups().isEmpty()
                                        ? "none"
                                        : String.join(", ", user.supplementaryGroups())));
            }
        }
        Map<String, Long> groups = new TreeMap<>(user.groups());
        Set<String> former = new TreeSet<>(user.formerGroups());
        left.forEach(groups::remove);
        former.addAll(left);
        former.removeAll(joined.keySet());
        new TreeMap<>(joined).forEach((name, given) -> {
            List<GroupUser> all = new ArrayList<>(known);
            all.add(new GroupUser(user.name(), user.uid(), user.primaryGroup(), groups, List.of()));
            Optional<Long> existing = gid(GroupUser.name("Unix group", name), here, all);
            if (given.isPresent() && existing.isPresent() && !given.equals(existing)) {
                throw new Invalid(
                        "ID of Unix group " + name, given.get(), existing.get() + ", the ID that it already has");
            }
            groups.put(name, existing.or(() -> given).orElseGet(() -> unusedId(here, all)));
        });
        return new GroupUser(user.name(), user.uid(), user.primaryGroup(), groups, List.copyOf(former));
    }

    private static Optional<Long> gid(String name, UnixAccounts here, List<GroupUser> known) {
        return known.stream()
                .flatMap(user -> Stream.ofNullable(user.groups().get(name)))
                .findFirst()
                .or(() -> here.group(name).map(UnixAccounts.Group::gid));
    }

    /**
     * Returns an ID above every user and group ID in the range, so that nobody inherits the files of a removed user.
     */
    private static long unusedId(UnixAccounts here, List<GroupUser> known) {
        long highest = Stream.of(
                        here.users().stream().map(UnixAccounts.User::uid),
                        here.groups().stream().map(UnixAccounts.Group::gid),
                        known.stream().map(GroupUser::uid),
                        known.stream().flatMap(user -> user.groups().values().stream()))
                .flatMap(ids -> ids)
                .filter(id -> id <= LAST_ID)
                .reduce(FIRST_ID - 1, Math::max);
        if (highest == LAST_ID) {
            throw new Invalid("ID", LAST_ID + 1, "at most " + LAST_ID + "; specify IDs with --uid and --group NAME:ID");
        }
        return highest + 1;
    }

    /**
     * Throws if the group has no volume for passwords, or already has the user. Like Samba, it ignores the case of
     * names.
     */
    public static void needUnused(GroupDefinition group, String name) {
        if (group.volumes().isEmpty()) {
            throw new Invalid(
                    "group",
                    group.name(),
                    "a group with a volume to store the passwords; to create one, run: sfo cdp create");
        }
        if (group.users().stream().anyMatch(user -> user.name().equalsIgnoreCase(name))) {
            throw Invalid.exists(
                    "user",
                    name,
                    "a name that group " + group.name() + " does not already have; to list them, run: sfo user list "
                            + group.name());
        }
    }

    public static GroupDefinition with(GroupDefinition group, GroupUser added) {
        needUnused(group, added.name());
        return replacing(group, added);
    }

    public static GroupDefinition replacing(GroupDefinition group, GroupUser changed) {
        return ShareLimits.sendable(group.withUsers(Stream.concat(others(group, changed.name()), Stream.of(changed))
                .sorted(Comparator.comparing(GroupUser::name))
                .toList()));
    }

    public static GroupDefinition without(GroupDefinition group, String name) {
        return group.withUsers(others(group, name).toList());
    }

    private static Stream<GroupUser> others(GroupDefinition group, String name) {
        return group.users().stream().filter(user -> !user.name().equals(name));
    }

    public static GroupUser need(GroupDefinition group, String name) {
        return group.users().stream()
                .filter(user -> user.name().equals(name))
                .findFirst()
                .orElseThrow(() -> Invalid.notFound(
                        "user",
                        name,
                        "a user of group " + group.name() + "; to list them, run: sfo user list " + group.name()));
    }

    /** The users of all groups of which {@code self} is a member. That appliance maintains their accounts. */
    public static List<GroupUser> kept(String self, Collection<GroupDefinition> groups) {
        return groups.stream()
                .filter(group -> group.members().contains(self))
                .sorted(Comparator.comparing(GroupDefinition::name))
                .flatMap(group -> Permissions.accounts(group).stream())
                .distinct()
                .toList();
    }
}
