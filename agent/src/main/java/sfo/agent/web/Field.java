package sfo.agent.web;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Problem;
import sfo.protocol.model.Rights;

/** A field of a {@link StorageAction}. The command validates its value; this only keeps it from meaning more than it should. */
enum Field {
    NAME("share", "SMB share", "NFS share", "user", "target", "snapshot", "job"),
    VOLUME,
    PROTOCOL,
    PATH("directory"),
    TO,
    START,
    ACCESS,
    GUEST,
    HOMES,
    AUDIT,
    LOGON,
    SERVER_NAME,
    RECYCLE,
    QUOTA,
    READ("rights", "user or group", "readers"),
    WRITE("rights", "user or group"),
    GROUPS("Unix group"),
    REMOVE_GROUPS("--remove-group"),
    AUDIENCE,
    CLIENTS("client", "--client", "client option", "address", "mask"),
    INITIATORS("initiator", "--initiator"),
    SIZE,
    LUN("LUN"),
    SCHEDULE("--at"),
    KEEP("retention", "number of snapshots to keep"),
    KEEP_DAYS("days to keep"),
    PASSWORD;

    /** The subjects of a {@link Problem} that belong to this field, besides its key and the option of that name. */
    @SuppressWarnings("ImmutableEnumChecker")
    private final List<String> subjects;

    Field(String... subjects) {
        this.subjects = List.of(subjects);
    }

    String key() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** The options for a value that is not empty. */
    List<String> options(String value) {
        return switch (this) {
            case NAME, PASSWORD -> List.of();
            case PROTOCOL -> flag(value, "smb", "nfs");
            case ACCESS -> flag(value, "read-only", "read-write");
            case GUEST -> flag(value, "guest", "no-guest");
            case READ, WRITE -> List.of("--" + key() + "=" + Rights.value(List.of(value)));
            case GROUPS -> repeated("group", value);
            case REMOVE_GROUPS -> repeated("remove-group", value);
            case HOMES -> flag(value, "homes");
            case AUDIT -> flag(value, "audit", "no-audit");
            case LOGON -> flag(value, "disable", "enable");
            case SERVER_NAME -> List.of("--server-name=" + value);
            case AUDIENCE -> flag(value, "everyone");
            case CLIENTS -> repeated("client", value);
            case INITIATORS -> repeated("initiator", value);
            case PATH, TO -> List.of("--" + key() + "=" + belowTheRoot(value));
            case SCHEDULE -> List.of("--at=" + value);
            case VOLUME, START, SIZE, LUN, KEEP, KEEP_DAYS, QUOTA, RECYCLE -> List.of("--" + key() + "=" + value);
        };
    }

    private List<String> flag(String value, String... choices) {
        if (!List.of(choices).contains(value)) {
            throw new Invalid(key(), value, String.join(" or ", choices));
        }
        return List.of("--" + value);
    }

    private static List<String> repeated(String option, String list) {
        if (list.contains("(")) {
            throw new Invalid(option, list, "no options in parentheses; those need a terminal");
        }
        return Stream.of(list.split("[\\s,]+"))
                .filter(each -> !each.isEmpty())
                .map(each -> "--" + option + "=" + each)
                .toList();
    }

    private String belowTheRoot(String path) {
        if (path.startsWith("/") || Stream.of(path.split("/")).allMatch(name -> name.isEmpty() || name.equals("."))) {
            throw new Invalid(
                    "--" + key(), path, "a path below the volume's root, without a leading slash, such as data/docs");
        }
        // A user's file can have that name too.
        if (path.equals(".sfo") || ("/" + path).contains("/.sfo/")) {
            throw new Invalid("--" + key(), path, "a path to your own data; .sfo belongs to the agent");
        }
        return path;
    }

    /** The field that a problem is about. Of those that have its subject, one that contains its value comes first. */
    static Optional<Field> blamed(List<Field> fields, Map<String, String> values, Problem problem) {
        Predicate<Field> hasValue =
                field -> values.getOrDefault(field.key(), "").contains(problem.value());
        return fields.stream()
                .filter(field -> field.subjects.contains(problem.subject())
                        || List.of(field.key(), "--" + field.key()).contains(problem.subject()))
                .max(Comparator.comparing(hasValue::test).thenComparing(Comparator.naturalOrder()));
    }
}
