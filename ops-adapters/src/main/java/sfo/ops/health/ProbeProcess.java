package sfo.ops.health;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Streaming;

/**
 * The child process that performs the probes' I/O on one volume; see {@code volume-probe.c}. It is reused, because
 * starting a command would cost far more than the probe itself. It starts with the first request, and ends when no
 * request has arrived for a while.
 */
final class ProbeProcess {
    /** How long an unused process is kept. This exceeds the interval between two requests for an idle volume. */
    static final Duration LINGER = Duration.ofSeconds(15);

    private static final Path ROOT = Path.of("/");

    enum Request {
        WRITE('w'),
        WRITE_QUIETLY('q'),
        KEEP('k'),
        OPEN('o'),
        CREATE('c'),
        ACCESS('a'),
        SPACE('s'),
        READ_EXT4('E'),
        READ_XFS('X'),
        READ_BTRFS('B'),
        READ_ZFS('Z');

        private final char letter;

        Request(char letter) {
            this.letter = letter;
        }

        String text(long number, Path path) {
            return letter + Long.toString(number) + path.toAbsolutePath() + '\0';
        }
    }

    /** @param error the system's error text; empty after a success */
    record Reply(String result, String error) {
        static Reply of(String line) {
            return line.startsWith("+") ? new Reply(line.substring(1), "") : new Reply("", line.substring(1));
        }

        boolean ok() {
            return error.isEmpty();
        }
    }

    private record Child(Streaming process, BufferedReader replies) {
        /** Sends a request and returns the reply; empty if the process has ended. */
        Optional<Reply> ask(Request request, long number, Path path) {
            try {
                process.input().write(request.text(number, path).getBytes(StandardCharsets.UTF_8));
                process.input().flush();
                return Optional.ofNullable(replies.readLine()).map(Reply::of);
            } catch (IOException ended) {
                return Optional.empty();
            }
        }
    }

    private final Exec exec;
    private final Duration linger;
    private final ReentrantLock lock = new ReentrantLock();
    private @Nullable Child child;
    private boolean used;

    ProbeProcess(Exec exec, Duration linger) {
        this.exec = exec;
        this.linger = linger;
    }

    Reply ask(Request request, Path path) throws HostException {
        return ask(request, 0, path);
    }

    /**
     * Sends a request, starting the process if necessary. There is no time limit, because a mirror may hold back a
     * write indefinitely.
     */
    Reply ask(Request request, long number, Path path) throws HostException {
        lock.lock();
        try {
            used = true;
            // Replace a process that was killed between two probes, so that its death is not reported as a volume
            // fault.
            if (child == null || child.ask(Request.ACCESS, 0, ROOT).isEmpty()) {
                child = start();
            }
            // The request itself is never repeated, because the process may have been killed to free the volume.
            return child.ask(request, number, path).orElse(new Reply("", "the probe was killed"));
        } finally {
            lock.unlock();
        }
    }

    private Child start() throws HostException {
        Streaming process = exec.stream(List.of(Bundled.VOLUME_PROBE.path()));
        Child started =
                new Child(process, new BufferedReader(new InputStreamReader(process.output(), StandardCharsets.UTF_8)));
        endWhenUnused(started);
        return started;
    }

    private void endWhenUnused(Child watched) {
        CompletableFuture.delayedExecutor(linger.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> {
                    if (retire(watched)) {
                        // The end of its input would tell the process that the agent has ended.
                        watched.process.close();
                    } else {
                        endWhenUnused(watched);
                    }
                });
    }

    /**
     * Retires the process if it has been unused since the last call, and returns whether it is retired. Returns false
     * at once while a request is running, because the request may hang.
     */
    private boolean retire(Child watched) {
        if (!lock.tryLock()) {
            return false;
        }
        try {
            if (watched.equals(child)) {
                child = used ? child : null;
                used = false;
            }
            return !watched.equals(child);
        } finally {
            lock.unlock();
        }
    }
}
