package sfo.ops.exec;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/**
 * Suspends I/O briefly, and ensures that it is resumed even after a timeout or a crash.
 *
 * <p>A guard process, which the agent never kills, runs the suspend and resume commands. It resumes the I/O when the
 * work ends, when the agent dies, or at a time limit. If the guard is killed, the agent starts another guard. If both
 * the guard and the agent are killed, {@link #recover} resumes the I/O.
 *
 * @param record a file in the run directory that exists while this class may have the I/O suspended
 */
public record Suspension(Exec exec, Path record) {
    private static final Logger LOG = LoggerFactory.getLogger(Suspension.class);
    private static final String GUARD = "suspension-guard.sh";
    private static final Duration RESUME_LIMIT = Duration.ofSeconds(10);
    /** Effectively unlimited, because a killed guard's command can block for as long as the disk does. */
    private static final Duration RECOVERY_WAIT = Duration.ofDays(365);

    /** @param limit after this long, {@code resume} runs even though the work has not ended */
    public record Commands(List<String> suspend, List<String> resume, Duration limit) {}

    @FunctionalInterface
    public interface Work<T> {
        T run() throws HostException;
    }

    /** The suspend command failed or missed the deadline, and the work has not begun. */
    public static final class NotSuspended extends HostException {
        private static final long serialVersionUID = 1L;

        NotSuspended(HostException cause) {
            super(String.valueOf(cause.getMessage()), cause);
        }
    }

    /** Runs the work while I/O is suspended. If the suspend command refuses, the resume command is not run. */
    public <T> T during(Commands commands, Call call, Work<T> work) throws HostException {
        Streaming guard = suspend(commands, call);
        T result;
        try {
            result = work.run();
        } catch (HostException | RuntimeException e) {
            try {
                resume(guard, commands);
            } catch (HostException alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        }
        resume(guard, commands);
        return result;
    }

    /** Resumes, in the background, what a killed guard has left suspended. Call it when the agent starts. */
    public void recover() {
        try {
            if (Files.exists(record)) {
                LOG.info("Ending the interrupted suspension that is recorded in {}", record);
                startGuard(RECOVERY_WAIT, List.of()).endInput();
            }
        } catch (HostException e) {
            LOG.error("Cannot end the suspension; run: xargs -0 -a {} env", record, e);
        }
    }

    private Streaming suspend(Commands commands, Call call) throws HostException {
        String name = String.join(" ", commands.suspend());
        call.check("starting " + name);
        List<String> suspend = exec.substituted(commands.suspend());
        List<String> arguments = new ArrayList<>(List.of(seconds(commands.limit()), String.valueOf(suspend.size())));
        arguments.addAll(suspend);
        arguments.addAll(exec.substituted(commands.resume()));
        Streaming guard = startGuard(call.left(), arguments).named(name);
        try {
            guard.awaitOutput(call);
            return guard;
        } catch (HostException e) {
            guard.endInput();
            throw new NotSuspended(e);
        }
    }

    private static void resume(Streaming guard, Commands commands) throws HostException {
        guard.named(String.join(" ", commands.resume())).end(Call.within(RESUME_LIMIT));
    }

    private Streaming startGuard(Duration lockWait, List<String> arguments) throws HostException {
        List<String> argv = new ArrayList<>(List.of("setsid", "--wait", "bash", "-c"));
        try (InputStream script = Suspension.class.getResourceAsStream(GUARD)) {
            if (script == null) {
                throw new HostException("the bundled script " + GUARD + " is missing; reinstall the agent package");
            }
            argv.add(new String(script.readAllBytes(), StandardCharsets.UTF_8));
            Files.createDirectories(record.resolveSibling(""));
        } catch (IOException e) {
            throw new HostException("cannot prepare " + record + ": " + e, e);
        }
        argv.addAll(List.of(GUARD, record.toString(), seconds(lockWait)));
        argv.addAll(arguments);
        // Use a plain Exec: tests substitute the guard's commands, not the guard itself.
        Streaming guard = new Exec().stream(argv);
        guard.whenKilled(this::recover);
        return guard;
    }

    private static String seconds(Duration duration) {
        return String.valueOf(Math.max(1, duration.toSeconds()));
    }
}
