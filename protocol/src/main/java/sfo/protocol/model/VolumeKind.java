package sfo.protocol.model;

import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * How a volume's data reaches the other members. The kind is derived from the prefix of the
 * {@linkplain Volume#backing backing}, and is itself neither stored nor sent. Decision rules query the kind's
 * properties, and adapters select a back end by its type.
 */
public sealed interface VolumeKind {
    /** The kind of a volume with these backings. */
    static VolumeKind of(Collection<String> backings) {
        for (String backing : backings) {
            if (backing.startsWith(Volume.DRBD)) {
                return new Drbd(backing.substring(Volume.DRBD.length()));
            } else if (backing.startsWith(Volume.SHARED)) {
                return new SharedDisk(backing.substring(Volume.SHARED.length()));
            } else if (backing.startsWith(Volume.SUBVOLUME)) {
                return new Subvolume(backing.substring(Volume.SUBVOLUME.length()));
            } else if (backing.startsWith(Volume.DATASET)) {
                return new Dataset(backing.substring(Volume.DATASET.length()));
            }
        }
        return new BuiltIn();
    }

    /** The stored backing, if it is the same on every member. */
    Optional<String> commonBacking();

    /** The plugins that every member needs for this kind. */
    List<String> plugins();

    /** Whether the standby has its own copy of the data. */
    default boolean hasReplica() {
        return true;
    }

    /** Whether each write is sent to a block-for-block replica. */
    default boolean mirrorsBlocks() {
        return false;
    }

    /** The name to look for in the host's own configuration, to detect storage that the host starts at boot. */
    default Optional<String> hostName() {
        return Optional.empty();
    }

    /** The block device, or its directory, if the path is the same on every member. */
    default Optional<String> commonDevice() {
        return Optional.empty();
    }

    /** Mirrored by qemu-storage-daemon, on a file or device that each member chooses. */
    record BuiltIn() implements VolumeKind {
        @Override
        public Optional<String> commonBacking() {
            return Optional.empty();
        }

        @Override
        public List<String> plugins() {
            return List.of("PrimaryVolume", "MirroredVolume");
        }

        @Override
        public boolean mirrorsBlocks() {
            return true;
        }
    }

    /** A DRBD resource. */
    record Drbd(String resource) implements VolumeKind {
        @Override
        public Optional<String> commonBacking() {
            return Optional.of(Volume.DRBD + resource);
        }

        @Override
        public List<String> plugins() {
            return List.of(Volume.DRBD_PLUGIN);
        }

        @Override
        public boolean mirrorsBlocks() {
            return true;
        }

        @Override
        public Optional<String> hostName() {
            return Optional.of(resource);
        }

        @Override
        public Optional<String> commonDevice() {
            return Optional.of("/dev/drbd/by-res/" + resource);
        }
    }

    /** One disk that every member can reach. */
    record SharedDisk(String device) implements VolumeKind {
        /** Whether the members must log in to an iSCSI target to reach the disk. */
        public boolean isLun() {
            return device.startsWith(Volume.LUN);
        }

        @Override
        public Optional<String> commonBacking() {
            return Optional.of(Volume.SHARED + device);
        }

        @Override
        public List<String> plugins() {
            return isLun()
                    ? List.of(Volume.RESERVATIONS_PLUGIN, Volume.SESSIONS_PLUGIN)
                    : List.of(Volume.RESERVATIONS_PLUGIN);
        }

        @Override
        public boolean hasReplica() {
            return false;
        }

        @Override
        public Optional<String> hostName() {
            return Optional.of(device);
        }

        @Override
        public Optional<String> commonDevice() {
            return Optional.of(device);
        }
    }

    /**
     * A volume inside a storage pool, replicated by sending snapshots. Each member has its own pool. The volume has no
     * size of its own.
     */
    sealed interface BySnapshots extends VolumeKind {
        /** The command that verifies the pool's checksums. */
        String scrubCommand();
    }

    /** A btrfs subvolume. */
    record Subvolume(String path) implements BySnapshots {
        @Override
        public Optional<String> commonBacking() {
            return Optional.of(Volume.SUBVOLUME + path);
        }

        @Override
        public List<String> plugins() {
            return List.of(Volume.BTRFS_PLUGIN);
        }

        @Override
        public String scrubCommand() {
            return "btrfs scrub start " + path;
        }
    }

    /** A ZFS dataset. */
    record Dataset(String name) implements BySnapshots {
        @Override
        public Optional<String> commonBacking() {
            return Optional.of(Volume.DATASET + name);
        }

        @Override
        public List<String> plugins() {
            return List.of(Volume.ZFS_PLUGIN);
        }

        @Override
        public String scrubCommand() {
            return "zpool scrub " + name.substring(0, name.indexOf('/'));
        }
    }
}
