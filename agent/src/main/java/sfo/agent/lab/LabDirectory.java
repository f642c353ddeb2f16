package sfo.agent.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * A lab's uniquely named directory. It records the PID and start time of its owner and of each lab process. A later lab
 * can then clean up after a killed lab without touching unrelated processes.
 */
public final class LabDirectory implements AutoCloseable {
    private static final String PREFIX = "sfo-lab-";
    private static final String OWNER = "owner";
    private static final String PROCESSES = "processes";

    /**
     * The maximum length of the parent directory's path, because a control socket's path is limited to about 100 bytes.
     * The default temporary directory of macOS is too long.
     */
    private static final int LONGEST_PARENT = 50;

    private final Path path;
    private final boolean keep;

    private LabDirectory(Path path, boolean keep) {
        this.path = path;
        this.keep = keep;
    }

    /** Removes the leftovers of killed labs, and creates a directory. With {@code keep}, it survives {@link #close}. */
    public static LabDirectory make(boolean keep) throws IOException {
        Path parent = Path.of(System.getProperty("java.io.tmpdir", "/tmp")).toRealPath();
        if (parent.toString().length() > LONGEST_PARENT) {
            parent = Path.of("/tmp").toRealPath();
        }
        removeStale(parent);
        LabDirectory folder = new LabDirectory(Files.createTempDirectory(parent, PREFIX), keep);
        Files.writeString(folder.path.resolve(OWNER), identity(ProcessHandle.current()) + "\n");
        return folder;
    }

    public Path path() {
        return path;
    }

    public Path resolve(String name) {
        return path.resolve(name);
    }

    /** Registers a process to be killed when the lab closes. */
    public void owns(ProcessHandle process) throws IOException {
        Files.writeString(
                path.resolve(PROCESSES),
                identity(process) + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    private static String identity(ProcessHandle process) {
        long start = process.info()
                .startInstant()
                .map(java.time.Instant::toEpochMilli)
                .orElse(0L);
        return process.pid() + " " + start;
    }

    /** The process that a recorded line identifies; empty if it has exited or its ID was reused. */
    private static Optional<ProcessHandle> alive(String line) {
        String pid = line.strip().split(" ", 2)[0];
        if (!pid.matches("\\d{1,18}")) {
            return Optional.empty();
        }
        return ProcessHandle.of(Long.parseLong(pid))
                .filter(ProcessHandle::isAlive)
                .filter(p -> identity(p).equals(line.strip()));
    }

    private static void removeStale(Path parent) throws IOException {
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(parent, PREFIX + "*")) {
            for (Path folder : folders) {
                Optional<String> owner = read(folder.resolve(OWNER)).filter(line -> line.endsWith("\n"));
                // Skip a directory without a complete owner line: it is still being created, or is not a lab's.
                if (owner.isPresent() && alive(owner.get()).isEmpty()) {
                    System.err.println("removing the leftovers of a killed lab in " + folder);
                    new LabDirectory(folder, false).close();
                }
            }
        }
    }

    private static Optional<String> read(Path file) throws IOException {
        try {
            return Optional.of(Files.readString(file));
        } catch (NoSuchFileException | java.nio.file.AccessDeniedException notOurs) {
            return Optional.empty();
        }
    }

    /** Kills the lab's processes and removes the directory. */
    @Override
    public void close() {
        try {
            for (String line : read(path.resolve(PROCESSES)).orElse("").lines().toList()) {
                alive(line).ifPresent(LabDirectory::end);
            }
            if (keep) {
                // Delete the owner file, so that later labs do not remove the kept directory as a leftover.
                Files.deleteIfExists(path.resolve(OWNER));
            } else {
                removeWhileClientsEnd();
            }
        } catch (IOException | UncheckedIOException e) {
            System.err.println("cannot remove " + path + ": " + e + "; remove it by hand");
        }
    }

    /** Retries, because a client that was interrupted during a request may create one more file. */
    private void removeWhileClientsEnd() throws IOException {
        for (int left = 20; ; left--) {
            try {
                remove();
                return;
            } catch (DirectoryNotEmptyException e) {
                if (left == 0) {
                    throw e;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
        }
    }

    private void remove() throws IOException {
        if (!Files.exists(path)) {
            return;
        }
        List<Path> all;
        try (Stream<Path> walk = Files.walk(path)) {
            // Delete the owner file last, so that the next lab can finish an interrupted removal.
            all = walk.sorted(Comparator.reverseOrder())
                    .filter(p -> !p.equals(path) && !p.equals(path.resolve(OWNER)))
                    .toList();
        }
        for (Path one : all) {
            Files.deleteIfExists(one);
        }
        Files.deleteIfExists(path.resolve(OWNER));
        Files.deleteIfExists(path);
    }

    private static void end(ProcessHandle process) {
        process.destroyForcibly();
        try {
            var _ = process.onExit().get(5, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (java.util.concurrent.ExecutionException | java.util.concurrent.TimeoutException e) {
            System.err.println("cannot stop lab process " + process.pid() + ": " + e);
        }
    }
}
