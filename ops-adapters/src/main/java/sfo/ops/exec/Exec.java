package sfo.ops.exec;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;

/**
 * Runs commands from argument lists, with limits on their time and output. Apart from the demo's lab, the product
 * starts all its processes here. Repairs and resizes are never killed at a limit; see {@link CommandKind}.
 */
public final class Exec {
    /** The output limit in bytes. An ordinary command that exceeds it is killed, and its call fails. */
    public static final int MAX_OUTPUT = 8 << 20;

    private static final String TAG = "SFO_STEP";
    /** The environment variable that identifies one command and all its descendants, even in other sessions. */
    private static final String RUN = "SFO_RUN";

    /** Distinguishes this agent from an earlier one with the same process ID, whose servers may still run. */
    private static final String THIS_JVM = ProcessHandle.current().pid() + "-" + System.nanoTime() + "-";

    private static final AtomicLong RUNS = new AtomicLong();
    /** The time allowed for killing the children of a failed command. */
    private static final Duration GRACE = Duration.ofSeconds(2);

    /**
     * A wrapper that protects a command from signals to the agent's process group, and from SIGPIPE after the agent has
     * exited.
     */
    private static final List<String> SHIELD = List.of("setsid", "--wait", "env", "--ignore-signal=PIPE");

    private static final ExecutorService PIPES = DaemonThreads.pool("exec-pipe");

    static {
        ProcessStarts.chooseMechanism();
    }

    private final UnaryOperator<List<String>> started;

    public Exec() {
        this(argv -> argv);
    }

    /** @param started rewrites each command line, so that tests can substitute failing tools */
    public Exec(UnaryOperator<List<String>> started) {
        this.started = started;
    }

    /** A command that ended: exit code, standard output and standard error as UTF-8. */
    public record Output(int exit, String out, String err) {
        public boolean ok() {
            return exit == 0;
        }
    }

    /**
     * Runs a command, and returns its output whatever the exit code.
     *
     * @throws HostException if it is missing, times out, prints too much, or leaves a child holding its output open;
     *     all its processes are then killed, unless it is a repair or a resize
     */
    public Output run(Call call, List<String> argv, String stdin) throws HostException {
        CommandKind kind = CommandKind.of(argv);
        if (kind == CommandKind.REPAIR || kind == CommandKind.CHECK) {
            TaggedProcesses.awaitWorkOn(device(argv), call);
        }
        return runAll(kind == CommandKind.CHECK ? call.whileProgressing() : call, List.of(argv), stdin, kind);
    }

    private static String device(List<String> argv) {
        return argv.get(argv.size() - 1);
    }

    List<String> substituted(List<String> argv) {
        return started.apply(argv);
    }

    /**
     * Runs {@code from | into}, without a limit on the piped data. Returns the second command's output and the errors
     * of both. The exit code is that of the second command, unless only the first command failed.
     *
     * @throws HostException as {@link #run} does
     */
    public Output pipe(Call call, List<String> from, List<String> into) throws HostException {
        return runAll(call, List.of(from, into), "", CommandKind.ORDINARY);
    }

