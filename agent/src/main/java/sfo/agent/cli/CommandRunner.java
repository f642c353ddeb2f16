package sfo.agent.cli;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Clock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.Console;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.operations.Operations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.json.Json;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Problem;
import sfo.protocol.model.Reason;

/** Entry point of the {@code sfo} command line: parses the arguments, runs the subcommand and reports errors. */
public final class CommandRunner {
    private static final Logger LOG = LoggerFactory.getLogger(CommandRunner.class);

    private static final Map<String, String> EXIT_CODES = new LinkedHashMap<>();

    static {
        EXIT_CODES.put("0", "Success");
        EXIT_CODES.put("2", "Invalid arguments: unknown command or option, bad or missing value");
        EXIT_CODES.put("3", "Refused; no changes were made");
        EXIT_CODES.put("4", "Failed; all changes were rolled back");
        EXIT_CODES.put("5", "Needs attention; the output lists each problem and how to repair it");
        EXIT_CODES.put("6", "The agent is not running or not responding");
        EXIT_CODES.put(
                "7",
                "Busy: another operation is running, another appliance claimed the group first, or the agent is"
                        + " starting or overloaded");
        EXIT_CODES.put("130", "Detached with Ctrl-C; the operation continues in the agent");
    }

    @Command(
            name = "sfo",
            synopsisSubcommandLabel = "COMMAND",
            description = {
                "Failover for storage appliances. When an appliance fails, a standby takes over its volumes,"
                        + " shares, IP addresses and MAC address in one transaction that either completes or is rolled back.",
                "",
                "Everyday commands:",
                "  sfo status             Show the state of all groups",
                "  sfo alert list         List what needs attention",
                "  sfo history            Show what happened, and who did it",
                "  sfo clients            List who is connected",
                "  sfo share create       Share a directory over SMB or NFS",
                "  sfo user add           Add a user",
                "  sfo snapshot restore   Get files back from a snapshot",
                "  sfo volume grow        Enlarge a volume",
                "  sfo check              Check whether a failover would succeed now",
                "  sfo move               Move a group to its standby, such as for maintenance",
                "  sfo failover           Take over from a failed appliance (run on the standby)",
                "  sfo undo               Fail back after the failed appliance has returned"
            },
            footer = {
                "",
                "Getting started:",
                "  sfo demo             Try a failover on this machine, without root",
                "  sfo init             Set up the first appliance",
                "  sfo join TOKEN       Set up each further appliance",
                "  sfo group create     Create a group interactively",
                "",
                "Every command accepts -h. Commands are sent to the agent on this appliance, which runs them.",
                "The default control socket is /run/sfo/control.sock. To use another, pass --socket PATH or set"
                        + " SFO_SOCKET.",
                "NexentaStor's NMC syntax also works, such as: setup group simple-failover NAME failover"
            })
    static final class Root extends CommandGroup {
        /** Declared for the help page: {@link Aliases} rewrites it to the {@code version} command. */
        @CommandLine.Option(
                names = {"-V", "--version"},
                description = "Print the version and exit.")
        boolean version;
    }

    private CommandRunner() {}

    /**
     * Runs one command line.
     *
     * @param supplier throws IllegalStateException while the agent has no operations
     * @return the exit code
     * @throws Console.Gone if the operator disconnected before it finished
     */
    public static int run(List<String> argv, Console console, Supplier<Operations> supplier, int uid, String user) {
        return run(argv, new Session(console, supplier, uid, user, Clock.systemUTC()));
    }

    static int run(List<String> argv, Session session) {
        boolean json = argv.contains("--json");
        List<String> said = Aliases.rewrite(argv);
        CommandLine words = tree(said, session.console.width(), verb -> verb.session = session);
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        words.setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
        words.setParameterExceptionHandler((e, args) -> {
            if (e.getArgSpec() instanceof CommandLine.Model.OptionSpec option) {
                session.rejected(new Problem(
                        option.longestName(), Objects.requireNonNullElse(e.getValue(), ""), Suggestions.explain(e)));
            }
            return usage(e, err);
        });
        List<Console.Gone> left = new ArrayList<>();
        List<Reason> reasons = new ArrayList<>();
        words.setExecutionExceptionHandler((e, line, parsed) -> {
            if (e instanceof Console.Gone gone) {
                // Rethrow this later, because picocli swallows exceptions from a handler.
                left.add(gone);
                return ExitCode.DONE.code();
            }
            reasons.addAll(Invalid.reasons(e));
            Invalid.problem(e).ifPresent(session::rejected);
            return failed(e, line, err, session);
        });
        int exit = words.execute(said.toArray(new String[0]));
        if (!left.isEmpty()) {
            throw left.get(0);
        }
        session.console.out(out.toString());
        if (err.getBuffer().length() > 0) {
            if (json) {
                session.json(new Answer(
                        exitCode(exit), err.toString().strip(), reasons, Optional.empty(), session.problem()));
            } else {
                session.console.err(err.toString());
            }
        }
        return exit;
    }

    /** The innermost subcommand with its arguments. Runs nothing. */
    static CommandLine.ParseResult parse(List<String> argv) {
        List<String> rewritten = Aliases.rewrite(argv);
        CommandLine.ParseResult parsed =
                tree(rewritten, 80, subcommand -> {}).parseArgs(rewritten.toArray(String[]::new));
        while (parsed.hasSubcommand()) {
            parsed = parsed.subcommand();
        }
        return parsed;
    }

