package sfo.agent.cli.command;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Parameters;

/** Base class of the subcommands that prompt for the group if it is not given. */
public abstract class OnOptionalGroup extends Subcommand {
    @Parameters(arity = "0..1", paramLabel = "GROUP", description = "The group's name.")
    protected @Nullable String group;
}
