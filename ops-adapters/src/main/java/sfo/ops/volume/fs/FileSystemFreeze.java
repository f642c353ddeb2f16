package sfo.ops.volume.fs;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Streaming;

/**
 * Freezes a volume's file system briefly, so that all its data is on disk and nothing is written. Only one freeze runs
 * at a time.
 */
public final class FileSystemFreeze {
    private static final String LONGEST_SECONDS = "4";

    private final Exec exec;
    private final Supplier<Path> disk;

    /** @param disk the file or device that is mounted */
    public FileSystemFreeze(Exec exec, Supplier<Path> disk) {
        this.exec = exec;
        this.disk = disk;
    }

    @FunctionalInterface
    public interface Work<T> {
        T run() throws HostException;
    }

    /** Should the agent die meanwhile, another process thaws it: clients wait seconds, never for ever. A pool is not frozen. */
    public synchronized <T> T during(Call call, Work<T> work) throws HostException {
        // any other is a bind mount of it
        Optional<Mounts.Mount> mount = Mounts.of(disk.get()).stream().findFirst();
        if (mount.isEmpty()) {
            return work.run();
        }
        String point = mount.get().point().toString();
        List<String> later = new ArrayList<>(List.of("setsid", "find", point, "-maxdepth", "0"));
        later.addAll(List.of("-exec", "sleep", LONGEST_SECONDS, ";", "-exec", "fsfreeze", "--unfreeze", "{}", ";"));
        Streaming thaws = exec.stream(later);
        boolean refused = false; // one that is ended may have frozen it all the same
        try {
            Exec.Output freeze = exec.run(call, "fsfreeze", "--freeze", point);
            refused = freeze.err().contains("resource busy");
            if (!freeze.ok()) {
                throw new HostException("cannot freeze " + point + ": "
                        + freeze.err().strip()
                        + (refused
                                ? "; another process has frozen it; to thaw it, run: fsfreeze --unfreeze " + point
                                : ""));
            }
            return work.run();
        } finally {
            if (refused
                    || exec.run(Call.within(Duration.ofSeconds(10)), "fsfreeze", "--unfreeze", point)
                            .ok()) {
                thaws.close();
            }
        }
    }
}
