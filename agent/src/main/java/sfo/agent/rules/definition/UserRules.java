package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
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

    /** The Unix group that owns the files of shares with rights. Its members could bypass those rights. */
    private static final String SHARES_GROUP = Permissions.OWN_ACCOUNT.name();

    private static final long SHARES_GID = Permissions.OWN_ACCOUNT.gid();

    /**
     * The accounts that an appliance maintains.
     *
     * @param removed the removed users, whose accounts only have to leave their former groups
     */
    public record Kept(List<GroupUser> users, List<GroupUser> removed) {}

    private UserRules() {}

    /**
     * Builds the new user. If the account already exists on this appliance or in another failover group, it keeps its
     * IDs and its non-system Unix groups. The account of a removed user is reused only if its ID is given.
     *
     * @param known all groups that this appliance knows
     */
    public static GroupUser made(
            GroupDefinition group, Requests.NewUser asked, UnixAccounts here, List<GroupDefinition> known) {
        String name = GroupUser.name("user", asked.name());
        needUnused(group, name);
        needUnreserved("user", name, asked.uid());
        // Samba would log the user on as the other account.
        Stream.concat(
                        here.users().stream().map(UnixAccounts.User::name),
                        everyone(known).stream().map(GroupUser::name))
                .filter(other -> other.equalsIgnoreCase(name)
                        && !other.equals(name)
                        && here.user(name).isEmpty())
                .findFirst()
                .ifPresent(other -> {
                    throw new Invalid(
                            "user", name, "a name that differs from the account " + other + " in more than case");
                });
        Optional<GroupUser> current = known.stream()
                .flatMap(other -> other.users().stream())
                .filter(user -> user.name().equals(name))
                .map(user -> user.withDisabled(Optional.empty()))
                .findFirst();
        Optional<GroupUser> existing = current.or(() -> here.user(name).map(user -> adopted(user, here)));
        Optional<GroupUser> restored = RemovedUsers.restored(group, asked, existing, current.isPresent(), here, known);
        if (existing.isPresent()
                && asked.uid().filter(uid -> uid != existing.get().uid()).isPresent()) {
            throw new Invalid(
                    "--uid", asked.uid().get(), existing.get().uid() + ", the ID that user " + name + " already has");
        }
        List<GroupUser> all = everyone(known);
        GroupUser user = current.or(() -> restored).or(() -> existing).orElseGet(() -> {
            long uid = asked.uid().orElseGet(() -> unusedId(here, all));
            return new GroupUser(
                    name, uid, name, Map.of(name, gid(name, here, all).orElse(uid)), List.of());
        });
        needUnreserved("user", name, Optional.of(user.uid()));
        needUnreserved("Unix group", user.primaryGroup(), Optional.of(user.gid()));
        if (current.isEmpty() && restored.isEmpty()) {
            needOwnUid(user, all);
            needOwnGid(user.primaryGroup(), user.gid(), all);
        }
        return withGroups(user, asked.groups(), List.of(), here, all);
    }

    /** The current and the removed users, in this order. */
    public static List<GroupUser> everyone(List<GroupDefinition> groups) {
        return Stream.concat(
                        groups.stream().flatMap(group -> group.users().stream()),
                        groups.stream().flatMap(group -> group.removedUsers().stream()))
                .toList();
    }

    private static void needUnreserved(String what, String name, Optional<Long> id) {
        if (name.equalsIgnoreCase(SHARES_GROUP)) {
            throw new Invalid(what, name, "another name; this one is reserved for the files of shares");
        }
        if (id.equals(Optional.of(SHARES_GID))) {
            throw Invalid.of(
                    "ID", what + " " + name, SHARES_GID, "another ID; this one is reserved for " + SHARES_GROUP);
        }
    }

    /** The accounts cannot tell this, because a member that was installed later has none for the removed users. */
    private static void needOwnUid(GroupUser user, List<GroupUser> known) {
        for (GroupUser other : known) {
            if (other.uid() == user.uid() && !other.name().equals(user.name())) {
                throw Invalid.of(
                        "ID",
                        "user " + user.name(),
                        user.uid(),
                        "another ID; the files of user " + other.name() + " have this one");
            }
        }
    }

    private static void needOwnGid(String name, long gid, List<GroupUser> known) {
        if (known.stream().noneMatch(other -> Objects.equals(other.groups().get(name), gid))) {
            known.stream()
                    .flatMap(other -> other.groups().entrySet().stream())
                    .filter(other -> other.getValue() == gid)
                    .findFirst()
                    .ifPresent(other -> {
                        throw Invalid.of(
                                "ID",
                                "Unix group " + name,
                                gid,
                                "another ID; the files of Unix group " + other.getKey() + " have this one");
                    });
        }
    }

    private static GroupUser adopted(UnixAccounts.User user, UnixAccounts here) {
        String primary = here.group(user.gid()).map(UnixAccounts.Group::name).orElse(user.name());
        Map<String, Long> groups = new TreeMap<>(Map.of(primary, user.gid()));
        here.groups().stream()
                .filter(group -> group.members().contains(user.name()) && group.gid() != SHARES_GID)
                .filter(group -> group.gid() >= FIRST_ORDINARY_ID || group.gid() == USERS || user.createdByAgent())
                .forEach(group -> groups.put(group.name(), group.gid()));
        List<String> own = groups.keySet().stream()
                .filter(group -> !user.createdByAgent() && !group.equals(primary))
                .toList();
        return new GroupUser(user.name(), user.uid(), primary, groups, List.of(), own);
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
                throw Invalid.of(
                        "ID", "Unix group " + name, given.get(), existing.get() + ", the ID that it already has");
            }
            needUnreserved("Unix group", name, existing.or(() -> given));
            existing.or(() -> given).ifPresent(gid -> needOwnGid(name, gid, all));
            groups.put(name, existing.or(() -> given).orElseGet(() -> unusedId(here, all)));
        });
        List<String> adopted =
                user.adoptedGroups().stream().filter(groups::containsKey).toList();
        return new GroupUser(
                user.name(), user.uid(), user.primaryGroup(), groups, List.copyOf(former), adopted, user.disabled());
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
                    "a group with a volume to store the passwords; to create one, run: sfo volume create");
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
        return ShareLimits.sendable(ofAnySize(group, changed));
    }

    static GroupDefinition ofAnySize(GroupDefinition group, GroupUser changed) {
        return group.withUsers(
                Stream.concat(others(group, changed.name()), Stream.of(changed))
                        .sorted(Comparator.comparing(GroupUser::name))
                        .toList(),
                otherRemoved(group, changed).toList());
    }

    public static GroupDefinition withDisabled(GroupDefinition group, String name, boolean disabled) {
        return replacing(group, need(group, name).withDisabled(Optional.of(disabled)));
    }

    /** @param record what to remember of the user; see {@link #toRemember} */
    public static GroupDefinition without(GroupDefinition group, String name, Optional<GroupUser> record) {
        return group.withUsers(
                others(group, name).toList(),
                record.map(user -> Stream.concat(otherRemoved(group, user), Stream.of(user))
                                .toList())
                        .orElse(group.removedUsers()));
    }

    /** The user, or else the Unix account of a user who was added with smbpasswd. Root and nobody cannot be users. */
    public static Optional<GroupUser> toRemember(GroupDefinition group, String name, UnixAccounts here) {
        return group.users().stream()
                .filter(user -> user.name().equals(name))
                .findFirst()
                .or(() -> here.user(name)
                        .filter(user -> GroupUser.isId(user.uid()) && GroupUser.isId(user.gid()))
                        .map(user -> adopted(user, here)));
    }

    private static Stream<GroupUser> otherRemoved(GroupDefinition group, GroupUser user) {
        return group.removedUsers().stream()
                .filter(other -> !other.name().equals(user.name()) || other.uid() != user.uid());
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

    /**
     * The accounts of all groups of which {@code self} is a member. These groups share one account for each name, so it
     * stays in a Unix group while any of them grants that.
     */
    public static Kept kept(String self, Collection<GroupDefinition> groups) {
        List<GroupDefinition> own = groups.stream()
                .filter(group -> group.members().contains(self))
                .sorted(Comparator.comparing(GroupDefinition::name))
                .toList();
        List<GroupUser> users = own.stream()
                .flatMap(group -> Permissions.accounts(group).stream())
                .toList();
        Set<List<String>> granted = users.stream()
                .flatMap(user -> user.groups().keySet().stream().map(group -> List.of(user.name(), group)))
                .collect(Collectors.toSet());
        UnaryOperator<GroupUser> agreed = user -> user.withFormerGroups(user.formerGroups().stream()
                .filter(group -> !granted.contains(List.of(user.name(), group)))
                .toList());
        return new Kept(
                users.stream().map(agreed).distinct().toList(),
                own.stream()
                        .flatMap(group -> group.removedUsers().stream())
                        .map(GroupUser::withoutGivenGroups)
                        .map(agreed)
                        .filter(user -> !user.formerGroups().isEmpty())
                        .toList());
    }

    /** The commands that end the memberships which other failover groups still grant to the user. */
    public static List<String> toLeaveElsewhere(
            String group, String name, List<String> left, List<GroupDefinition> known) {
        return known.stream()
                .filter(other -> !other.name().equals(group))
                .flatMap(other -> other.users().stream()
                        .filter(user -> user.name().equals(name))
                        .flatMap(user -> user.supplementaryGroups().stream().filter(left::contains))
                        .map(unix -> "sfo user set " + other.name() + " " + name + " --remove-group " + unix))
                .toList();
    }
}
