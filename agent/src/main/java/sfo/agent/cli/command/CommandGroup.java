package sfo.agent.cli.command;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** A command that only groups subcommands. If no subcommand is given, it lists them in a usage error. */
public abstract class CommandGroup implements Runnable {
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help and exit.")
    boolean help;

    @Spec
    CommandSpec spec = CommandSpec.create();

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
