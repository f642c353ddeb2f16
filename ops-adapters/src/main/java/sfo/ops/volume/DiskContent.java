package sfo.ops.volume;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Volume;

/** The signature that {@code blkid} finds on a device. Absent values are empty. */
public record DiskContent(String type, String uuid, String label) {
    private static final int NOTHING_FOUND = 2;
    private static final int AMBIGUOUS = 8;

    /**
     * Probes the device. Ignores DRBD's metadata for a DRBD volume, so that the file system on its backing device is
     * found.
     */
    public static DiskContent read(Exec exec, Path device, Volume volume, Call call) throws HostException {
        if (!Files.isRegularFile(device)) {
            // Drop the device's cached pages, which blkid would read. Writes by DRBD or by another host bypass that
            // cache.
            exec.need(call, Bundled.DISK_IO.path(), "forget", device.toString());
        }
        List<String> argv = new ArrayList<>(List.of("blkid", "--probe", "-o", "export"));
        if (volume.drbd().isPresent()) {
            argv.addAll(List.of("-n", "nodrbd"));
        }
        argv.add(device.toString());
        Exec.Output output = exec.run(call, argv, "");
        // Check stderr too, because blkid also exits with NOTHING_FOUND when it cannot open the device.
        if (output.exit() == NOTHING_FOUND && output.err().isBlank()) {
            return new DiskContent("", "", "");
        }
        if (output.exit() == AMBIGUOUS) {
            return new DiskContent("several conflicting signatures", "", "");
        }
        Map<String, String> tags = tags(output.out());
        if (!output.ok() || tags.isEmpty()) {
            throw new HostException("cannot identify " + device + ": blkid exited with " + output.exit() + ": "
                    + (output.out() + output.err()).strip());
        }
        String table = tags.containsKey("PTTYPE") ? "a " + tags.get("PTTYPE") + " partition table" : "";
        return new DiskContent(
                tags.getOrDefault("TYPE", table), tags.getOrDefault("UUID", ""), tags.getOrDefault("LABEL", ""));
    }

    /** Parses {@code KEY=value} lines. */
    static Map<String, String> tags(String text) {
        Map<String, String> tags = new HashMap<>();
        text.lines()
                .map(line -> line.split("=", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> tags.put(pair[0], pair[1].strip()));
        return tags;
    }

    public boolean isBlank() {
        return type.isEmpty();
    }

    /** Whether this is the type of file system, or the pool, that the volume is defined with. */
    public boolean suits(String group, Volume volume) {
        return volume.hasPool()
                ? type.equals("zfs_member") && label.equals(volume.pool(group))
                : type.equalsIgnoreCase(volume.fileSystem().name());
    }

    public String describe() {
        return isBlank() ? "no file system" : type + (uuid.isEmpty() ? "" : " with UUID " + uuid);
    }
}
