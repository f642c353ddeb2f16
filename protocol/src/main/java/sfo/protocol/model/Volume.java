package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * A mirrored volume that travels with a group.
 *
 * @param name unique within the group
 * @param bytes its size; 0 for one that is replicated {@link #bySnapshots}, which has the room of its pool
 * @param fileSystem what is on it
 * @param mode whether an acknowledged flush is durable on both sides
 * @param onLinkLoss what the primary does when the link breaks
 * @param port TCP port of the secondary's export, the same on each member
 * @param backing per member (by appliance name), the file or block device below it; or {@code drbd:RESOURCE}, see {@link #drbd},
 *     or {@code shared:/dev/DEVICE}, see {@link #shared}, or {@code btrfs:/PATH}, see {@link #subvolume}, or
 *     {@code zfs:POOL/NAME}, see {@link #dataset}
 * @param managedDrbd present if the agents created the DRBD resource that the backing names
 */
public record Volume(
        String name,
        long bytes,
        FileSystem fileSystem,
        Mode mode,
        LinkLoss onLinkLoss,
        int port,
        Map<String, String> backing,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ManagedDrbd> managedDrbd) {
    /** Begins the backing of a volume that is a DRBD resource. */
    public static final String DRBD = "drbd:";
    /** Begins the backing of a volume on a disk that every member reaches. */
    public static final String SHARED = "shared:";
    /** Begins the device of one that is reached by iSCSI; its portal, target and number follow. */
    public static final String LUN = "/dev/disk/by-path/ip-";
    /** Begins the backing of a volume that is a subvolume of a btrfs that each member has. */
    public static final String SUBVOLUME = "btrfs:";
    /** Begins the backing of a volume that is a dataset of a ZFS pool that each member has. */
    public static final String DATASET = "zfs:";

    /** By these names surveys say what volumes on DRBD lack, those that are replicated by snapshots, and those on shared disks. */
    public static final String DRBD_PLUGIN = "Drbd";

    public static final String BTRFS_PLUGIN = "BtrfsSnapshots";
    public static final String ZFS_PLUGIN = "ZfsSnapshots";

    public static final String RESERVATIONS_PLUGIN = "DiskReservations";

    public static final String SESSIONS_PLUGIN = "IscsiSessions";

    /** What makes our own mirror faster; nobody needs it. */
    public static final String NBD_PLUGIN = "KernelNbd";

    /** The names under which surveys report the tools of each file system. */
    public static final String EXT4_PLUGIN = "Ext4";

    public static final String XFS_PLUGIN = "Xfs";
    public static final String BTRFS_TOOLS_PLUGIN = "Btrfs";

    public enum FileSystem {
        EXT4,
        XFS,
        BTRFS,
        /** a pool of its own, see {@link Volume#pool}, or a {@link Volume#dataset} of each member's */
        ZFS
    }

    public enum Mode {
        /** a write is acknowledged when both sides have it; a flush when both have it on disk */
        SYNCHRONOUS,
        /** a write is acknowledged by the primary alone: a power cut of the primary loses the last writes */
        ASYNCHRONOUS
    }

    public enum LinkLoss {
        /** the primary goes on alone and records since when */
        SOLO,
        /** writes wait until the link is back */
        BLOCK
    }

    public Volume(
            String name,
            long bytes,
            FileSystem fileSystem,
            Mode mode,
            LinkLoss onLinkLoss,
            int port,
            Map<String, String> backing) {
        this(name, bytes, fileSystem, mode, onLinkLoss, port, backing, Optional.empty());
    }

    public Volume {
        managedDrbd = Objects.requireNonNullElse(managedDrbd, Optional.empty());
        Names.name("volume", name);
        boolean sized = !(VolumeKind.of(backing.values()) instanceof VolumeKind.BySnapshots);
        if (sized && bytes < 16L << 20) {
            throw new Invalid("size", bytes, "at least 16 MiB");
        }
        if (sized && fileSystem == FileSystem.ZFS && bytes < 64L << 20) {
            throw new Invalid("size", bytes, "at least 64 MiB, the minimum size of a ZFS pool");
        }
        if (port < 1 || port > 65535) {
            throw new Invalid("port", port, "1 to 65535");
        }
    }

    /** The same, of these members only. */
    Volume of(List<String> members) {
        Map<String, String> kept = new HashMap<>(backing);
        kept.keySet().retainAll(members);
        return on(kept).withManagedDrbd(managedDrbd.map(managed -> managed.of(members)));
    }

    public VolumeKind kind() {
        return VolumeKind.of(backing.values());
    }

    /** The same, on this backing. */
    public Volume on(Map<String, String> other) {
        return new Volume(name, bytes, fileSystem, mode, onLinkLoss, port, Map.copyOf(other), managedDrbd);
    }

    public Volume withBytes(long size) {
        return new Volume(name, size, fileSystem, mode, onLinkLoss, port, backing, managedDrbd);
    }

    public Volume withManagedDrbd(Optional<ManagedDrbd> resource) {
        return new Volume(name, bytes, fileSystem, mode, onLinkLoss, port, backing, resource);
    }

    /** The file or device that was given for this member; empty for a file in the data directory. */
    public String device(String member) {
        return managedDrbd.map(ManagedDrbd::devices).orElse(backing).getOrDefault(member, "");
    }

    /** Whether the agents set up and control its block mirror: the built-in one, or managed DRBD. */
    public boolean hasManagedMirror() {
        return managedDrbd.isPresent() || kind() instanceof VolumeKind.BuiltIn;
    }

    /** The DRBD resource that it is, the same on each member: then DRBD mirrors it; otherwise we do. */
    public Optional<String> drbd() {
        return kind() instanceof VolumeKind.Drbd kind ? Optional.of(kind.resource()) : Optional.empty();
    }

    /**
     * The device that it is on every member, such as a LUN, or one that something else replicates: nothing is mirrored then,
     * and nothing but its own reservations, or their power, keeps the others from writing to it.
     */
    public Optional<String> shared() {
        return kind() instanceof VolumeKind.SharedDisk kind ? Optional.of(kind.device()) : Optional.empty();
    }

    /** Whether its shared device is named as udev names a LUN that is reached by iSCSI: then members log in to its target. */
    @JsonIgnore
    public boolean isLun() {
        return kind() instanceof VolumeKind.SharedDisk disk && disk.isLun();
    }

    /**
     * The path of the subvolume that it is, the same on each member, in a btrfs that is there anyway. Snapshots of it are sent
     * to the other side every now and then: what was written after the last one is lost with the primary.
     */
    public Optional<String> subvolume() {
        return kind() instanceof VolumeKind.Subvolume kind ? Optional.of(kind.path()) : Optional.empty();
    }

    /**
     * The dataset that it is, of the same name on each member, in a ZFS pool that is there anyway. It is replicated as a
     * {@link #subvolume} is.
     */
    public Optional<String> dataset() {
        return kind() instanceof VolumeKind.Dataset kind ? Optional.of(kind.name()) : Optional.empty();
    }

    /** Whether snapshots of it are sent to the other side, every now and then: a replica is always somewhat behind. */
    public boolean bySnapshots() {
        return kind() instanceof VolumeKind.BySnapshots;
    }

    /** Whether the built-in mirror copies it in the background, so that the replica is not crash-consistent. */
    public boolean mirrorsAsynchronously() {
        return mode == Mode.ASYNCHRONOUS && kind() instanceof VolumeKind.BuiltIn;
    }

    /** The backing that every member has alike; empty where each has one of its own. */
    public Optional<String> common() {
        return kind().commonBacking();
    }

    /** Whether it is a ZFS pool, which is imported where the volume is served. */
    public boolean hasPool() {
        return fileSystem == FileSystem.ZFS && dataset().isEmpty();
    }

    /** The name of its ZFS pool on every host: with the group's, since volumes of two groups may have the same. */
    public String pool(String group) {
        return group + "." + name;
    }
}
