package sfo.agent.cli;

import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.cli.command.Console;
import sfo.agent.cli.command.Session;
import sfo.agent.operations.Operations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.peer.ForwardedCommand;

/**
 * Runs the commands that other members forward. This agent checks for itself that each command is allowed, instead of
 * trusting the caller.
 */
public final class ForwardedCommands {
    static final int MAX_FILE_BYTES = 8 << 20;

    /** Large enough for a request that carries one Base64-encoded file. */
    public static final int MAX_REQUEST_BYTES = 2 * MAX_FILE_BYTES;

    private static final Logger LOG = LoggerFactory.getLogger(ForwardedCommands.class);
    private static final int MAX_COMMANDS = 32;

    private final Supplier<Operations> operations;
    private final Path scratch;
    private final Map<String, ForwardedConsole> consoles = new ConcurrentHashMap<>();

    /** @param scratch where the callers' files are kept while their commands run */
    public ForwardedCommands(Supplier<Operations> operations, Path scratch) {
        this.operations = operations;
        this.scratch = scratch;
    }

    /** Blocks for less than a second. */
    public ForwardedCommand.Events answer(String caller, ForwardedCommand request) {
        consoles.values().removeIf(ForwardedConsole::isAbandoned);
        String key = caller + " " + request.id();
        if (request.start().isPresent()) {
            return register(key, request.start().get());
        }
        ForwardedConsole console = consoles.get(key);
        if (console == null) {
            return ForwardedCommand.Events.refused("its agent has restarted, or has given the command up");
        }
        if (request.detach()) {
            console.abandon();
            return new ForwardedCommand.Events(List.of(), "");
        }
        if (console.claimStart()) {
            Thread.ofPlatform().daemon().name("sfo-forwarded").start(() -> run(caller, console));
        }
        return new ForwardedCommand.Events(console.exchange(request.received(), request.reply()), "");
    }

    private ForwardedCommand.Events register(String key, ForwardedCommand.Start start) {
        if (!ForwardingRoute.allows(start.arguments())) {
            return ForwardedCommand.Events.refused("it does not run this command for other appliances");
        }
        if (consoles.size() >= MAX_COMMANDS) {
            return ForwardedCommand.Events.refused(
                    "it already runs " + MAX_COMMANDS + " commands for other appliances");
        }
        consoles.putIfAbsent(key, new ForwardedConsole(start, scratch.resolve("forwarded-" + UUID.randomUUID())));
        return new ForwardedCommand.Events(List.of(), "");
    }

    private void run(String caller, ForwardedConsole console) {
        ForwardedCommand.Start start = console.start;
        int exit = ExitCode.NEEDS_ATTENTION.code();
        Session session =
                new Session(console, operations, start.uid(), start.user() + " on " + caller, Clock.systemUTC());
        try {
            Optional<String> refusal = ForwardingRoute.refusal(caller, start.arguments(), session);
            exit = refusal.isPresent()
                    ? CommandForwarder.print(
                            Answer.of(ExitCode.REFUSED, "Refused: " + refusal.get() + ". No changes were made."),
                            start.arguments(),
                            session)
                    : RecordedCommand.run(start.arguments(), session);
        } catch (Console.Gone e) {
            LOG.info("A command that {} forwarded has ended early: {}", caller, e.getMessage());
        } catch (RuntimeException e) {
            LOG.error("A command that {} forwarded has failed", caller, e);
            console.err("sfo: internal error in the other agent: " + e + "; see its log\n");
        } finally {
            console.end(exit, session.problem());
        }
    }
}
