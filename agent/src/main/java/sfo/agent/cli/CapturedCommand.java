package sfo.agent.cli;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import sfo.agent.cli.command.Console;
import sfo.agent.cli.command.Session;
import sfo.agent.operations.Operations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;

/**
 * The result of a command that was run for a user interface other than the terminal. The caller must validate the
 * arguments.
 *
 * @param output what a terminal would have shown
 */
public record CapturedCommand(Answer answer, String output) {

    /**
     * Blocks until the command ends, or the limit is reached. The command cannot prompt or read files. If it is forwarded
     * to the active appliance, its answer has only an exit code, a text and the invalid argument.
     *
     * @param password what the command reads for {@code --password -}
     */
    public static CapturedCommand run(
            List<String> arguments,
            Optional<String> password,
            Supplier<Operations> operations,
            String user,
            int width,
            Optional<Duration> limit) {
        CompletableFuture<Void> gone = new CompletableFuture<>();
        CapturedConsole console = new CapturedConsole(
                width,
                limit.map(time -> gone.completeOnTimeout(null, time.toMillis(), TimeUnit.MILLISECONDS))
                        .orElse(gone),
                Optional.empty());
        console.secret = password;
        Session session = new Session(console, operations, ReadOnlyCommands.NOBODY, user, Clock.systemUTC());
        try {
            ExitCode exit = CommandRunner.exitCode(CommandForwarder.run(arguments, session));
            String output = console.out.toString() + console.err;
            return new CapturedCommand(
                    session.answer()
                            .orElseGet(() -> new Answer(exit, output, List.of(), Optional.empty(), session.problem())),
                    output);
        } catch (Console.Gone e) {
            String text = "The command did not finish in time. Try again.";
            return new CapturedCommand(Answer.of(ExitCode.BUSY, text), text);
        }
    }
}
