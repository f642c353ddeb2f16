package sfo.ops.volume.fs;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/**
 * What a device's ZFS label says about its pool.
 *
 * @param singleDevice whether the pool has no other data, mirror or log device
 * @param onDevice whether the pool was created on a block device rather than a file
 */
public record PoolLabel(String name, String guid, boolean exported, boolean singleDevice, boolean onDevice) {
    private static final String EXPORTED = "1";

    /** Reads the label; empty if the device has none, or is a spare or cache device. */
    public static Optional<PoolLabel> read(Zfs zfs, Path disk, Call call) throws HostException {
        // Ignore the exit code, because versions of zdb differ in what they return for a missing label.
        return parse(zfs.run(call, "zdb", "-l", disk.toString()).out());
    }

    /**
     * Parses the output of zdb. Uses only the first occurrence of each key, which describes the pool or its top-level
     * device.
     */
    static Optional<PoolLabel> parse(String text) {
        Map<String, String> values = new HashMap<>();
        text.lines()
                .map(line -> line.strip().split(": ", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> values.putIfAbsent(pair[0], pair[1].replace("'", "")));
        String name = values.get("name");
        String guid = values.get("pool_guid");
        if (name == null || guid == null) {
            return Optional.empty();
        }
        boolean onDevice = "disk".equals(values.get("type"));
        boolean leaf = onDevice || "file".equals(values.get("type"));
        return Optional.of(new PoolLabel(
                name,
                guid,
                EXPORTED.equals(values.get("state")),
                leaf && values.getOrDefault("vdev_children", "1").equals("1"),
                onDevice));
    }
}
