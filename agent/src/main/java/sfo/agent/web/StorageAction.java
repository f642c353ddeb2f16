package sfo.agent.web;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.Rights;

/**
 * An action that needs the storage token, and the command that its fields become.
 *
 * @param command the subcommand, with its fixed options
 */
record StorageAction(String command, List<Field> fields) {
    /** The actions that only list files. Their names are private, so the read token does not suffice. */
    static final List<String> LISTINGS = List.of("snapshot-browse", "clients", "audit");

    private static final Map<String, StorageAction> ALL = Stream.of(
                    of(
                            "share create --create-directories",
                            Field.PROTOCOL,
                            Field.VOLUME,
                            Field.PATH,
                            Field.ACCESS,
                            Field.GUEST,
                            Field.HOMES,
                            Field.AUDIT,
                            Field.RECYCLE,
                            Field.QUOTA,
                            Field.WRITE,
                            Field.READ,
                            Field.AUDIENCE,
                            Field.CLIENTS),
                    of(
                            "share set",
                            Field.PROTOCOL,
                            Field.ACCESS,
                            Field.GUEST,
                            Field.AUDIT,
                            Field.RECYCLE,
                            Field.QUOTA,
                            Field.WRITE,
                            Field.READ,
                            Field.AUDIENCE,
                            Field.CLIENTS),
                    of("share destroy", Field.PROTOCOL),
                    of("share close"),
                    new StorageAction("clients --files --json", List.of()),
                    new StorageAction("audit --limit=1000 --json", List.of()),
                    new StorageAction("group set", List.of(Field.SERVER_NAME)),
                    of("user add", Field.PASSWORD, Field.GROUPS),
                    of("user set", Field.GROUPS, Field.REMOVE_GROUPS, Field.LOGON),
                    of("user passwd", Field.PASSWORD),
                    of("user remove"),
                    of("target create", Field.VOLUME, Field.SIZE, Field.INITIATORS, Field.AUDIENCE, Field.CLIENTS),
                    of("target set", Field.INITIATORS, Field.AUDIENCE, Field.CLIENTS),
                    of("target destroy"),
                    of("target grow", Field.LUN, Field.SIZE),
                    of("snapshot create", Field.VOLUME),
                    of("snapshot browse", Field.VOLUME, Field.PATH, Field.START),
                    of("snapshot restore", Field.VOLUME, Field.PATH, Field.TO),
                    of("snapshot destroy", Field.VOLUME),
                    of("job create --snap", Field.VOLUME, Field.SCHEDULE, Field.KEEP),
                    of("job set", Field.SCHEDULE, Field.KEEP, Field.KEEP_DAYS),
                    of("job destroy"),
                    of("job run"),
                    of("job enable"),
                    of("job disable"))
            .collect(Collectors.toMap(StorageAction::name, action -> action));

    private static StorageAction of(String command, Field... fields) {
        return new StorageAction(
                command, Stream.concat(Stream.of(Field.NAME), Stream.of(fields)).toList());
    }

    static Optional<StorageAction> named(String name) {
        return Optional.ofNullable(ALL.get(name));
    }

    /** The name in the HTTP API, where the actions on jobs begin with {@code auto}. */
    private String name() {
        return command.replaceFirst(" --.*", "").replaceFirst("^job ", "auto ").replace(' ', '-');
    }

    /** @param more options of the dashboard's own */
    List<String> arguments(String group, Map<String, String> values, List<String> more) {
        List<String> keys = fields.stream().map(Field::key).toList();
        for (String key : values.keySet()) {
            if (!keys.contains(key)) {
                throw new Invalid("field", key, "one of " + String.join(", ", keys));
            }
        }
        needSomebody(values);
        List<String> words = List.of(command.split(" "));
        boolean onVolume = words.get(0).equals("snapshot");
        String owner = onVolume ? group + "/" + Names.name("volume", values.getOrDefault("volume", "")) : group;
        String name = values.getOrDefault("name", "");
        List<String> subjects = fields.contains(Field.NAME) ? List.of(owner, name) : List.of(owner);
        List<String> options = Stream.of(
                        fields.stream()
                                .filter(field -> field != Field.VOLUME || !onVolume)
                                .flatMap(field -> options(field, values).stream())
                                .toList(),
                        words.subList(2, words.size()),
                        otherRestrictions(values),
                        more)
                .flatMap(List::stream)
                .toList();
        return (name.startsWith("-")
                        ? Stream.of(words.subList(0, 2), options, List.of("--", owner, name))
                        : Stream.of(words.subList(0, 2), subjects, options))
                .flatMap(List::stream)
                .toList();
    }

    /** A target admits either clients or initiators, so choosing one kind lifts the other. */
    private List<String> otherRestrictions(Map<String, String> values) {
        if (!name().equals("target-set")) {
            return List.of();
        }
        Predicate<Field> given = field -> !options(field, values).isEmpty();
        if (given.test(Field.CLIENTS) || given.test(Field.AUDIENCE)) {
            return given.test(Field.INITIATORS) ? List.of() : List.of("--every-initiator");
        }
        if (!given.test(Field.INITIATORS)) {
            throw Invalid.option(
                    "--client", "expected clients or initiators; to admit every host, choose that as the audience");
        }
        return List.of("--everyone");
    }

    /** Without any name, the command would admit all users. */
    private void needSomebody(Map<String, String> values) {
        List<String> rights = Stream.of(Field.WRITE, Field.READ)
                .flatMap(field -> Stream.ofNullable(values.get(field.key())))
                .toList();
        // A change that gives only one list keeps the other.
        if (rights.size() > (name().equals("share-set") ? 1 : 0)
                && Rights.value(rights).isEmpty()) {
            throw new Invalid("rights", "", "at least one user or group that can write or read");
        }
    }

    private List<String> options(Field field, Map<String, String> values) {
        String value = values.getOrDefault(field.key(), "");
        boolean changed = name().equals("share-set") && values.containsKey(field.key());
        // Without a path, a restore would replace the whole volume. An empty list of rights replaces the current one.
        boolean required = (field == Field.PATH && name().equals("snapshot-restore"))
                || (changed && (field == Field.WRITE || field == Field.READ));
        List<String> options = value.isEmpty() && !required ? List.of() : field.options(value);
        if (changed && field == Field.CLIENTS && options.isEmpty()) {
            throw new Invalid(
                    "clients",
                    value,
                    "at least one address or network; to admit every host, choose that as the audience");
        }
        // These are the defaults of a new share.
        return options.stream()
                .filter(option -> changed
                        || !List.of("--read-write", "--no-guest", "--no-audit").contains(option))
                .toList();
    }
}
