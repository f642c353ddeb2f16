package sfo.agent.cli.command;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import sfo.protocol.model.Invalid;

/** What the commands that can do without a majority have in common. */
public final class Overrides {
    /** What the operator vouches for. The simulator checks that nothing is lost under these conditions. */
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

    /** Also shown with {@code -y}, because the conditions extend beyond the command. */
    public static void showConditions(Subcommand command) {
        if (!command.json) {
            command.session().console.err("warning: " + CONDITIONS + "\n");
        }
    }
}
