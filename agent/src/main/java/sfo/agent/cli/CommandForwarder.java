package sfo.agent.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.cli.command.Console;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.share.UserImport;
import sfo.agent.operations.Operations;
import sfo.ops.api.Call;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.peer.ForwardedCommand;

/**
 * Runs an operator's command locally, or forwards it to the appliance that {@link ForwardingRoute} selects and relays
 * its output and prompts.
 */
public final class CommandForwarder {
    private static final Logger LOG = LoggerFactory.getLogger(CommandForwarder.class);
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final ForwardedCommand.Reply NO_FILE = new ForwardedCommand.Reply(Optional.empty(), "");

    private final String id = UUID.randomUUID().toString();
    private final List<String> arguments;
    private final Session session;
    private final String appliance;

    /**
     * The command's arguments and the group file's text. The other agent may request only files that are named here.
     */
    private final List<String> mentions;

    private long received;
    private Optional<ForwardedCommand.Reply> reply = Optional.empty();

    private CommandForwarder(List<String> arguments, Session session, String appliance) {
        this.arguments = arguments;
        this.session = session;
        this.appliance = appliance;
        this.mentions = new ArrayList<>(arguments);
    }

    /** Has the same contract as {@link CommandRunner#run}. */
    public static int run(
            List<String> arguments, Console console, Supplier<Operations> operations, int uid, String user) {
        return run(arguments, new Session(console, operations, uid, user, Clock.systemUTC()));
    }

    static int run(List<String> arguments, Session session) {
        // Run the command locally if the other agent is down or too old. That is safe because nothing has started
        // there, and the local command explains why it is refused.
        return ForwardingRoute.of(arguments, session)
                .map(appliance -> new CommandForwarder(arguments, session, appliance))
                .filter(CommandForwarder::register)
                .map(CommandForwarder::relay)
                .orElseGet(() -> RecordedCommand.run(arguments, session));
    }

    /** Whether the command comes from the dashboard, which has neither files nor a terminal. */
    private boolean isCaptured() {
        return session.console instanceof CapturedConsole;
    }

    private boolean register() {
        Console console = session.console;
        Requests.Operator operator = session.operator("");
        ForwardedCommand.Start start = new ForwardedCommand.Start(
                Aliases.forPeer(arguments),
                operator.uid(),
                operator.user(),
                isCaptured() ? "/" : console.folder().toString(),
                console.canAsk(),
                console.terminal(),
                console.width());
        String refusal;
        try {
            refusal = session.await(post(Optional.of(start), false)).refusal();
        } catch (CompletionException e) {
            refusal = describe(e);
        }
        if (!arguments.contains("--json") && !(isCaptured() && refusal.isEmpty())) {
            console.err(
                    refusal.isEmpty()
                            ? "Running this on " + appliance + ".\n"
                            : "Cannot forward this command to " + appliance + ": " + refusal + ".\n");
        }
        return refusal.isEmpty();
    }

    private int relay() {
        try {
            while (true) {
                ForwardedCommand.Events next = poll();
                if (!next.refusal().isEmpty()) {
                    return lost(next.refusal());
                }
                for (ForwardedCommand.Event event : next.events()) {
                    if (event.kind() == ForwardedCommand.Kind.EXIT) {
                        event.problem().ifPresent(session::rejected);
                        return Integer.parseInt(event.text());
                    }
                    reply = show(event);
                    received++;
                }
            }
        } finally {
            // Best effort: if this request is lost, the other agent discards the command after a timeout.
            var _ = post(Optional.empty(), true);
        }
    }

