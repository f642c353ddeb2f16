package sfo.agent.web;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.ShellWord;

/**
 * An action requested from the dashboard. Only these fields reach the command line, so no request can add an option
 * such as {@code --override} or {@code --accept-loss}.
 *
 * @param fields those of a {@link StorageAction}
 * @param hash the hash of the plan that the operator confirmed; like the reason, it is needed only to run the action
 * @param width the width of the plan's text in columns; 0 for the default
 */
record Action(
        @Nullable String action,
        @Nullable String group,
        @Nullable String appliance,
        @Nullable String plugin,
        @Nullable Map<String, String> fields,
        @Nullable String hash,
        @Nullable String reason,
        int width) {
    private static final int LONGEST_REASON = 500;
    private static final int DEFAULT_WIDTH = 72;

    Optional<StorageAction> storage() {
        return StorageAction.named(text(action));
    }

    /**
     * @param more further options
     * @throws Invalid if a field is missing or is not a name
     */
    List<String> arguments(List<String> more) {
        return storage()
                .map(form -> form.arguments(groupName(), values(), more))
                .orElseGet(() -> Stream.concat(operatorArguments().stream(), more.stream())
                        .toList());
    }

    /** The equivalent command line, which prompts for any password. */
    String command() {
        return arguments(List.of()).stream().map(ShellWord::of).collect(Collectors.joining(" ", "sfo ", ""));
    }

    Optional<String> password() {
        return storage()
                .filter(form -> form.fields().contains(Field.PASSWORD))
                .map(form -> values().getOrDefault(Field.PASSWORD.key(), ""));
    }

    Map<String, String> values() {
        Map<String, String> given = new HashMap<>(Objects.requireNonNullElse(fields, Map.of()));
        given.values().removeIf(Objects::isNull);
        return given;
    }

    /** Leaves out the fields, which may hold a password. */
    @Override
    public String toString() {
        return text(action);
    }

    private List<String> operatorArguments() {
        return switch (text(action)) {
            case "failover", "undo", "drill" -> List.of(text(action), groupName());
            case "move" -> List.of("move", groupName(), "--to", applianceName());
            case "maintenance-on" -> List.of("maintenance", "on", applianceName());
            case "maintenance-off" -> List.of("maintenance", "off", applianceName());
            case "plugin-install" -> List.of("plugin", "install", pluginName());
            case "plugin-remove" -> List.of("plugin", "remove", pluginName());
            default ->
                throw new Invalid(
                        "action",
                        text(action),
                        "failover, undo, move, drill, maintenance-on, maintenance-off, plugin-install, plugin-remove, or a storage action such as share-create");
        };
    }

    /** The action's group; empty if it has none. */
    String groupOrNone() {
        return storage().isEmpty() && text(action).contains("-") ? "" : groupName();
    }

    int columns() {
        return width == 0 ? DEFAULT_WIDTH : Math.max(40, Math.min(width, 200));
    }

    String checkedReason() {
        String given = text(reason).strip();
        if ((given.isEmpty() && storage().isEmpty())
                || given.length() > LONGEST_REASON
                || given.chars().anyMatch(Character::isISOControl)) {
            throw new Invalid("reason", given, "one line of 1 to " + LONGEST_REASON + " characters, for the history");
        }
        return given;
    }

    private String groupName() {
        return Names.name("group", text(group));
    }

    private String applianceName() {
        return Names.appliance("appliance", text(appliance));
    }

    private String pluginName() {
        if (!text(plugin).matches("[A-Za-z][\\w-]{0,63}")) {
            throw new Invalid("plugin", text(plugin), "a name from: sfo plugin list");
        }
        return text(plugin);
    }

    private static String text(@Nullable String field) {
        return Objects.requireNonNullElse(field, "");
    }
}
