package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * A user of a group's shares. Every member keeps a Unix account with these names and IDs. The SMB password is stored on the
 * group's first volume, never here.
 *
 * @param primaryGroup one of {@code groups}
 * @param groups the ID of each Unix group of the user, by name
 * @param formerGroups the Unix groups that the user was taken out of; members remove these memberships and no others
 * @param adoptedGroups those of {@code groups} that the Unix account had before it became a user, and keeps afterwards
 * @param disabled empty if the user was never disabled or enabled; its flag in Samba's database is then left as it is
 */
public record GroupUser(
        String name,
        long uid,
        String primaryGroup,
        Map<String, Long> groups,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> formerGroups,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> adoptedGroups,

        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Boolean> disabled) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_.-]{0,31}");
    private static final long NOBODY = 65_534;

    public GroupUser {
        name("user", name);
        id("user ID of " + name, uid);
        groups.forEach((group, gid) -> id("group ID of " + name("Unix group", group), gid));
        formerGroups.forEach(group -> name("Unix group", group));
        if (!groups.containsKey(primaryGroup)) {
            throw new Invalid("primary group", primaryGroup, "one of " + String.join(", ", groups.keySet()));
        }
    }

    public GroupUser(
            String name,
            long uid,
            String primaryGroup,
            Map<String, Long> groups,
            List<String> formerGroups,
            List<String> adoptedGroups) {
        this(name, uid, primaryGroup, groups, formerGroups, adoptedGroups, Optional.empty());
    }

    /** A user who got all of its Unix groups from the agent. */
    public GroupUser(String name, long uid, String primaryGroup, Map<String, Long> groups, List<String> formerGroups) {
        this(name, uid, primaryGroup, groups, formerGroups, List.of());
    }

    public static boolean isName(String value) {
        return NAME.matcher(value).matches();
    }

    /** @throws Invalid unless {@code value} can be the name of a Unix user or group */
    public static String name(String what, String value) {
        if (!isName(value)) {
            throw new Invalid(what, value, "1 to 32 letters, digits, '_', '.' and '-', beginning with a letter or '_'");
        }
        return value;
    }

    public static boolean isId(long id) {
        return id >= 1 && id != NOBODY && id != NOBODY + 1 && id <= Integer.MAX_VALUE;
    }

    private static void id(String what, long id) {
        if (!isId(id)) {
            throw new Invalid(
                    what, id, "1 to " + Integer.MAX_VALUE + ", except 65534 and 65535; root and nobody cannot be used");
        }
    }

    /** The ID of the primary group. */
    public long gid() {
        return groups.getOrDefault(primaryGroup, NOBODY);
    }

    /** The user after leaving every Unix group that the agent gave it, except the primary one. */
    public GroupUser withoutGivenGroups() {
        Map<String, Long> kept = new TreeMap<>(groups);
        Set<String> former = new TreeSet<>(formerGroups);
        supplementaryGroups().stream()
                .filter(group -> !adoptedGroups.contains(group))
                .forEach(former::add);
        kept.keySet().removeAll(former);
        return new GroupUser(name, uid, primaryGroup, kept, List.copyOf(former), adoptedGroups);
    }

    public GroupUser withFormerGroups(List<String> changed) {
        return new GroupUser(name, uid, primaryGroup, groups, changed, adoptedGroups, disabled);
    }

    /** Forgets which of the user's Unix groups were adopted, which the previous release cannot store. */
    public GroupUser withoutAdoptedGroups() {
        return new GroupUser(name, uid, primaryGroup, groups, formerGroups, List.of(), disabled);
    }

    public GroupUser withDisabled(Optional<Boolean> changed) {
        return new GroupUser(name, uid, primaryGroup, groups, formerGroups, adoptedGroups, changed);
    }

    public boolean mayLogOn() {
        return !disabled.orElse(false);
    }

    /** The other groups, sorted. */
    public List<String> supplementaryGroups() {
        return groups.keySet().stream()
                .filter(group -> !group.equals(primaryGroup))
                .sorted()
                .toList();
    }
}
