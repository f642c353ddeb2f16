package sfo.agent.cli.command;

import picocli.CommandLine.Parameters;

/** Base class of the subcommands whose first argument must be a group's name. */
public abstract class OnGroup extends Subcommand {
    @Parameters(index = "0", paramLabel = "GROUP", description = "The group's name.")
    protected String group = "";
}
