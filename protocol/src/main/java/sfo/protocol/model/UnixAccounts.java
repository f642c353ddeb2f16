package sfo.protocol.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/** Entries of a host's user and group databases. */
public record UnixAccounts(List<User> users, List<Group> groups) {
    /**
     * A line of passwd(5).
     *
     * @param createdByAgent whether an agent of any release created the account for a group's user
     */
    public record User(String name, long uid, long gid, boolean createdByAgent) {}

    /** A line of group(5). */
    public record Group(String name, long gid, List<String> members) {}

    public Optional<User> user(String name) {
        return users.stream().filter(user -> user.name().equals(name)).findFirst();
    }

    public Optional<Group> group(String name) {
        return groups.stream().filter(group -> group.name().equals(name)).findFirst();
    }

    public Optional<Group> group(long gid) {
        return groups.stream().filter(group -> group.gid() == gid).findFirst();
    }

    /** Whether the user is listed as a supplementary member of the group. */
    public boolean isMember(String user, String group) {
        return group(group).filter(found -> found.members().contains(user)).isPresent();
    }

    /**
     * Describes how {@code wanted} conflicts with these accounts: a name with another ID, or an ID with another name.
     */
    public List<String> conflicts(GroupUser wanted) {
        List<String> found = new ArrayList<>();
        user(wanted.name())
                .ifPresentOrElse(
                        user -> {
                            if (user.uid() != wanted.uid()) {
                                found.add("user " + user.name() + " has ID " + user.uid() + " instead of "
                                        + wanted.uid());
                            } else if (user.gid() != wanted.gid()) {
                                found.add("user " + user.name() + " has primary group " + user.gid() + " instead of "
                                        + wanted.gid());
                            }
                        },
                        () -> users.stream()
                                .filter(user -> user.uid() == wanted.uid())
                                .forEach(user -> found.add("user ID " + user.uid() + " belongs to " + user.name())));
        new TreeMap<>(wanted.groups())
                .forEach((name, gid) -> group(name)
                        .ifPresentOrElse(
                                group -> {
                                    if (group.gid() != gid) {
                                        found.add(
                                                "Unix group " + name + " has ID " + group.gid() + " instead of " + gid);
                                    }
                                },
                                () -> group(gid)
                                        .ifPresent(other ->
                                                found.add("group ID " + gid + " belongs to " + other.name()))));
        return found;
    }

    /**
     * Whether the user and its Unix groups exist, and the user is in all of its supplementary groups and none of its
     * former groups.
     */
    public boolean has(GroupUser wanted) {
        return user(wanted.name()).isPresent()
                && wanted.groups().keySet().stream()
                        .allMatch(name -> group(name).isPresent())
                && wanted.supplementaryGroups().stream().allMatch(name -> isMember(wanted.name(), name))
                && wanted.formerGroups().stream().noneMatch(name -> isMember(wanted.name(), name));
    }
}
