package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A user of a group's shares. Every member keeps a Unix account with these names and IDs. The SMB password is stored on the
 * group's first volume, never here.
 *
 * @param primaryGroup one of {@code groups}
 * @param groups the ID of each Unix group of the user, by name
 * @param formerGroups the Unix groups that the user was taken out of; members remove these memberships and no others
 */
public record GroupUser(
        String name,
        long uid,
        String primaryGroup,
        Map<String, Long> groups,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> formerGroups) {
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

    /** @throws Invalid unless {@code value} can be the name of a Unix user or group */
    public static String name(String what, String value) {
        if (!NAME.matcher(value).matches()) {
            throw new Invalid(what, value, "1 to 32 letters, digits, '_', '.' and '-', beginning with a letter or '_'");
        }
        return value;
    }

    private static void id(String what, long id) {
        if (id < 1 || id == NOBODY || id == NOBODY + 1 || id > Integer.MAX_VALUE) {
            throw new Invalid(
                    what, id, "1 to " + Integer.MAX_VALUE + ", except 65534 and 65535; root and nobody cannot be used");
        }
    }

    /** The ID of the primary group. */
    public long gid() {
        return groups.getOrDefault(primaryGroup, NOBODY);
    }

    /** The other groups, sorted. */
    public List<String> supplementaryGroups() {
        return groups.keySet().stream()
                .filter(group -> !group.equals(primaryGroup))
                .sorted()
                .toList();
    }
}
