package sfo.ops.volume.fs;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Suspension;

/**
 * Freezes a volume's file system briefly, so that all its data is on disk and nothing is written. Only one freeze runs
 * at a time.
 */
public final class FileSystemFreeze {
    public static final Duration LONGEST = Duration.ofSeconds(4);

    private final Suspension suspension;
    private final Supplier<Path> disk;

    /** @param disk the file or device that is mounted */
    public FileSystemFreeze(Suspension suspension, Supplier<Path> disk) {
        this.suspension = suspension;
        this.disk = disk;
    }

    /**
     * Runs {@code work} while the file system is frozen. After a few seconds the file system is thawed, even if the
     * work is still running. A ZFS pool is not frozen.
     */
    public synchronized <T> T during(Call call, Suspension.Work<T> work) throws HostException {
        // Freezing the first mount is enough, because any others are bind mounts of it.
        Optional<Mounts.Mount> mount = Mounts.of(disk.get()).stream().findFirst();
        if (mount.isEmpty()) {
            return work.run();
        }
        String point = mount.get().point().toString();
        var commands = new Suspension.Commands(
                List.of("fsfreeze", "--freeze", point), List.of("fsfreeze", "--unfreeze", point), LONGEST);
        try {
            return suspension.during(commands, call, work);
        } catch (Suspension.NotSuspended e) {
            if (String.valueOf(e.getMessage()).contains("freeze failed: Device or resource busy")) {
                throw new HostException(
                        "cannot freeze " + point
                                + ": another process has frozen it; to thaw it, run: fsfreeze --unfreeze " + point,
                        e);
            }
            throw e;
        }
    }
}
