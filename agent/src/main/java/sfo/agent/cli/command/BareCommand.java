package sfo.agent.cli.command;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Base class of all commands. One that extends only this class needs no session, so it works without an agent. */
public abstract class BareCommand {
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help and exit.")
    boolean help;

    @Spec
    protected CommandSpec spec = CommandSpec.create();
}
