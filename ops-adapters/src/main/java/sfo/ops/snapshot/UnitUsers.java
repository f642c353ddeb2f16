package sfo.ops.snapshot;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.exec.ProcFs;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.model.ReasonCode;

/**
 * Refuses a restore if one of the group's systemd units may be using the files to be replaced. A restore takes shares
 * and LUNs offline, but does not stop units.
 */
final class UnitUsers {
    private UnitUsers() {}

    static void requireNone(SnapshotRestore request, Path destination) throws HostException {
        // Assume that data outside the shares and LUNs belongs to a unit, even if the unit has no file open now.
        boolean shared = request.resources().values().stream().anyMatch(Path.of(request.to())::startsWith);
        for (String unit : request.units()) {
            if (!shared
                    || ProcessHandle.allProcesses()
                            .anyMatch(process -> uses(Path.of("/proc/" + process.pid()), unit, destination))) {
                throw new VolumeSnapshots.Refused(ReasonCode.VOLUME_BUSY.blocks(
                        "unit " + unit + " may be using " + destination,
                        "restore a copy with --to, or first run: sfo service remove " + request.group() + " " + unit));
            }
        }
    }

    private static boolean uses(Path process, String unit, Path destination) {
        try (Stream<Path> descriptors = Files.list(process.resolve("fd"))) {
            return Files.readString(process.resolve("cgroup")).contains("/" + unit)
                    && Stream.concat(descriptors, Stream.of(process.resolve("cwd")))
                            .anyMatch(link -> ProcFs.target(link).startsWith(destination));
        } catch (IOException | UncheckedIOException exited) {
            return false;
        }
    }
}