    private static int usage(CommandLine.ParameterException e, StringWriter err) {
        PrintWriter text = new PrintWriter(err);
        String name = e.getCommandLine().getCommandSpec().qualifiedName();
        text.println(name + ": " + Suggestions.explain(e));
        text.println("See: " + name + " -h");
        text.flush();
        return ExitCode.USAGE.code();
    }

    private static int failed(Exception e, CommandLine line, StringWriter err, Session session) {
        String name = line.getCommandSpec().qualifiedName();
        if (e instanceof Invalid || e instanceof Session.Usage) {
            err.write(name + ": " + e.getMessage() + "\nSee: " + name + " -h\n");
            return ExitCode.USAGE.code();
        }
        if (e instanceof Session.NotReady) {
            err.write(name + ": " + e.getMessage() + "\n");
            return ExitCode.BUSY.code();
        }
        Throwable cause = e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
        if (Stream.iterate(cause, Objects::nonNull, Throwable::getCause).anyMatch(TimeoutException.class::isInstance)) {
            LOG.warn("{} (uid {}) timed out: {}", name, session.operator("").uid(), cause.toString());
            err.write(name
                    + ": timed out waiting for the agent. The host is overloaded, or a disk or an external command is"
                    + " hanging. Running operations continue.\nTo check their state, run: sfo status\n");
            return ExitCode.BUSY.code();
        }
        LOG.error("{} (uid {}) failed", name, session.operator("").uid(), cause);
        err.write(name + ": internal error in the agent: " + cause
                + "\nThe agent's log has the details. To check the current state, run: sfo status\n");
        return ExitCode.NEEDS_ATTENTION.code();
    }

    static ExitCode exitCode(int code) {
        for (ExitCode exit : ExitCode.values()) {
            if (exit.code() == code) {
                return exit;
            }
        }
        throw new IllegalArgumentException("no exit code " + code);
    }

    static CommandLine tree(int width, Consumer<Subcommand> each) {
        return tree(List.of(), width, each);
    }

    /** Builds only the subcommand that the arguments name, because building all takes longer than most requests. */
    private static CommandLine tree(List<String> argv, int width, Consumer<Subcommand> each) {
        CommandLine.IFactory factory = new CommandLine.IFactory() {
            @Override
            public <K> K create(Class<K> type) throws Exception {
                K made = CommandLine.defaultFactory().create(type);
                if (made instanceof Subcommand verb) {
                    each.accept(verb);
                }
                return made;
            }
        };
        CommandLine root = CommandSections.commands()
                .filter(verb -> !argv.isEmpty() && isNamed(verb.getAnnotation(Command.class), argv.get(0)))
                .findFirst()
                .map(verb -> new CommandLine(
                                CommandLine.Model.CommandSpec.create().name("sfo"), factory)
                        .addSubcommand(new CommandLine(verb, factory)))
                .orElseGet(() -> wholeTree(factory));
        // An argument that starts with "@", such as a --reason, must not make the agent read a file.
        root.setExpandAtFiles(false);
        root.registerConverter(Integer.class, CommandRunner::wholeNumber)
                .registerConverter(int.class, CommandRunner::wholeNumber);
        configure(root, width);
        return root;
    }

    private static Integer wholeNumber(String text) {
        try {
            return Integer.valueOf(text);
        } catch (NumberFormatException e) {
            throw new CommandLine.TypeConversionException(
                    "\"" + text + "\": expected a whole number of at most 9 digits");
        }
    }

    private static CommandLine wholeTree(CommandLine.IFactory factory) {
        CommandLine root = new CommandLine(Root.class, factory);
        CommandSections.commands().forEach(subcommand -> root.addSubcommand(new CommandLine(subcommand, factory)));
        root.getHelpSectionMap()
                .put(CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST, CommandSections::render);
        return root;
    }

    private static boolean isNamed(Command command, String name) {
        return command.name().equals(name) || List.of(command.aliases()).contains(name);
    }

    private static void configure(CommandLine line, int width) {
        line.getCommandSpec()
                .usageMessage()
                .width(Math.max(60, Math.min(width, 100)))
                .synopsisHeading("")
                .descriptionHeading("%n")
                .parameterListHeading("%n")
                .optionListHeading("%n")
                .commandListHeading("%n")
                .exitCodeListHeading("%nExit codes:%n")
                .exitCodeList(EXIT_CODES);
        line.setColorScheme(CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF));
        line.getSubcommands().values().forEach(sub -> configure(sub, width));
    }

    /** Loads the parser and JSON classes, so that the first command is fast. */
    public static void warmUp() {
        CommandLine words = tree(List.of("status"), 80, verb -> {});
        words.parseArgs("status", "--json");
        Json.text(Answer.done(words.getUsageMessage()));
    }

    /** Runs the commands that need no agent: {@code -h}, {@code help} and {@code version}. */
    public static void main(String[] args) {
        CommandLine words = tree(Integer.getInteger("sfo.width", 80), verb -> {});
        StringWriter err = new StringWriter();
        words.setParameterExceptionHandler((e, line) -> {
            int exit = usage(e, err);
            System.err.print(err);
            return exit;
        });
        System.exit(words.execute(Aliases.rewrite(List.of(args)).toArray(new String[0])));
    }
}
