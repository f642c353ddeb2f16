package sfo.protocol.model;

import java.util.List;
import java.util.stream.Stream;

/**
 * A capability that the previous release lacks. Each agent lists its features by name in its survey. A change that needs
 * a feature is refused until every member supports it. The names are part of the peer protocol.
 */
public enum Feature {
    /** The agent moves the link of an existing DRBD volume into a tunnel. */
    DRBD_ENCRYPTION_IN_PLACE,
    /** The agent stores {@link GroupDefinition#removedUsers}, and which Unix groups a user had before it was added. */
    REMOVED_USERS,
    /** The agent applies {@link Rights} and an {@link Audience}, and stores {@link IscsiTarget#everyone}. */
    STATED_ACCESS,
    /** On request, the agent's survey tests its access to the destinations of jobs. */
    DESTINATION_CHECKS,
    /** The agent stores and applies {@link GroupUser#disabled}. */
    DISABLED_USERS,
    /** After a failover, the agent completes an import of users that was interrupted. */
    USER_IMPORT,
    /** The agent applies the options of {@link OfficeShares}, and stores {@link ServerSettings#names}. */
    OFFICE_SHARES;

    /** The oldest release that can be a peer. */
    public static final String PREVIOUS_RELEASE = "0.4.0";

    /** The features of that release. Its agents look for these names, so they are still sent. */
    public static final List<String> BASELINE = List.of("""
            PER_RESOURCE_PREREQUISITES BACKING_CHECKS RESTRICTING_SHARE_OPTIONS PLANNED_MOVES VOLUME_GROWTH
            EXISTING_DATA INTERFACE_CHANGES EXTENDED_SHARES GROUP_USERS MANAGED_DRBD
            SPARES AUTO_FAILOVER DRILLS UNITS SERVER_SETTINGS
            NFS3_LOCKS DRBD_ENGINE DRBD_TUNNEL SHORT_LEASE CLIENT_DURABILITY
            COPY_OPTIONS CONTINUOUS_SHARES SNAPSHOT_COMMANDS NIC_OPTIONS IMPORTED_LUNS
            UNMODIFIED_SERVERS IMAGE_PARTS TIEBREAKER
            """.split("\\s+"));

    /** The names of all features of this build. */
    public static List<String> supported() {
        return Stream.concat(BASELINE.stream(), Stream.of(values()).map(Feature::name))
                .toList();
    }
}
