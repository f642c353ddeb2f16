package sfo.agent.cli.command;

import java.util.function.UnaryOperator;
import picocli.CommandLine.Option;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.GroupDefinition;

/** The {@code --dry-run} option of the commands that change one share, user, target, snapshot or job. */
public final class DryRun {
    @Option(names = "--dry-run", description = "Check the request and describe it without making changes.")
    public boolean on;

    /** Answers with the plan if the change is valid, the group is served here and its members have what it needs. */
    public static Answer of(Subcommand command, String group, UnaryOperator<GroupDefinition> change, String plan) {
        Answer checked = command.await(command.operations().groups().checkChange(group, change));
        return checked.exit() == ExitCode.DONE
                ? Answer.done(plan + "\nDry run. No changes were made.").besides(checked.reasons())
                : checked;
    }

    /** For a request that leaves the group's definition as it is. */
    public static Answer of(Subcommand command, String group, String plan) {
        return of(command, group, UnaryOperator.identity(), plan);
    }
}
