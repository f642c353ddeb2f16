package sfo.agent.web;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;

/**
 * An action requested from the dashboard. Only these fields reach the command line, so no request can add an option
 * such as {@code --override} or {@code --accept-loss}.
 *
 * @param hash the hash of the plan that the operator confirmed; like the reason, it is needed only to run the action
 * @param width the width of the plan's text in columns; 0 for the default
 */
record Action(
        @Nullable String action,
        @Nullable String group,
        @Nullable String appliance,
        @Nullable String plugin,
        @Nullable String hash,
        @Nullable String reason,
        int width) {
    private static final int LONGEST_REASON = 500;
    private static final int DEFAULT_WIDTH = 72;

    /** @throws Invalid if a field is missing or is not a name */
    List<String> arguments() {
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
                        "failover, undo, move, drill, maintenance-on, maintenance-off, plugin-install or plugin-remove");
        };
    }

    /** The action's group; empty if it has none. */
    String groupOrNone() {
        return text(action).contains("-") ? "" : groupName();
    }

    int columns() {
        return width == 0 ? DEFAULT_WIDTH : Math.max(40, Math.min(width, 200));
    }

    String checkedReason() {
        String given = text(reason).strip();
        if (given.isEmpty() || given.length() > LONGEST_REASON || given.chars().anyMatch(Character::isISOControl)) {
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
