package sfo.agent.cli;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.operations.Operations;
import sfo.agent.support.BundleSources;
import sfo.agent.support.SupportBundle;
import sfo.agent.support.SupportBundle.Missing;
import sfo.config.load.Settings;
import sfo.config.load.SettingsErrors;
import sfo.config.load.SettingsFile;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Systemd;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Invalid;
import sfo.protocol.peer.RemoteCommand;

/**
 * {@code sfo support-bundle}. It normally runs in the agent. If no agent answers, the launcher runs it in a separate
 * process.
 */
@Command(
        name = "support-bundle",
        description = {
            "Collect this appliance's versions, status, checks, history, settings and logs in a zip file.",
            "Keys, passwords, tokens and webhook URLs are left out; names and addresses are not. Whatever hangs is"
                    + " skipped and listed. If no agent answers, the bundle has only versions, settings and logs."
        },
        footer = {"", "Examples:", "  sfo support-bundle", "  sfo support-bundle --output /tmp/a.zip"})
final class SupportBundleCommand extends Subcommand {
    private static final String DEFAULT_CONFIG = "/etc/sfo/sfo.conf";
    private static final Path DEFAULT_RUN = Path.of("/run/sfo");
    private static final Path STANDARD_ERROR = Path.of("/proc/self/fd/2");
    private static final int WIDTH = 160;
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FILE",
            description = "Write to this file, which must not exist yet. Default: sfo-support-APPLIANCE-TIME.zip in the"
                    + " current directory.")
    @Nullable
    String output;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The settings file to read if no agent answers. Default: " + DEFAULT_CONFIG + ".")
    String config = DEFAULT_CONFIG;

    @Override
    protected Answer run() {
        BundleSources sources = session().console.isLocal() ? withoutAgent() : inAgent();
        String name = output != null
                ? output
                : "sfo-support-"
                        + sources.settings().map(s -> s.appliance() + "-").orElse("")
                        + STAMP.format(session().now()) + ".zip";
        Path file = session().console.folder().resolve(name);
        session().console.onDetach("sfo: detached; the agent continues to write " + file);
        SupportBundle.Summary summary;
        try {
            summary = SupportBundle.write(file, sources, session().now(), SupportBundle.ITEM_LIMIT);
        } catch (FileAlreadyExistsException e) {
            throw new Invalid("--output", name, "a file that does not exist yet");
        } catch (IOException e) {
            throw new Invalid("--output", name, "a file in a writable directory with free space (" + e + ")");
        }
        return Answer.done("Wrote " + summary.entries().size() + " files to " + file, summary);
    }

    private BundleSources inAgent() {
        Operations operations = operations();
        Settings settings = operations.settings();
        return new BundleSources(
                Optional.of(arguments -> ReadOnlyCommands.run(
                        new RemoteCommand(arguments, WIDTH), () -> operations, settings.appliance())),
                Optional.of(settings),
                Optional.of(settings.run()),
                journal(),
                Optional.of(STANDARD_ERROR).filter(Files::isRegularFile),
                List.of());
    }

    private BundleSources withoutAgent() {
        List<Missing> missing = new ArrayList<>();
        missing.add(new Missing("status, members, checks, history, volumes and plugins", "no agent answered"));
        Optional<Settings> settings = Optional.empty();
        Path file = session().console.folder().resolve(config);
        try {
            settings = Optional.of(SettingsFile.load(file));
        } catch (SettingsErrors e) {
            missing.add(new Missing(
                    "settings.json",
                    Files.isReadable(file)
                            ? "invalid settings: " + locations(e)
                            : "cannot read " + file + "; run as root, or pass --config FILE"));
        }
        Optional<Path> run = settings.map(Settings::run)
                .or(() -> Optional.of(DEFAULT_RUN).filter(path -> config.equals(DEFAULT_CONFIG)));
        if (run.isEmpty()) {
            missing.add(new Missing("the logs of servers and mirrors", "their directory is unknown without settings"));
        }
        return new BundleSources(Optional.empty(), settings, run, journal(), Optional.empty(), missing);
    }

    /** Lists where the errors are, without their values, which may be secrets. */
    private static String locations(SettingsErrors errors) {
        return errors.problems().stream()
                .map(problem -> problem.key() + " at " + problem.file() + ":" + problem.line())
                .collect(Collectors.joining(", "));
    }

    private static Optional<Exec> journal() {
        return Systemd.isRunning() ? Optional.of(new Exec()) : Optional.empty();
    }

    @Override
    protected String render(Object body) {
        return ((SupportBundle.Summary) body)
                .missing().stream()
                        .map(item -> "Not collected: " + item.item() + ": " + item.reason() + "\n")
                        .collect(Collectors.joining());
    }
}
