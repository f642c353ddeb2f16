package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.exec.ProcFs;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/** Finds the processes and mounts that would prevent a served volume from being unmounted. */
public final class BusyMounts {
    private BusyMounts() {}

    /** @param servers the processes that are stopped before the volume is unmounted */
    public static Optional<Reason> of(Volume volume, Path point, List<ProcessHandle> servers) throws HostException {
        ProcessHandle agent = ProcessHandle.current();
        Set<Path> own = Stream.of(servers.stream(), agent.descendants(), Stream.of(agent))
                .flatMap(processes -> processes)
                .map(process -> Path.of("/proc/" + process.pid()))
                .collect(Collectors.toSet());
        // Exporting a pool unmounts its datasets.
        Set<String> users = Mounts.users(
                point, mount -> !(volume.hasPool() && mount.type().endsWith("zfs")), process -> !own.contains(process));
        return users.isEmpty()
                ? Optional.empty()
                : Optional.of(ReasonCode.MOUNT_BUSY
                        .blocks(
                                point + " is in use by " + String.join(", ", users),
                                "stop or unmount these before the undo or move")
                        .about("volume:" + volume.name()));
    }

    /** Kills the processes that use the file system which is mounted there, and returns their names. */
    public static Set<String> kill(Path point) throws HostException {
        Set<String> killed = new TreeSet<>();
        Optional<Mounts.Mount> mounted = Mounts.at(point);
        if (mounted.isPresent()) {
            List<Path> processes = new ArrayList<>();
            Mounts.users(point, mount -> false, processes::add);
            for (Path process : processes) {
                long pid = Long.parseLong(String.valueOf(process.getFileName()));
                if (pid != 1 && pid != ProcessHandle.current().pid() && sees(process, mounted.get())) {
                    killed.add(ProcFs.name(process));
                    ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
                }
            }
        }
        return killed;
    }

    /** A process in a container may have another file system at the same path. */
    private static boolean sees(Path process, Mounts.Mount mount) {
        try {
            return ProcFs.mountInfo(process).contains(" - " + mount.type() + " " + mount.source() + " ");
        } catch (IOException exited) {
            return false;
        }
    }
}
