package sfo.ops.volume.qemu.facts;

import java.nio.file.Files;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DiskContent;
import sfo.ops.volume.disk.DeviceId;

/**
 * What distinguishes a backing from any other disk, whatever its path. Stored as JSON beside the mirror record.
 *
 * @param device the WWID, serial number or UUID of a block device, or the inode of a file; empty if it has none
 * @param content the type and UUID of the file system or pool on it; empty if none is recognized
 */
record BackingIdentity(String device, String content) {
    private static final String INODE = "inode ";

    static BackingIdentity of(Exec exec, Backing backing, Call call) throws HostException {
        DiskContent found = DiskContent.read(exec, backing.path(), backing.volume(), call);
        String content = (found.type() + " " + found.uuid()).strip();
        return Io.TERSE.get(
                "cannot identify " + backing.path(),
                () -> new BackingIdentity(
                        backing.isDevice()
                                ? DeviceId.of(backing.path())
                                : INODE + Files.getAttribute(backing.path(), "unix:ino"),
                        content));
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