    private ForwardedCommand.Events poll() {
        Call patience = Call.within(PATIENCE);
        while (true) {
            try {
                return session.await(post(Optional.empty(), false));
            } catch (CompletionException e) {
                if (patience.left().isZero()) {
                    return ForwardedCommand.Events.refused(describe(e));
                }
                session.await(new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, PAUSE.toMillis(), TimeUnit.MILLISECONDS));
            }
        }
    }

    private CompletionStage<ForwardedCommand.Events> post(Optional<ForwardedCommand.Start> start, boolean detach) {
        return session.operations()
                .peers()
                .forward(appliance, new ForwardedCommand(id, start, received, reply, detach));
    }

    private static String describe(CompletionException e) {
        return String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage());
    }

    private Optional<ForwardedCommand.Reply> show(ForwardedCommand.Event event) {
        Console console = session.console;
        switch (event.kind()) {
            case OUT -> console.out(event.text());
            case ERR -> console.err(event.text());
            case LIVE -> console.live(event.text());
            case ON_DETACH -> console.onDetach(event.text());
            case ASK -> {
                return Optional.of(new ForwardedCommand.Reply(console.ask(event.text()), ""));
            }
            case ASK_SECRET -> {
                return Optional.of(new ForwardedCommand.Reply(console.askSecret(event.text()), ""));
            }
            case FILE -> {
                return Optional.of(file(Path.of(event.text())));
            }
            case SAVE -> {
                String[] parts = event.text().split("\0", 2);
                return Optional.of(new ForwardedCommand.Reply(save(Path.of(parts[0]), parts[1]), ""));
            }
            case EXIT -> throw new IllegalArgumentException("the command has ended");
        }
        return Optional.empty();
    }

    /** Answers the other agent's request for a file. If the file is withheld, the command reports it as missing. */
    private ForwardedCommand.Reply file(Path path) {
        try {
            if (isCaptured()
                    || !isMentioned(path)
                    || !Files.isRegularFile(path)
                    || Files.size(path) > ForwardedCommands.MAX_FILE_BYTES) {
                return NO_FILE;
            }
            byte[] content = Files.readAllBytes(path);
            if (arguments.get(0).equals("apply") && mentions.size() == arguments.size()) {
                // Strip zero bytes, so that an ASCII path is also found in a UTF-16 file.
                mentions.add(new String(content, StandardCharsets.UTF_8).replace("\0", ""));
            }
            return new ForwardedCommand.Reply(
                    Optional.of(Base64.getEncoder().encodeToString(content)),
                    PosixFilePermissions.toString(Files.getPosixFilePermissions(path)));
        } catch (IOException e) {
            LOG.warn("Cannot read {} for {}: {}", path, appliance, e.toString());
            return NO_FILE;
        }
    }

    /** Returns the error, or an empty string. Only an import may create a file, and only one that it names. */
    private Optional<String> save(Path path, String secret) {
        if (isCaptured() || !importsUsers() || !isMentioned(path)) {
            return Optional.empty();
        }
        try {
            session.console.save(path.toString(), secret);
            return Optional.of("");
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private boolean importsUsers() {
        return Collections.indexOfSubList(arguments, List.of("user", "import")) == 0;
    }

    private boolean isMentioned(Path path) {
        Pattern absolute = Pattern.compile("(?<![\\w./-])" + Pattern.quote(path.toString()) + "(?![\\w./-])");
        return mentions.stream().anyMatch(text -> absolute.matcher(text).find())
                || arguments.stream()
                        .flatMap(argument -> importsUsers()
                                ? Stream.of(argument, UserImport.defaultPasswordsFile(argument))
                                : Stream.of(argument))
                        .anyMatch(argument -> session.console
                                .folder()
                                .resolve(argument.replaceFirst("^--[a-z-]+=", ""))
                                .equals(path));
    }

    private int lost(String why) {
        Answer answer = Answer.of(
                ExitCode.NEEDS_ATTENTION,
                "lost contact with " + appliance + " while it ran this command: " + why
                        + ". The change may or may not have been made. To find out, run: sfo status");
        return print(answer, arguments, session);
    }

    /** Prints a failure in the form that the arguments ask for, and returns its exit code. */
    static int print(Answer answer, List<String> arguments, Session session) {
        if (arguments.contains("--json")) {
            session.json(answer);
        } else {
            session.console.err(Render.answer(answer, session.console.width()));
        }
        return answer.exit().code();
    }
}
