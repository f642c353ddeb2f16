package sfo.ops.volume.guard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ProcFs;

/**
 * Keeps one block device open exclusively, in a process that outlives the agent. {@code mount}, {@code mkfs}, {@code fsck}
 * and {@code wipefs} then find it busy. Ordinary reads and writes, such as a storage daemon's, still work.
 */
public final class DeviceLock {
    /** The time limit for closing the device, which blocks forever if the disk hangs. */
    private static final Duration CLOSE = Duration.ofSeconds(2);

    private final GuardProcess process;

    /** @param folder the directory for the pid file; removing it releases the device */
    public DeviceLock(Exec exec, Path folder) {
        process = new GuardProcess(exec, "hold", folder);
    }

    public boolean holds(Path device) {
        return process.pid().stream()
                .flatMap(pid -> ProcFs.descriptors(Path.of("/proc/" + pid)))
                .anyMatch(descriptor -> isSame(descriptor, device));
    }

    private static boolean isSame(Path descriptor, Path device) {
        try {
            return Files.isSameFile(descriptor, device);
        } catch (IOException gone) {
            return false;
        }
    }

    /** Locks the device, and releases any previously locked one. Throws if the device is in use. */
    public void acquire(Path device, Call call) throws HostException {
        if (!holds(device)) {
            release(call);
            process.start(device, List.of(), call);
        }
    }

    public void release(Call call) throws HostException {
        Optional<Long> pid = process.pid();
        process.stop();
        GuardProcess.waitWhile(
                () -> pid.filter(holder -> !GuardProcess.hasExited(holder)).isPresent(), call.atMost(CLOSE));
    }
}
