package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.UnixAccounts;

/** Decides what a list of users changes in a group. It adds users and memberships, and never removes any. */
public final class UserImportRules {
    /** A line of the list. Its names are in lower case. */
    public record Row(int line, String name, Optional<Long> uid, Map<String, Optional<Long>> groups) {}

    /** @param users what each row's user will be */
    public record Plan(GroupDefinition before, GroupDefinition after, Map<Row, GroupUser> users) {
        public GroupUser user(Row row) {
            return Objects.requireNonNull(users.get(row));
        }

        public Set<String> names() {
            return users.values().stream().map(GroupUser::name).collect(Collectors.toSet());
        }

        /** The users who are new or join a Unix group. */
        public List<GroupUser> changed() {
            return users.values().stream()
                    .filter(user -> !before.users().contains(user))
                    .toList();
        }

        /** @throws Invalid if the users were changed since the plan was made */
        public GroupDefinition applyTo(GroupDefinition group) {
            if (!UserRules.everyone(List.of(group)).equals(UserRules.everyone(List.of(before)))) {
                throw Invalid.option(
                        "FILE",
                        "another command has changed the users of group " + group.name() + ". Repeat the import");
            }
            return ShareLimits.sendable(group.withUsers(after.users(), after.removedUsers()));
        }
    }

    private UserImportRules() {}

    /** @throws Invalid for the first row that {@code sfo user add} or {@code sfo user set} would refuse */
    public static Plan plan(GroupDefinition group, List<Row> rows, UnixAccounts here, List<GroupDefinition> known) {
        List<GroupUser> everyone = UserRules.everyone(known);
        Map<String, String> userNames = spellings(Stream.concat(
                everyone.stream().map(GroupUser::name), here.users().stream().map(UnixAccounts.User::name)));
        Map<String, String> groupNames = spellings(Stream.concat(
                everyone.stream().flatMap(user -> user.groups().keySet().stream()),
                here.groups().stream().map(UnixAccounts.Group::name)));
        Map<Row, GroupUser> users = new LinkedHashMap<>();
        GroupDefinition draft = group;
        // Rows with an ID come first, so that no other row is given that ID.
        for (Row row : rows.stream()
                .sorted(Comparator.comparing(row -> row.uid().isEmpty()))
                .toList()) {
            Map<String, Optional<Long>> groups = new TreeMap<>();
            row.groups().forEach((name, gid) -> groups.put(groupNames.getOrDefault(name, name), gid));
            List<GroupDefinition> all = new ArrayList<>(known);
            all.removeIf(other -> other.name().equals(group.name()));
            all.add(draft);
            try {
                GroupUser user = user(
                        draft,
                        new Requests.NewUser(
                                group.name(), userNames.getOrDefault(row.name(), row.name()), row.uid(), groups),
                        here,
                        all);
                draft = UserRules.ofAnySize(draft, user);
                users.put(row, user);
            } catch (Invalid e) {
                throw atLine(row.line(), String.valueOf(e.getMessage()));
            }
        }
        return new Plan(group, ShareLimits.sendable(draft), users);
    }

    /** The existing names, by their lower case. */
    private static Map<String, String> spellings(Stream<String> names) {
        Map<String, String> spellings = new HashMap<>();
        names.forEach(name -> spellings.putIfAbsent(name.toLowerCase(Locale.ROOT), name));
        return spellings;
    }

    private static GroupUser user(
            GroupDefinition group, Requests.NewUser asked, UnixAccounts here, List<GroupDefinition> known) {
        if (group.users().stream().noneMatch(user -> user.name().equals(asked.name()))) {
            return UserRules.made(group, asked, here, known);
        }
        GroupUser user = UserRules.need(group, asked.name());
        if (asked.uid().filter(uid -> uid != user.uid()).isPresent()) {
            throw new Invalid(
                    "uid", asked.uid().get(), user.uid() + ", the ID that user " + user.name() + " already has");
        }
        return UserRules.withGroups(user, asked.groups(), List.of(), here, UserRules.everyone(known));
    }

    public static Invalid atLine(int line, String cause) {
        return Invalid.option("FILE", "line " + line + ": " + cause + ". Nothing was imported.");
    }
}
