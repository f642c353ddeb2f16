package sfo.agent.cli.command;

import picocli.CommandLine;

/** A command that only groups subcommands. If no subcommand is given, it lists them in a usage error. */
public abstract class CommandGroup extends BareCommand implements Runnable {

    @Override
    public void run() {
        CommandLine line = spec.commandLine();
        throw new CommandLine.ParameterException(
                line,
                "missing command: expected one of "
                        + String.join(
                                ", ",
                                line.getSubcommands().values().stream()
                                        .map(CommandLine::getCommandName)
                                        .distinct()
                                        .toList()));
    }
}
