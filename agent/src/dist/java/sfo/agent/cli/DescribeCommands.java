package sfo.agent.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.codegen.docgen.manpage.ManPageGenerator;
import sfo.agent.demo.Demo;

/** Writes the sources of the man pages and the bash completion into a directory. Runs only during the build. */
final class DescribeCommands {
    private DescribeCommands() {}

    public static void main(String[] args) throws IOException {
        Path out = Path.of(args[0]);
        CommandLine sfo = CommandRunner.tree(80, subcommand -> {});
        // Replace the demo's placeholder, which has no options, with the real command. The command tree has only a
        // placeholder because the launcher runs the demo as a separate program.
        CommandSpec root = sfo.getCommandSpec();
        root.removeSubcommand("demo");
        root.addSubcommand("demo", new CommandLine(Demo.class).setCommandName("demo"));

        // Remove the #! line, because the completion file is sourced, never executed.
        Files.writeString(
                out.resolve("completion"), AutoComplete.bash("sfo", sfo).replaceFirst("^#!.*\n", ""));
        System.exit(ManPageGenerator.generateManPage(out.resolve("adoc").toFile(), null, new boolean[0], false, root));
    }
}