    private Output runAll(Call call, List<List<String>> commands, String stdin, CommandKind kind) throws HostException {
        String words = commands.stream().map(argv -> String.join(" ", argv)).collect(Collectors.joining(" | "));
        String run = THIS_JVM + RUNS.incrementAndGet();
        List<Process> processes =
                Io.TERSE.get("cannot start " + commands.get(0).get(0), () -> start(commands, call.tag(), run, kind));
        Process last = processes.get(processes.size() - 1);
        Call watched = processes.size() > 1 && call.watchesProgress()
                ? call.whileProgressing(() -> IoCounters.consumedBy(last))
                : call;
        try {
            CompletableFuture<String> out = read(last.getInputStream(), last, kind);
            List<CompletableFuture<String>> errors = new ArrayList<>();
            processes.forEach(process -> errors.add(read(process.getErrorStream(), process, kind)));
            CompletableFuture<Void> in = write(processes.get(0).getOutputStream(), stdin);
            int exit = 0;
            StringBuilder err = new StringBuilder();
            boolean copies = processes.size() > 1 || commands.get(0).get(0).equals("rsync");
            Runnable eachSecond = copies ? () -> reportCopy(last, call) : () -> {};
            for (Process process : processes) {
                if (kind == CommandKind.REPAIR) {
                    process.waitFor();
                } else if (!exitsInTime(process, watched, eachSecond)) {
                    throw new HostException("timed out while running " + words, new TimeoutException());
                }
                exit = process.exitValue() == 0 ? exit : process.exitValue();
            }
            afterExit(in, run);
            for (CompletableFuture<String> error : errors) {
                err.append(afterExit(error, run));
            }
            return new Output(exit, afterExit(out, run), err.toString());
        } catch (HostException e) {
            throw ended(processes, run, kind, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ended(processes, run, kind, new HostException("interrupted while running " + words, e));
        } catch (ExecutionException e) {
            throw ended(processes, run, kind, new HostException("cannot read the output of " + words + ": " + e, e));
        } catch (TimeoutException e) {
            String why = " exited with status " + last.exitValue() + ", but a child process is keeping its output open";
            throw ended(processes, run, kind, new HostException(words + why, e));
        }
    }

    /**
     * Waits for a pipe of a command that has exited. If the command has left no child, the delay is this process's own,
     * as on an overloaded host, so the wait is longer.
     */
    static <T> T afterExit(Future<T> pipe, String run)
            throws HostException, InterruptedException, ExecutionException, TimeoutException {
        try {
            return pipe.get(1, TimeUnit.SECONDS);
        } catch (TimeoutException late) {
            if (!TaggedProcesses.carriers(RUN, run).isEmpty()) {
                throw late;
            }
            return pipe.get(20, TimeUnit.SECONDS);
        }
    }

    private static void reportCopy(Process process, Call call) {
        long mebibytes = IoCounters.mostConsumedInTree(process) >> 20;
        if (mebibytes > 0) {
            call.progress().accept(mebibytes + " MiB read");
        }
    }

    static boolean exitsInTime(Process process, Call call, Runnable eachSecond) throws InterruptedException {
        Call watched = call.watchesProgress() ? call.whileProgressing(() -> IoCounters.ofTree(process)) : call;
        return watched.watch().await(nanos -> {
            if (process.waitFor(Math.min(nanos, TimeUnit.SECONDS.toNanos(1)), TimeUnit.NANOSECONDS)) {
                return true;
            }
            eachSecond.run();
            return false;
        });
    }

    private List<Process> start(List<List<String>> commands, String tag, String run, CommandKind kind)
            throws IOException {
        List<ProcessBuilder> builders = new ArrayList<>();
        for (List<String> argv : commands) {
            ProcessBuilder builder = new ProcessBuilder(started.apply(argv));
            builder.environment().put("LC_ALL", "C");
            builder.environment().put(TAG, tag);
            builder.environment().put(RUN, run);
            if (kind.mustFinish()) {
                builder.command(shielded(builder.command()));
                builder.environment().put(TaggedProcesses.MUST_FINISH, device(argv));
            }
            builders.add(builder);
        }
        return ProcessStarts.run(
                () -> builders.size() == 1 ? List.of(builders.get(0).start()) : ProcessBuilder.startPipeline(builders));
    }

    private static List<String> shielded(List<String> argv) throws IOException {
        // Check that the program exists first: the wrapper's exit code for a missing program could be mistaken for the
        // result of a file system check.
        Path program = find(argv.get(0)).orElseThrow(() -> new IOException("the command is not installed"));
        List<String> shielded = new ArrayList<>(SHIELD);
        shielded.add(program.toString());
        shielded.addAll(argv.subList(1, argv.size()));
        return shielded;
    }

    /** Kills the processes and their descendants unless they must finish, and returns the exception to throw. */
    private static HostException ended(List<Process> processes, String run, CommandKind kind, HostException why) {
        if (kind.mustFinish()) {
            return new HostException(why.getMessage() + "; the command was left to finish", why);
        }
        processes.forEach(Process::destroyForcibly);
        try {
            TaggedProcesses.endAll(RUN, run, Call.within(GRACE));
        } catch (HostException left) {
            why.addSuppressed(left);
        }
        return why;
    }

    /**
     * Runs a command and returns its standard output.
     *
     * @throws HostException with its error text if the exit code is not 0
     */
    public String need(Call call, List<String> argv, String stdin) throws HostException {
        Output output = run(call, argv, stdin);
        if (!output.ok()) {
            String words = ToolOutput.summary(output.err().isBlank() ? output.out() : output.err());
            throw new HostException(String.join(" ", argv) + " exited with status " + output.exit()
                    + (words.isEmpty() ? "" : ": " + words));
        }
        return output.out();
    }

    public String need(Call call, String... argv) throws HostException {
        return need(call, List.of(argv), "");
    }

    /** Like {@link #need}, but also fails if the command prints anything. */
    public void tell(Call call, String... argv) throws HostException {
        String said = need(call, argv);
        if (!said.isEmpty()) {
            throw new HostException(String.join(" ", argv) + " printed unexpected output: " + ToolOutput.summary(said));
        }
    }

    public Output run(Call call, String... argv) throws HostException {
        return run(call, List.of(argv), "");
    }

    /**
     * Starts a daemon in a new session, with its output going to {@code log}. The daemon outlives the agent and carries
     * no step's tag. This method does not wait until the daemon is ready, so the caller must check that.
     */
    public void daemon(List<String> argv, Map<String, String> environment, Path log) throws HostException {
        List<String> session = new ArrayList<>(List.of("setsid", "--fork"));
        session.addAll(started.apply(argv));
        ProcessBuilder builder = new ProcessBuilder(session);
        builder.environment().remove(TAG);
        builder.environment().remove(RUN);
        // Do not pass on the malloc arena limit that the launcher sets to keep the agent small. A server with many
        // clients needs the default.
        builder.environment().remove("MALLOC_ARENA_MAX");
        builder.environment().put("LC_ALL", "C");
        builder.environment().putAll(environment);
        builder.redirectInput(ProcessBuilder.Redirect.from(new java.io.File("/dev/null")));
        builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.redirectErrorStream(true);
        try {
            Process process = ProcessStarts.run(builder::start);
            if (!process.waitFor(10, TimeUnit.SECONDS) || process.exitValue() != 0) {
                process.destroyForcibly();
                throw new HostException("cannot start " + argv.get(0) + ", see " + log);
            }
        } catch (IOException e) {
            throw new HostException("cannot start " + argv.get(0) + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted while starting " + argv.get(0), e);
        }
    }

    /**
     * Starts a command that prints one event per line. It ends with the agent, or when the returned process is
     * destroyed.
     *
     * @param line called on a dedicated thread
     */
    public Process follow(List<String> argv, Consumer<String> line) throws HostException {
        return Io.TERSE.get("cannot start " + argv.get(0), () -> {
            ProcessBuilder builder =
                    new ProcessBuilder(started.apply(argv)).redirectError(ProcessBuilder.Redirect.DISCARD);
            builder.environment().put("LC_ALL", "C");
            Process process = ProcessStarts.run(builder::start);
            thread(() -> {
                try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
                    out.lines().forEach(line);
                } catch (IOException | UncheckedIOException unread) {
                    process.destroy(); // The caller notices that the process has ended.
                }
            });
            return process;
        });
    }

    /** Starts a command whose input or output is too large for memory. */
    public Streaming stream(List<String> argv) throws HostException {
        return Io.TERSE.get("cannot start " + argv.get(0), () -> {
            ProcessBuilder builder = new ProcessBuilder(started.apply(argv));
            builder.environment().put("LC_ALL", "C");
            Process process = ProcessStarts.run(builder::start);
            return new Streaming(
                    String.join(" ", argv), process, read(process.getErrorStream(), process, CommandKind.ORDINARY));
        });
    }

    /** Finds an executable on the PATH, in the sbin directories, or at its absolute path. */
    public static Optional<Path> find(String tool) {
        String path = System.getenv().getOrDefault("PATH", "") + ":/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin";
        return Stream.of(path.split(":"))
                .filter(folder -> !folder.isEmpty())
                .map(folder -> Path.of(folder).resolve(tool))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Kills what a step with this tag left running, but waits for a repair or a resize. Returns the number of processes. */
    public int endOrphans(String tag, Call call) throws HostException {
        return TaggedProcesses.endAll(TAG, tag, call);
    }

    private static CompletableFuture<String> read(InputStream stream, Process process, CommandKind kind) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try (stream) {
                        return kind.printsReport() ? AbridgedOutput.read(stream) : readWhole(stream, process);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                Exec::thread);
    }

    private static String readWhole(InputStream stream, Process process) throws IOException {
        byte[] bytes = stream.readNBytes(MAX_OUTPUT + 1);
        if (bytes.length > MAX_OUTPUT) {
            process.destroyForcibly();
            throw new IOException("more than " + MAX_OUTPUT + " bytes");
        }
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private static CompletableFuture<Void> write(OutputStream stream, String text) {
        if (text.isEmpty()) {
            try {
                stream.close();
            } catch (IOException closedByTheCommand) {
                // The command need not read its input.
            }
            return CompletableFuture.completedFuture(null);
        }
        return CompletableFuture.runAsync(
                () -> {
                    try (stream) {
                        stream.write(text.getBytes(StandardCharsets.UTF_8));
                    } catch (IOException closedByTheCommand) {
                        // The exit code reports any failure.
                    }
                },
                Exec::thread);
    }

    static void thread(Runnable work) {
        PIPES.execute(work);
    }
}
