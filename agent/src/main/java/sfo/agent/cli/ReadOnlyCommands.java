package sfo.agent.cli;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import sfo.agent.cli.command.Console;
import sfo.agent.operations.Operations;
import sfo.protocol.control.ExitCode;
import sfo.protocol.peer.RemoteCommand;

/**
 * Runs a command for {@code sfo switch group}. This agent checks for itself that the command is allowed, instead of
 * trusting the caller.
 */
public final class ReadOnlyCommands {
    /** The allowed commands. They change nothing, end by themselves, and have no argument that names a file. */
    static final List<String> ALLOWED = List.of(
            "status",
            "members",
            "check",
            "plan",
            "history",
            "clients",
            "version",
            "group show",
            "share list",
            "share usage",
            "target list",
            "job list",
            "job show",
            "volume show",
            "snapshot list",
            "backup list",
            "backup show",
            "backup diff",
            "checkpoint show",
            "cert show",
            "alert list",
            "plugin list");

    private static final Duration LIMIT = Duration.ofSeconds(12);
    static final int NOBODY = 65534;

    private ReadOnlyCommands() {}

    static boolean allows(List<String> arguments) {
        List<String> rewritten = Aliases.rewrite(arguments);
        return ALLOWED.stream().anyMatch(name -> Collections.indexOfSubList(rewritten, List.of(name.split(" "))) == 0);
    }

    /** Blocks until the command ends. */
    public static RemoteCommand.Output run(RemoteCommand command, Supplier<Operations> operations, String caller) {
        if (!allows(command.arguments())) {
            return new RemoteCommand.Output(
                    ExitCode.REFUSED.code(),
                    "",
                    "Only these read-only commands run for another appliance: " + String.join(", ", ALLOWED) + "\n");
        }
        CapturedConsole console = new CapturedConsole(
                Math.max(40, Math.min(command.width(), 500)),
                new CompletableFuture<Void>().completeOnTimeout(null, LIMIT.toSeconds(), TimeUnit.SECONDS),
                Optional.empty());
        try {
            int exit = CommandRunner.run(command.arguments(), console, operations, NOBODY, "appliance " + caller);
            return new RemoteCommand.Output(exit, console.out.toString(), console.err.toString());
        } catch (Console.Gone e) {
            return new RemoteCommand.Output(
                    ExitCode.BUSY.code(), "", "The command did not finish within " + LIMIT.toSeconds() + " s.\n");
        }
    }
}
