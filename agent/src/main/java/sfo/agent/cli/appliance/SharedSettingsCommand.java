package sfo.agent.cli.appliance;

import java.util.List;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Table;
import sfo.agent.operations.SharedSettingsOperations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.Invalid;

/** Base class of the commands that change a setting of all appliances. */
abstract class SharedSettingsCommand extends Subcommand {
    /** The exit code is 5 unless the settings are in effect everywhere. */
    static Answer answer(SharedSettingsOperations.Result result, String done, Object body) {
        List<String> behind = result.appliances().stream()
                .filter(outcome -> !outcome.problem().isEmpty())
                .map(SharedSettingsOperations.Outcome::appliance)
                .toList();
        return behind.isEmpty()
                ? Answer.done(result.changed() ? done : "Nothing had to be changed.", body)
                : Answer.of(
                                ExitCode.NEEDS_ATTENTION,
                                "The settings are not in effect on " + String.join(", ", behind)
                                        + ". The agents try again every minute. To check, repeat the command.")
                        .with(body);
    }

    final String table(List<SharedSettingsOperations.Outcome> appliances) {
        Table table = new Table("  ");
        appliances.forEach(one -> table.row(
                one.problem().isEmpty() ? "ok" : "FAIL",
                one.appliance(),
                one.problem().isEmpty() ? one.url() : one.problem()));
        return table.text(width());
    }

    static int port(String option, int value) {
        if (value < 1 || value > 65535) {
            throw new Invalid(option, value, "a TCP port, 1 to 65535");
        }
        return value;
    }
}
