package sfo.ops.volume.guard;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.exec.PidFile;
import sfo.ops.exec.Poll;
import sfo.ops.exec.ProcFs;

/**
 * One process of {@code backing-guard.c}. It outlives the agent, which finds it again through its pid file.
 */
final class GuardProcess {
    private static final Poll POLL = Poll.every(Duration.ofMillis(1));
    private static final Duration START = Duration.ofSeconds(5);

    private final Exec exec;
    private final String mode;
    private final Path folder;
    private final PidFile identity;

    /**
     * @param mode the program's first argument
     * @param folder the directory for the pid file and the log
     */
    GuardProcess(Exec exec, String mode, Path folder) {
        this.exec = exec;
        this.mode = mode;
        this.folder = folder;
        this.identity = new PidFile(
                pidFile(),
                pid -> ProcFs.read(Path.of("/proc/" + pid + "/cmdline")).contains("\0" + pidFile() + "\0"));
    }

    private Path pidFile() {
        return folder.toAbsolutePath().resolve(mode + ".pid");
    }

    private Path logFile() {
        return folder.resolve(mode + ".log");
    }

    Optional<Long> pid() {
        return identity.pid().stream().boxed().findFirst();
    }

    /** The process's warnings and errors. */
    String log() {
        return ProcFs.read(logFile()).strip();
    }

    /** Starts the process, replacing any that is running. The protection is in effect when this returns. */
    void start(Path backing, List<String> arguments, Call call) throws HostException {
        stop();
        Io.TERSE.run("cannot create " + folder, () -> Files.createDirectories(folder));
        List<String> argv = new ArrayList<>(List.of(
                Bundled.BACKING_GUARD.path(),
                mode,
                backing.toAbsolutePath().toString(),
                pidFile().toString()));
        argv.addAll(arguments);
        exec.daemon(argv, Map.of(), logFile());
        Call starting = call.atMost(START);
        while (pid().isEmpty()) {
            if (log().contains("fatal: ") || starting.left().isZero()) {
                throw new HostException("sfo-" + mode + " did not start: " + (log().isEmpty() ? "no output" : log()));
            }
            POLL.pause();
        }
    }

    /** Kills the process without waiting for it, because it may be stuck on a failed disk. */
    void stop() throws HostException {
        pid().flatMap(ProcessHandle::of).ifPresent(ProcessHandle::destroyForcibly);
        Io.TERSE.run("cannot clear " + folder, () -> {
            Files.deleteIfExists(pidFile());
            identity.forget();
            Files.deleteIfExists(logFile());
        });
    }

    /** Waits until the condition is false, or until the call's deadline. */
    static void waitWhile(BooleanSupplier condition, Call call) throws HostException {
        POLL.within(call, () -> !condition.getAsBoolean());
    }

    /**
     * Whether the process is gone or a zombie. Checking for an empty command line is not enough, because an exiting
     * process loses its command line before it closes its files.
     */
    static boolean hasExited(long pid) {
        String stat = ProcFs.read(Path.of("/proc/" + pid + "/stat"));
        return stat.isEmpty() || stat.contains(") Z ");
    }
}
