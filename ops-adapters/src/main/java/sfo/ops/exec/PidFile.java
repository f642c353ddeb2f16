package sfo.ops.exec;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds a daemon through its pid file, cheaply enough for every probe. After identifying the process once, this class
 * keeps its /proc/PID/cmdline open. That open file yields no data once the process has exited, even if its PID is
 * reused.
 */
public final class PidFile {
    private final Path file;
    private final LongPredicate isDaemon;
    private @Nullable RandomAccessFile commandLine;
    private long pid;

    /** @param isDaemon checks that a process is the daemon, because the ID in a stale file may have been reused */
    public PidFile(Path file, LongPredicate isDaemon) {
        this.file = file;
        this.isDaemon = isDaemon;
    }

    /** Empty if the daemon is not running, or has not written the file yet. */
    public synchronized OptionalLong pid() {
        if (file.toFile().exists() && (isRunning() || identify())) {
            return OptionalLong.of(pid);
        }
        forget();
        return OptionalLong.empty();
    }

    private boolean isRunning() {
        if (commandLine == null) {
            return false;
        }
        try {
            commandLine.seek(0);
            return commandLine.read() >= 0;
        } catch (IOException exited) {
            return false;
        }
    }

    private boolean identify() {
        forget();
        try {
            pid = Long.parseLong(Files.readString(file).strip());
            commandLine = new RandomAccessFile("/proc/" + pid + "/cmdline", "r");
            return isDaemon.test(pid);
        } catch (IOException | NumberFormatException stoppedOrStarting) {
            return false;
        }
    }

    /** Call before starting another daemon, if the last one may still be exiting. */
    public synchronized void forget() {
        try {
            if (commandLine != null) {
                commandLine.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            commandLine = null;
        }
    }
}
