package sfo.ops.volume.fs;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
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
                : Optional.of(ReasonCode.MOUNT_BUSY.blocks(
                        point + " is in use by " + String.join(", ", users),
                        "stop or unmount these before the undo or move"));
    }
}
