package sfo.agent.cli;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;
import sfo.agent.cli.command.Console;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.command.Session;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.model.Claim;
import sfo.protocol.model.ShellWord;

/** Runs a command that an operator has typed, and adds it to the history if it may have changed something. */
final class RecordedCommand {
    /** These change nothing, or their operations are in the history already. */
    private static final Set<String> UNRECORDED = Set.of(
            "failover",
            "undo",
            "move",
            "drill",
            "resume",
            "adopt",
            "check",
            "plan",
            "switch group",
            "snapshot browse",
            "snapshot restore",
            "alert test",
            "dashboard ca",
            "backup export",
            "support-bundle");

    private static final Set<ExitCode> UNCHANGED = Set.of(ExitCode.USAGE, ExitCode.REFUSED, ExitCode.BUSY);
    private static final Set<String> OMITTED = Set.of("--reason", "--json", "--yes", "--verbose");

    /** Only these options' values are recorded, because others can hold a secret, such as a webhook's URL. */
    private static final Set<String> WITH_VALUES = Set.of(
            "--write",
            "--read",
            "--client",
            "--initiator",
            "--group",
            "--remove-group",
            "--uid",
            "--volume",
            "--path",
            "--size",
            "--member",
            "--to",
            "--lease",
            "--auto-failover");

    private static final int LONGEST = 500;

    private RecordedCommand() {}

    /** Has the same contract as {@link CommandRunner#run}. */
    static int run(List<String> arguments, Session session) {
        Instant started = session.now();
        int exit;
        try {
            exit = CommandRunner.run(arguments, session);
        } catch (Console.Gone e) {
            if (session.answer().isPresent()) {
                add(session, started, session.answer().get().exit());
            } else {
                add(session, started, "INTERRUPTED", "The operator disconnected. The change may have been made.");
            }
            throw e;
        }
        add(session, started, CommandRunner.exitCode(exit));
        return exit;
    }

    private static void add(Session session, Instant started, ExitCode exit) {
        if (exit == ExitCode.DONE) {
            add(session, started, "DONE", "");
        } else if (!UNCHANGED.contains(exit)) {
            add(session, started, "FAILED", session.answer().map(Answer::text).orElse(""));
        }
    }

    private static void add(Session session, Instant started, String state, String outcome) {
        // The dashboard records its own actions.
        if (session.operator("").uid() == ReadOnlyCommands.NOBODY
                || session.command().filter(RecordedCommand::isChange).isEmpty()) {
            return;
        }
        ParseResult parsed = session.command().orElseThrow();
        String reason = shortened(parsed.matchedOptionValue("--reason", ""));
        String line = shortened(line(parsed));
        try {
            session.operations()
                    .failovers()
                    .addToHistory(new Views.SagaView(
                            "command-" + UUID.randomUUID(),
                            group(parsed),
                            name(parsed),
                            Claim.NONE,
                            state,
                            session.operator("").user(),
                            (reason.isEmpty() ? line : reason + " (" + line + ")")
                                    + (outcome.isEmpty() ? "" : ": " + shortened(outcome)),
                            started,
                            Optional.of(session.now()),
                            List.of(),
                            Optional.empty(),
                            List.of()));
        } catch (Session.NotReady e) {
            LoggerFactory.getLogger(RecordedCommand.class).warn("The history omits \"{}\": {}", line, e.getMessage());
        }
    }

    private static boolean isChange(ParseResult parsed) {
        String name = name(parsed);
        return !(parsed.commandSpec().userObject() instanceof Look)
                && !UNRECORDED.contains(name)
                && !name.endsWith(" show")
                && !name.endsWith(" list")
                && !parsed.matchedOptionValue("--dry-run", false);
    }

    private static String name(ParseResult parsed) {
        return parsed.commandSpec().qualifiedName().substring("sfo ".length());
    }

    /** Empty if the command line does not name a group. */
    private static String group(ParseResult parsed) {
        if (parsed.matchedPositionals().isEmpty()) {
            return "";
        }
        String label = parsed.matchedPositionals().getFirst().paramLabel();
        List<String> words = parsed.matchedPositionals().getFirst().originalStringValues();
        boolean named = label.startsWith("GROUP")
                || (label.startsWith("[GROUP")
                        && (words.size() > 1 || words.getFirst().contains("/")));
        return named ? words.getFirst().split("/", -1)[0] : "";
    }

    private static String line(ParseResult parsed) {
        List<String> words = new ArrayList<>(List.of("sfo", name(parsed)));
        parsed.matchedPositionals().stream().distinct().forEach(positional -> words.add(values(positional, "")));
        for (OptionSpec option : parsed.matchedOptionsSet()) {
            String name = option.longestName();
            if (WITH_VALUES.contains(name)) {
                words.add(values(option, name + " "));
            } else if (!OMITTED.contains(name)) {
                words.add(option.arity().max() == 0 ? name : name + " ...");
            }
        }
        return String.join(" ", words);
    }

    private static String values(ArgSpec argument, String prefix) {
        return argument.originalStringValues().stream()
                .map(value -> prefix + ShellWord.of(value))
                .collect(Collectors.joining(" "));
    }

    private static String shortened(String text) {
        String oneLine = text.replaceAll("\\p{Cc}+", " ").strip();
        return oneLine.codePointCount(0, oneLine.length()) <= LONGEST
                ? oneLine
                : oneLine.substring(0, oneLine.offsetByCodePoints(0, LONGEST)) + "...";
    }
}
