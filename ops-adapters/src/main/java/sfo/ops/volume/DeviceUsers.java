package sfo.ops.volume;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Native;
import sfo.ops.exec.ProcFs;
import sfo.ops.volume.fs.LoopDevices;
import sfo.ops.volume.fs.Mounts;

/** Finds what on this host is using a block device or an image file. */
public final class DeviceUsers {
    private DeviceUsers() {}

    /** Describes the first use of the device that is found, and how to end it. Empty if the device is unused. */
    public static Optional<String> of(Path device) throws HostException {
        return Io.TERSE.get("cannot determine what is using " + device, () -> {
            Path real = device.toRealPath();
            for (Mounts.Mount mount : Mounts.all()) {
                if (mount.source().equals(real.toString()) || mount.file().equals(Optional.of(real.toString()))) {
                    return Optional.of("it is mounted at " + mount.point() + "; run: umount " + mount.point());
                }
            }
            Optional<Path> loop = LoopDevices.over(real).stream().findFirst();
            if (loop.isPresent()) {
                return Optional.of("it is attached to " + loop.get() + "; run: losetup --detach " + loop.get());
            }
            if (!Files.isRegularFile(real) && Native.isUsed(real)) {
                return Optional.of("a mount, RAID array, device-mapper device or program holds it; see: lsblk " + real);
            }
            return process(real).map(name -> "it is open in " + name + "; stop that process");
        });
    }

    /**
     * Finds a process that has the device open. This catches virtual machines and iSCSI targets, which do not open
     * their disks exclusively.
     */
    private static Optional<String> process(Path real) throws IOException {
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
            for (Path process : processes) {
                if (ProcFs.descriptors(process).map(ProcFs::target).anyMatch(real::equals)) {
                    return Optional.of(ProcFs.name(process));
                }
            }
        }
        return Optional.empty();
    }
}
