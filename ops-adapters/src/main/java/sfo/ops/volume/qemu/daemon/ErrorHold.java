package sfo.ops.volume.qemu.daemon;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Bundled;

/**
 * Makes a primary's requests wait at the first error of its disk, so that the group is handed over before a client sees
 * the error (ADR 0012). The core daemon does that by itself, with {@code hold-errors.c}.
 *
 * <p>The agent and the daemon share the state through the name of one empty file, which either can rename. An error
 * changes it from "armed" to "held". After {@link #LIMIT} it becomes "passed", and errors reach the clients. Errors
 * also reach the clients if the file does not exist.
 */
public final class ErrorHold {
    public static final Duration LIMIT = Duration.ofSeconds(30);

    private final Path armed;
    private final Path held;
    private final Path passed;

    private boolean wanted;
    private OptionalLong heldSince = OptionalLong.empty();

    public ErrorHold(Path directory) {
        armed = directory.resolve("errors.armed");
        held = directory.resolve("errors.held");
        passed = directory.resolve("errors.passed");
    }

    /** The environment of a core daemon that serves the first {@code bytes} of the disk under this export name. */
    public Map<String, String> environment(String export, Path disk, long bytes) throws HostException {
        return Map.of(
                "LD_PRELOAD", Bundled.HOLD_ERRORS.path(),
                "SFO_ERRORS_ARMED", armed.toString(),
                "SFO_ERRORS_HELD", held.toString(),
                "SFO_ERRORS_PASSED", passed.toString(),
                "SFO_ERRORS_SECONDS", String.valueOf(LIMIT.toSeconds()),
                "SFO_EXPORT", export,
                "SFO_DISK", disk.toString(),
                "SFO_BYTES", String.valueOf(bytes));
    }

    /** Sets whether to hold errors. Pass true if a disk error would cause an automatic handover of the group. */
    public synchronized void want(boolean hold) throws HostException {
        wanted = hold;
        if (!hold) {
            disarm();
        }
    }

    /**
     * Arms, disarms or expires the hold.
     *
     * @param replicated whether the replica has every write; otherwise there is no handover to wait for
     * @param now the monotonic time in nanoseconds
     */
    public synchronized void update(boolean replicated, long now) throws HostException {
        if (!replicated) {
            disarm();
        } else if (wanted && states().stream().noneMatch(Files::exists)) {
            Io.TERSE.run("cannot create " + armed, () -> Files.createFile(armed));
        }
        heldSince = isHolding() ? OptionalLong.of(heldSince.orElse(now)) : OptionalLong.empty();
        if (now - heldSince.orElse(now) >= LIMIT.toNanos()) {
            rename(held, passed);
        }
    }

    public boolean isHolding() {
        return Files.exists(held);
    }

    /** Starts the hold for a failed request that gets no reply, and returns whether that request must wait. */
    public synchronized boolean onUnansweredError() throws HostException {
        rename(armed, held);
        return isHolding();
    }

    /** Allows errors to be held again. Until this call, a failed disk does not make clients wait a second time. */
    public synchronized void onDiskWorks() throws HostException {
        if (Files.exists(passed)) {
            rename(passed, armed);
        }
    }

    /**
     * The state file's possible names, in the order of the renames. Checking them in this order cannot miss a file that
     * is renamed concurrently.
     */
    private List<Path> states() {
        return List.of(armed, held, passed);
    }

    private void disarm() throws HostException {
        for (Path state : states()) {
            Io.TERSE.run("cannot remove " + state, () -> Files.deleteIfExists(state));
        }
    }

    private static void rename(Path from, Path to) throws HostException {
        try {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        } catch (NoSuchFileException inAnotherState) {
            // The hold is in another state, so there is nothing to rename.
        } catch (IOException e) {
            throw new HostException("cannot rename " + from + ": " + e.getMessage(), e);
        }
    }
}
