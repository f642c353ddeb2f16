package sfo.ops.exec;

import java.nio.file.Path;
import java.time.Duration;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ProgressWatch;

/**
 * Waits for a block device to become free after an unmount. If another mount namespace holds a copy of the mount,
 * {@code umount} returns at once. The cached data is then written when that namespace ends, which takes a long time on
 * a slow disk.
 */
public final class DeviceRelease {
    private static final Duration IDLE_LIMIT = Duration.ofSeconds(3);

    /** Ends the wait if a process keeps writing to a file system that was unmounted with {@code --lazy}. */
    private static final Duration TOTAL_LIMIT = Duration.ofMinutes(5);

    private static final Poll POLL = Poll.every(Duration.ofMillis(2));

    private DeviceRelease() {}

    /**
     * Waits a few seconds, and longer while the device transfers data although no namespace has it mounted. Such
     * transfers extend the call's deadline.
     *
     * @return whether the device became free
     */
    public static boolean await(Path device, Poll.Condition free, Call call) throws HostException {
        ProgressWatch watch = call.watch();
        Call total = Call.within(TOTAL_LIMIT);
        Call idle = Call.within(IDLE_LIMIT);
        long bytes = IoCounters.ofDevice(device);
        while (!free.holds()) {
            if (idle.left().isZero()) {
                long before = bytes;
                bytes = IoCounters.ofDevice(device);
                if (bytes == before
                        || total.left().isZero()
                        || ProcFs.mountedElsewhere(device.toString()).isPresent()) {
                    return free.holds();
                }
                watch.onProgress();
                idle = Call.within(IDLE_LIMIT);
            }
            POLL.pause();
        }
        return true;
    }
}
