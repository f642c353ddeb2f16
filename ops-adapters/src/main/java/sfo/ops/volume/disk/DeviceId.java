package sfo.ops.volume.disk;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import sfo.ops.volume.fs.Mounts;

/** Identifies a block device, whatever its path and content. */
public final class DeviceId {
    private static final List<String> SYSFS_IDS =
            List.of("dm/uuid", "md/uuid", "wwid", "device/wwid", "serial", "device/serial", "loop/backing_file");

    private DeviceId() {}

    /** The device's WWID, serial number or UUID; empty if it has none. */
    public static String of(Path device) throws IOException {
        Path disk = Path.of("/sys/dev/block", Mounts.deviceNumbers((long) Files.getAttribute(device, "unix:rdev")))
                .toRealPath();
        String partition = attribute(disk.resolve("partition"));
        for (String name : SYSFS_IDS) {
            String id = attribute(partition.isEmpty() ? disk.resolve(name) : disk.resolveSibling(name));
            if (!id.isEmpty()) {
                return partition.isEmpty() ? id : id + " partition " + partition;
            }
        }
        return "";
    }

    private static String attribute(Path file) {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1).strip();
        } catch (IOException unsupported) {
            return ""; // Not every kind of device has this attribute.
        }
    }
}
