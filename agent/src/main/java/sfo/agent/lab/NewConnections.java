package sfo.agent.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import sfo.agent.rules.readiness.ComparisonRules.Verdict;
import sfo.ops.exec.Exec;

/**
 * A workload of new connections. Every second, a standard client connects, writes a record under a new name and reads
 * it back. An attempt is abandoned after 2 s, and later attempts run meanwhile. The number of concurrent attempts is
 * kept low enough for a small machine to serve them.
 *
 * <p>An attempt first waits until the server accepts a connection. A client whose first SYN is lost retries only after a
 * second, which would otherwise be measured as part of the outage.
 */
final class NewConnections implements Workload {
    private static final ThreadFactory DAEMONS =
            Thread.ofPlatform().daemon().name("new-connections").factory();
    private static final long PACE_MILLIS = 1000;
    private static final Duration LIMIT = Duration.ofSeconds(2);
    private static final int AT_ONCE = 3;

    /** The command lines of a client program. */
    private interface Words {
        /** Uploads the local file, then prints the uploaded copy. */
        List<List<String>> putAndGet(Path local, String name);

        /** Downloads the files into a local directory, under the same names. */
        List<List<String>> getAll(List<String> names, Path into);
    }

    private final String name;
    private final Sandbox client;
    private final Path files;
    private final Words words;
    private final BooleanSupplier accepts;
    private final long seed = System.nanoTime();
    private final IoLog log = new IoLog();
    private final AtomicLong next = new AtomicLong();
    private final ConcurrentSkipListSet<Long> acknowledged = new ConcurrentSkipListSet<>();
    private final ScheduledExecutorService pace = Executors.newSingleThreadScheduledExecutor(DAEMONS);
    private final ThreadPoolExecutor attempts = (ThreadPoolExecutor) Executors.newFixedThreadPool(AT_ONCE, DAEMONS);

    private NewConnections(String name, Sandbox client, Path files, BooleanSupplier accepts, Words words) {
        this.accepts = accepts;
        this.name = name;
        this.client = client;
        this.files = files;
        this.words = words;
    }

    static NewConnections smb(Sandbox client, String share, Path files, BooleanSupplier accepts) {
        return new NewConnections("SMB, new connections", client, files, accepts, new Words() {
            @Override
            public List<List<String>> putAndGet(Path local, String name) {
                return List.of(smbclient("put " + local + " " + name + "; get " + name + " -"));
            }

            @Override
            public List<List<String>> getAll(List<String> names, Path into) {
                return List.of(smbclient(names.stream()
                        .map(name -> "get " + name + " " + into.resolve(name))
                        .collect(Collectors.joining("; "))));
            }

            private List<String> smbclient(String command) {
                return List.of("smbclient", "-s", "/dev/null", "-E", "-N", share, "-c", command);
            }
        });
    }

    static NewConnections nfs(Sandbox client, String export, Path files, BooleanSupplier accepts) {
        return new NewConnections("NFS, new connections", client, files, accepts, new Words() {
            @Override
            public List<List<String>> putAndGet(Path local, String name) {
                String url = export + "/" + name;
                return List.of(List.of("nfs-cp", local.toString(), url), List.of("nfs-cat", url));
            }

            @Override
            public List<List<String>> getAll(List<String> names, Path into) {
                return names.stream()
                        .map(name -> List.of(
                                "nfs-cp",
                                export + "/" + name,
                                into.resolve(name).toString()))
                        .toList();
            }
        });
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public IoLog log() {
        return log;
    }

    @Override
    public void start() throws IOException {
        long begin = System.nanoTime();
        var _ = pace.scheduleWithFixedDelay(
                () -> {
                    if (attempts.getActiveCount() < AT_ONCE) {
                        awaitServer();
                        attempts.execute(() -> attempt(next.getAndIncrement()));
                    }
                },
                0,
                PACE_MILLIS,
                TimeUnit.MILLISECONDS);
        log.awaitStart(name, begin);
    }

    private void awaitServer() {
        while (!pace.isShutdown() && !accepts.getAsBoolean()) {
            LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
        }
    }

    private String file(long number) {
        return name.substring(0, 3).toLowerCase(java.util.Locale.ROOT) + "-" + number;
    }

    private void attempt(long number) {
        byte[] record = Records.of(seed, number);
        Path local = files.resolve(file(number));
        try {
            Files.write(local, record);
            String back = "";
            for (List<String> argv : words.putAndGet(local, file(number))) {
                Exec.Output output = client.run(LIMIT, argv, "");
                if (!output.ok()) {
                    throw new IOException(argv.get(0) + " exited with " + output.exit() + ": "
                            + (output.err() + output.out()).strip());
                }
                back = output.out();
            }
            if (!back.contains(new String(record, java.nio.charset.StandardCharsets.US_ASCII))) {
                throw new IOException("record " + number + " was read back with different content: " + back);
            }
            acknowledged.add(number);
            log.good(System.nanoTime());
        } catch (IOException e) {
            log.failed(String.valueOf(e.getMessage()));
        } finally {
            delete(local);
        }
    }

    private void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            log.failed("cannot remove " + file + ": " + e);
        }
    }

    @Override
    public void stop() {
        pace.shutdownNow();
        attempts.shutdown();
        awaitAttempts();
    }

    private void awaitAttempts() {
        try {
            if (!attempts.awaitTermination(10, TimeUnit.SECONDS)) {
                attempts.shutdownNow();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            attempts.shutdownNow();
        }
    }

    @Override
    public Verdict verify() throws IOException {
        List<String> lost = new ArrayList<>();
        List<Long> numbers = List.copyOf(acknowledged);
        Path copies = Files.createDirectories(files.resolve("copies"));
        String errors = "";
        for (List<String> argv : words.getAll(numbers.stream().map(this::file).toList(), copies)) {
            Exec.Output output = client.run(Duration.ofSeconds(30), argv, "");
            errors = output.ok() ? errors : (output.err() + output.out()).strip();
        }
        for (long number : numbers) {
            if (!Arrays.equals(read(copies.resolve(file(number))), Records.of(seed, number))) {
                lost.add(name + ": " + file(number) + " is missing or damaged; last error: " + errors);
            }
        }
        return new Verdict(numbers.size(), lost);
    }

    private static byte[] read(Path file) throws IOException {
        try {
            return Files.readAllBytes(file);
        } catch (NoSuchFileException none) {
            return new byte[0];
        }
    }

    @Override
    public void close() {
        pace.shutdownNow();
        attempts.shutdownNow();
        awaitAttempts();
    }
}
