package sfo.ops.volume.qemu;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DiskContent;

/**
 * What distinguishes a backing from any other disk, whatever its path. Stored as JSON beside the mirror record.
 *
 * @param device the WWID, serial number or UUID of a block device, or the inode of a file; empty if it has none
 * @param content the type and UUID of the file system or pool on it; empty if none is recognized
 */
record BackingIdentity(String device, String content) {
    private static final String INODE = "inode ";
    private static final List<String> SYSFS_IDS =
            List.of("dm/uuid", "md/uuid", "wwid", "device/wwid", "serial", "device/serial", "loop/backing_file");

    static BackingIdentity of(Exec exec, Backing backing, Call call) throws HostException {
        DiskContent found = DiskContent.read(exec, backing.path(), backing.volume(), call);
        String content = (found.type() + " " + found.uuid()).strip();
        try {
            return new BackingIdentity(
                    backing.isDevice()
                            ? deviceId(backing.path())
                            : INODE + Files.getAttribute(backing.path(), "unix:ino"),
                    content);
        } catch (IOException e) {
            throw new HostException("cannot identify " + backing.path() + ": " + e.getMessage(), e);
        }
    }

    private static String deviceId(Path device) throws IOException {
        long number = (long) Files.getAttribute(device, "unix:rdev");
        long major = (number >> 8) & 0xfff;
        long minor = (number & 0xff) | ((number >> 12) & 0xfff00);
        Path disk = Path.of("/sys/dev/block", major + ":" + minor).toRealPath();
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

    /**
     * Whether {@code found} is the backing for which this identity was recorded.
     *
     * @param written whether the volume may have been written since then
     */
    boolean matches(BackingIdentity found, boolean written) {
        if (content.isEmpty()) {
            return device.equals(found.device) && (found.content.isEmpty() || (written && !device.isEmpty()));
        }
        // Accept a different inode, because a file gets a new inode when the data directory is moved.
        return content.equals(found.content)
                && (device.equals(found.device) || (device.startsWith(INODE) && found.device.startsWith(INODE)));
    }

    String describe() {
        return (content.isEmpty() ? "no file system" : content) + (device.isEmpty() ? "" : " on " + device);
    }
}
