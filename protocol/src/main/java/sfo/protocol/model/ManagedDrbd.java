package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A DRBD resource that the agents create and configure. Its shared secret is never part of a definition.
 *
 * @param id distinguishes the resource from an earlier one of the same name
 * @param devices the backing block device, by member
 * @param encrypted whether the link runs through a WireGuard tunnel
 */
public record ManagedDrbd(
        String id,
        int minor,
        Map<String, String> devices,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean encrypted) {
    public ManagedDrbd {
        if (!id.matches("[0-9a-f-]{1,36}")) {
            throw new Invalid("DRBD resource id", id, "a UUID");
        }
        devices.values().forEach(ManagedDrbd::device);
        devices = Map.copyOf(devices);
    }

    /**
     * What one member reports so that a new DRBD resource can be planned.
     *
     * @param address its mirror address
     * @param bytes the size of its backing device
     * @param minors the minor numbers that are in use or configured for another resource
     * @param ports the ports that are in use or configured for another resource
     * @param fileSystemBytes how much of the device an ext4, XFS or btrfs file system occupies; 0 if there is no such
     *     file system
     * @param encrypts whether its settings require a new resource to be encrypted
     * @param sectorBytes the logical sector size of its backing device; 0 if the member's release does not report it
     * @param tunnelLack what it must install before it can encrypt, and how
     */
    public record Survey(
            String address,
            long bytes,
            List<Integer> minors,
            List<Integer> ports,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long fileSystemBytes,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean encrypts,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) int sectorBytes,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> tunnelLack) {}

    /** Wraps the shared secret that is sent to a replica, so that it is never printed. */
    public record Secret(String value) {
        @Override
        public String toString() {
            return "(hidden)";
        }
    }

    public static String resource(String group, String volume) {
        return "sfo-" + group + "." + volume;
    }

    /** Validates that {@code path} can appear in a DRBD resource file, and returns it. */
    public static String device(String path) {
        if (!path.matches("/dev/[A-Za-z0-9_.:+=@/-]+")) {
            throw new Invalid("backing", path, "a block device under /dev, which DRBD requires");
        }
        return path;
    }

    /** The largest volume, in whole MiB, that fits on a device together with DRBD's internal metadata. */
    public static long capacity(long deviceBytes) {
        long metadata = deviceBytes / 32_768 + (64 << 10);
        return Math.max(0, deviceBytes - metadata) >> 20 << 20;
    }

    /** The size of DRBD's device for a volume of this size. */
    public static long deviceBytes(long volumeBytes) {
        return (volumeBytes + 4095) / 4096 * 4096;
    }

    /** Returns a copy with the new member {@code in}, whose device path defaults to that of {@code like}. */
    public ManagedDrbd adding(String in, String like, Optional<String> device) {
        Map<String, String> next = new HashMap<>(devices);
        device.or(() -> Optional.ofNullable(devices.get(like))).ifPresent(path -> next.put(in, path));
        return new ManagedDrbd(id, minor, next, encrypted);
    }

    ManagedDrbd of(List<String> members) {
        Map<String, String> kept = new HashMap<>(devices);
        kept.keySet().retainAll(members);
        return new ManagedDrbd(id, minor, kept, encrypted);
    }

    /** Returns a copy in which member {@code in} replaces {@code out}, by default with the same device path. */
    public ManagedDrbd replacing(String out, String in, Optional<String> device) {
        Map<String, String> next = new HashMap<>(devices);
        String former = next.remove(out);
        device.or(() -> Optional.ofNullable(former)).ifPresent(path -> next.put(in, path));
        return new ManagedDrbd(id, minor, next, encrypted);
    }
}
