package sfo.it.cluster.client;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import sfo.agent.lab.IoLog;
import sfo.agent.lab.Workload;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.ops.exec.Exec;

/**
 * A program on a kernel client. The test's JVM records which changes were acknowledged, so that this list survives a
 * power cut of the client.
 */
final class Application implements Workload {
    private static final String ACKNOWLEDGED = "ok ";
    private static final AtomicInteger DIRECTORIES = new AtomicInteger();

    private final Mount mount;
    private final Program program;
    private final Duration pause;
    private final String directory;
    private final IoLog log = new IoLog();
    private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    private final Thread reader = new Thread(this::readResults, "kernel client");
    private volatile Optional<Process> process = Optional.empty();

    Application(Mount mount, Program program, Duration pause) {
        this.mount = mount;
        this.program = program;
        this.pause = pause;
        this.directory = name().replace(' ', '-') + "-" + DIRECTORIES.incrementAndGet();
    }

    @Override
    public String name() {
        return mount + " " + program;
    }

    @Override
    public IoLog log() {
        return log;
    }

    Protocol protocol() {
        return mount.protocol;
    }

    void launch() {
        Path executable = NativeProgram.compile(mount.client.cluster, Application.class, "application.c", "-lsqlite3");
        List<String> command = mount.client.command(List.of(
                executable.toString(),
                program.toString(),
                mount.path() + "/" + directory,
                Long.toString(pause.toMillis())));
        process = Optional.of(Unchecked.get(new ProcessBuilder(command).redirectErrorStream(true)::start));
        reader.setDaemon(true);
        reader.start();
    }

    @Override
    public void start() {
        launch();
        Wait.until("the first change of " + name(), log::lastError, error -> log.count() > 0 || !reader.isAlive());
        if (log.count() == 0) {
            throw new AssertionError(name() + " has exited: " + log.lastError().orElse("no output"));
        }
    }

    private void readResults() {
        process.orElseThrow().inputReader(StandardCharsets.UTF_8).lines().forEach(line -> {
            if (line.startsWith(ACKNOWLEDGED)) {
                acknowledged.add(line.substring(ACKNOWLEDGED.length()));
                log.good(System.nanoTime());
            } else {
                log.failed(line);
            }
        });
    }

    @Override
    public void stop() {
        close();
        Wait.until(name() + " ends", () -> !reader.isAlive());
    }

    @Override
    public Verdict verify() {
        Exec.Output listing = mount.readAfresh("cd " + directory + "\n" + program.listChanges);
        Set<String> intact = listing.out().lines().collect(Collectors.toSet());
        String problem = listing.ok()
                ? " is missing or damaged"
                : " cannot be read: " + listing.err().strip();
        return new Verdict(
                acknowledged.size(),
                acknowledged.stream()
                        .filter(number -> !intact.contains(number))
                        .map(number -> name() + ": change " + number + problem)
                        .toList());
    }

    /** Closes the program's input, which makes it exit. A hung program ends when its client machine stops. */
    @Override
    public void close() {
        process.ifPresent(running -> Unchecked.run(running.getOutputStream()::close));
    }
}
