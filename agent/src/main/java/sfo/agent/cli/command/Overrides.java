package sfo.agent.cli.command;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import sfo.protocol.model.Invalid;

/** Shared code of the commands that can override the need for a majority. */
public final class Overrides {
    /**
     * The conditions that the operator must guarantee for an override. The simulator verifies that no data is lost as
     * long as they hold.
     */
    public static final String CONDITIONS =
            "The override is safe only if the appliances that do not respond are powered off, and none of them has taken the group over."
                    + " Start them one at a time, and only while this appliance and its agent are running and reachable.";

    private Overrides() {}

    public static Optional<String> reason(@Nullable String typed) {
        if (typed != null && typed.isBlank()) {
            throw new Invalid("--override", typed, "a written reason, for the history");
        }
        return Optional.ofNullable(typed);
    }

    /** Prints the conditions even with {@code -y}, because they must still hold after the command ends. */
    public static void showConditions(Subcommand command) {
        if (!command.json) {
            command.session().console.err("warning: " + CONDITIONS + "\n");
        }
    }
}
