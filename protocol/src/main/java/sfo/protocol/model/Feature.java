package sfo.protocol.model;

import java.util.List;
import java.util.stream.Stream;

/**
 * A capability added after the first release. Each agent lists its features by name in its survey. A change that needs
 * a feature is refused until every member supports it. The names are part of the peer protocol.
 */
public enum Feature {
    /** The agent takes over a group even if tools that the group does not use are missing. */
    PER_RESOURCE_PREREQUISITES,
    /** The agent checks a backing for existing data, and understands {@code PrepareReplica}. */
    BACKING_CHECKS,
    /** The agent accepts {@link ShareOptions#ADDED_AFTER_FIRST_RELEASE}. */
    RESTRICTING_SHARE_OPTIONS,
    /**
     * The agent can move a group that it received in a handover, runs forwarded requests and stores the maintenance
     * list.
     */
    PLANNED_MOVES,
    /** The agent enlarges the backing of a replica on request. */
    VOLUME_GROWTH,
    /** On a volume of the built-in mirror, the agent can import a pool that was created on a block device. */
    EXISTING_DATA,
    /** The agent accepts a new address, gateway or NIC for a failover interface. */
    INTERFACE_CHANGES,
    /**
     * The agent accepts the share names, paths and options that the first release rejects; see
     * {@link ShareOptions#beyondFirstRelease}.
     */
    EXTENDED_SHARES,
    /** The agent stores a group's users and creates their Unix accounts. */
    GROUP_USERS,
    /** The agent creates and configures DRBD resources. */
    MANAGED_DRBD,
    /** The agent stores which two members of a group of three or more hold the replicas. */
    SPARES,
    /** The agent stores the automatic failover setting, holds writes after a link loss and fails over by itself. */
    AUTO_FAILOVER,
    /** The agent stores a schedule of drills. */
    DRILLS,
    /** The agent stores and starts a group's systemd units. */
    UNITS,
    /** The agent stores and applies {@link ServerSettings}. */
    SERVER_SETTINGS,
    /** The agent stores and applies {@link ServerSettings#nfs3Locks}. */
    NFS3_LOCKS,
    /** On managed DRBD, the agent holds writes, changes its peer, takes snapshots and converts volumes. */
    DRBD_ENGINE,
    /** The agent stores {@link ManagedDrbd#encrypted} and sets up the tunnel. */
    DRBD_TUNNEL,
    /** The agent accepts a lease that {@linkplain Lease#isShort is short}, and confirms it at once. */
    SHORT_LEASE,
    /** The agent stores and applies {@link Durability#CLIENT} and {@link Durability#OPTION}. */
    CLIENT_DURABILITY,
    /** The agent stores and applies {@link AutoService#keepDeleted} and {@link AutoService#secrets}. */
    COPY_OPTIONS,
    /** The agent accepts {@link ContinuousShares#OPTION}. */
    CONTINUOUS_SHARES,
    /** The agent finishes an interrupted restore, and replicates manual snapshots. */
    SNAPSHOT_COMMANDS,
    /** The agent stores and applies {@link Nic#ipvlan} and {@link Nic#noMacTest}. */
    NIC_OPTIONS,
    /** The agent accepts a LUN that {@linkplain Lun#needsImportSupport has the number 0 or another server's serial}. */
    IMPORTED_LUNS,
    /** The agent stores and applies {@link ServerSettings#unmodified}. */
    UNMODIFIED_SERVERS,
    /** The agent sends a snapshot image, or one path in it, as a tar archive. */
    IMAGE_PARTS,
    /** The agent moves the link of an existing DRBD volume into a tunnel. */
    DRBD_ENCRYPTION_IN_PLACE,
    /** The agent stores {@link GroupDefinition#removedUsers}, and which Unix groups a user had before it was added. */
    REMOVED_USERS,
    /** The agent stores and uses a {@link Tiebreaker}. */
    TIEBREAKER,
    /** The agent applies {@link Rights} and an {@link Audience}, and stores {@link IscsiTarget#everyone}. */
    STATED_ACCESS,
    /** On request, the agent's survey tests its access to the destinations of auto-services. */
    DESTINATION_CHECKS;

    /** The names of all features of this build. */
    public static List<String> supported() {
        return Stream.of(values()).map(Feature::name).toList();
    }
}
