package sfo.agent.cli;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.BareCommand;

/** {@code sfo help}. Needs no session, so it also works without an agent. */
@Command(
        name = "help",
        description = "Show the help for a command.",
        footer = {"", "Examples:", "  sfo help failover", "  sfo help group create"})
final class HelpCommand extends BareCommand implements Runnable {

    @Parameters(
            paramLabel = "COMMAND",
            arity = "0..*",
            description = "The command to describe. Default: list all commands.")
    List<String> names = new ArrayList<>();

    @Override
    public void run() {
        // Build the full command tree. The tree that parsed this request may contain only the help command.
        CommandLine command = CommandRunner.tree(spec.usageMessage().width(), verb -> {});
        for (String name : Aliases.rewrite(names)) {
            if (command.getSubcommands().isEmpty()) {
                break;
            }
            CommandLine subcommand = command.getSubcommands().get(name);
            if (subcommand == null) {
                throw new CommandLine.UnmatchedArgumentException(command, List.of(name));
            }
            command = subcommand;
        }
        command.usage(spec.commandLine().getOut());
    }
}
