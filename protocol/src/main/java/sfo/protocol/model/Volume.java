package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A volume that fails over with its group.
 *
 * @param name unique within the group
 * @param bytes its size; 0 if it is replicated {@link #bySnapshots} and shares the space of a pool
 * @param mode whether an acknowledged flush is durable on both replicas
 * @param onLinkLoss what the primary does when the link breaks
 * @param port the TCP port of the secondary's export, the same on each member
 * @param backing by member: a file or block device, {@code drbd:RESOURCE} ({@link #drbd}), {@code shared:/dev/DEVICE}
 *     ({@link #shared}), {@code btrfs:/PATH} ({@link #subvolume}) or {@code zfs:POOL/NAME} ({@link #dataset})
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
    /** The backing prefix for a DRBD resource. */
    public static final String DRBD = "drbd:";
    /** The backing prefix for a shared disk. */
    public static final String SHARED = "shared:";
    /** The path prefix of a shared iSCSI disk, followed by its portal, target and LUN. */
    public static final String LUN = "/dev/disk/by-path/ip-";
    /** The backing prefix for a btrfs subvolume. */
    public static final String SUBVOLUME = "btrfs:";
    /** The backing prefix for a ZFS dataset. */
    public static final String DATASET = "zfs:";

    /** The plugin names under which surveys report the prerequisites of each kind of volume. */
    public static final String DRBD_PLUGIN = "Drbd";

    public static final String BTRFS_PLUGIN = "BtrfsSnapshots";
    public static final String ZFS_PLUGIN = "ZfsSnapshots";

    public static final String RESERVATIONS_PLUGIN = "DiskReservations";

    public static final String SESSIONS_PLUGIN = "IscsiSessions";

    /** An optional plugin that makes the built-in mirror faster. */
    public static final String NBD_PLUGIN = "KernelNbd";

    /** The names under which surveys report the tools of each file system. */
    public static final String EXT4_PLUGIN = "Ext4";

    public static final String XFS_PLUGIN = "Xfs";
    public static final String BTRFS_TOOLS_PLUGIN = "Btrfs";

    public enum FileSystem {
        EXT4,
        XFS,
        BTRFS,
        /** Either a whole {@link Volume#pool}, or a {@link Volume#dataset} in each member's own pool. */
        ZFS
    }

    public enum Mode {
        /** A write is acknowledged when both replicas have it, and a flush when both have it on disk. */
        SYNCHRONOUS,
        /** The primary alone acknowledges a write, so its last writes are lost if it loses power. */
        ASYNCHRONOUS
    }

    public enum LinkLoss {
        /** The primary continues standalone, and records when the link was lost. */
        SOLO,
        /** Writes wait until the link is restored. */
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

    /** A copy with only these members' backings. */
    Volume of(List<String> members) {
        Map<String, String> kept = new HashMap<>(backing);
        kept.keySet().retainAll(members);
        return on(kept).withManagedDrbd(managedDrbd.map(managed -> managed.of(members)));
    }

    public VolumeKind kind() {
        return VolumeKind.of(backing.values());
    }

    /** A copy with other backings. */
    public Volume on(Map<String, String> other) {
        return new Volume(name, bytes, fileSystem, mode, onLinkLoss, port, Map.copyOf(other), managedDrbd);
    }

    public Volume withBytes(long size) {
        return new Volume(name, size, fileSystem, mode, onLinkLoss, port, backing, managedDrbd);
    }

    /** Whether the volume is on managed DRBD with an encrypted link. */
    public boolean hasTunnel() {
        return managedDrbd.filter(ManagedDrbd::encrypted).isPresent();
    }

    /** A copy of a managed DRBD volume, with an encrypted link. */
    public Volume withTunnel() {
        return withManagedDrbd(managedDrbd.map(it -> new ManagedDrbd(it.id(), it.minor(), it.devices(), true)));
    }

    public Volume withManagedDrbd(Optional<ManagedDrbd> resource) {
        return new Volume(name, bytes, fileSystem, mode, onLinkLoss, port, backing, resource);
    }

    /** The file or device that was given for this member; empty for a file in the data directory. */
    public String device(String member) {
        return managedDrbd.map(ManagedDrbd::devices).orElse(backing).getOrDefault(member, "");
    }

    /**
     * Whether the agents set up and control the volume's block mirror. True for the built-in mirror and for managed
     * DRBD.
     */
    public boolean hasManagedMirror() {
        return managedDrbd.isPresent() || kind() instanceof VolumeKind.BuiltIn;
    }

    /** The name of the volume's DRBD resource, which is the same on each member; empty for other kinds. */
    public Optional<String> drbd() {
        return kind() instanceof VolumeKind.Drbd kind ? Optional.of(kind.resource()) : Optional.empty();
    }

    /**
     * The device path of a shared disk, such as a LUN or an externally replicated device. The agents do not mirror it.
     * Only SCSI reservations or fencing prevent other members from writing to it.
     */
    public Optional<String> shared() {
        return kind() instanceof VolumeKind.SharedDisk kind ? Optional.of(kind.device()) : Optional.empty();
    }

    /** Whether the shared device has udev's path for an iSCSI LUN. Members then log in to its target. */
    @JsonIgnore
    public boolean isLun() {
        return kind() instanceof VolumeKind.SharedDisk disk && disk.isLun();
    }

    /**
     * The path of the volume's subvolume in an existing btrfs, which is the same on each member. Snapshots are sent to
     * the standby periodically, so a failover loses the writes since the last one.
     */
    public Optional<String> subvolume() {
        return kind() instanceof VolumeKind.Subvolume kind ? Optional.of(kind.path()) : Optional.empty();
    }

    /**
     * The name of the volume's dataset in an existing ZFS pool, which is the same on each member. It is replicated like
     * a {@link #subvolume}.
     */
    public Optional<String> dataset() {
        return kind() instanceof VolumeKind.Dataset kind ? Optional.of(kind.name()) : Optional.empty();
    }

    /** Whether the volume is replicated by periodic snapshots, so that its replica always lags. */
    public boolean bySnapshots() {
        return kind() instanceof VolumeKind.BySnapshots;
    }

    /** Whether the built-in mirror copies the volume in the background. If so, the replica is not crash-consistent. */
    public boolean mirrorsAsynchronously() {
        return mode == Mode.ASYNCHRONOUS && kind() instanceof VolumeKind.BuiltIn;
    }

    /** The backing, if this kind of volume has the same backing on every member. */
    public Optional<String> common() {
        return kind().commonBacking();
    }

    /** Whether the volume is a whole ZFS pool, which the active appliance imports. */
    public boolean hasPool() {
        return fileSystem == FileSystem.ZFS && dataset().isEmpty();
    }

    /**
     * The name of the volume's ZFS pool. It includes the group, because volume names are unique only within a group.
     */
    public String pool(String group) {
        return group + "." + name;
    }
}
