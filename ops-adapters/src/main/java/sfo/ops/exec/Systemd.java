package sfo.ops.exec;

import java.nio.file.Files;
import java.nio.file.Path;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/** Queries the service manager. */
public final class Systemd {
    private Systemd() {}

    /** Whether systemd manages this host; see sd_booted(3). */
    public static boolean isRunning() {
        return Files.isDirectory(Path.of("/run/systemd/system"));
    }

    /** Whether a reboot, halt or power-off is in progress. False on a host without systemd. */
    public static boolean isShuttingDown(Exec exec, Call call) throws HostException {
        if (!isRunning()) {
            return false;
        }
        // Ignore the exit code, which is non-zero for every state except "running".
        Exec.Output state = exec.run(call, "systemctl", "is-system-running");
        if (state.out().isBlank()) {
            throw new HostException(
                    "systemctl is-system-running failed: " + state.err().strip());
        }
        return state.out().strip().equals("stopping");
    }
}
