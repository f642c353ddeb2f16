package sfo.protocol.plan;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Domain;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/**
 * The desired state of one resource on one host. A step establishes that state idempotently, through an adapter that
 * inspects, applies and reverts resources of its kind. Resources are stored in the journal, so fields may only be added.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
@JsonSubTypes({
    @JsonSubTypes.Type(value = Resource.PrimaryVolume.class, name = "primary-volume"),
    @JsonSubTypes.Type(value = Resource.MirroredVolume.class, name = "mirrored-volume"),
    @JsonSubTypes.Type(value = Resource.CheckedFileSystem.class, name = "checked-file-system"),
    @JsonSubTypes.Type(value = Resource.MountedVolume.class, name = "mounted-volume"),
    @JsonSubTypes.Type(value = Resource.ImportedPool.class, name = "imported-pool"),
    @JsonSubTypes.Type(value = Resource.GroupHost.class, name = "group-host"),
    @JsonSubTypes.Type(value = Resource.ClosedInterface.class, name = "closed-interface"),
    @JsonSubTypes.Type(value = Resource.FreeAddress.class, name = "free-address"),
    @JsonSubTypes.Type(value = Resource.SmbServer.class, name = "smb-server"),
    @JsonSubTypes.Type(value = Resource.NfsServer.class, name = "nfs-server"),
    @JsonSubTypes.Type(value = Resource.AnsweringShares.class, name = "answering-shares"),
    @JsonSubTypes.Type(value = Resource.IscsiServer.class, name = "iscsi-server"),
    @JsonSubTypes.Type(value = Resource.AnsweringTargets.class, name = "answering-targets"),
    @JsonSubTypes.Type(value = Resource.IsolationLease.class, name = "isolation-lease"),
    @JsonSubTypes.Type(value = Resource.RaisedInterface.class, name = "raised-interface"),
    @JsonSubTypes.Type(value = Resource.OpenInterface.class, name = "open-interface"),
    @JsonSubTypes.Type(value = Resource.AutoServices.class, name = "auto-services"),
    @JsonSubTypes.Type(value = Resource.SystemdUnit.class, name = "systemd-unit")
})
public sealed interface Resource {
    String group();

    /** Names the resource in messages: {@code volume tank}, {@code interface fo0}. */
    String title();

    /** The title of the step that applies it: {@code Promote volume tank}. */
    default String action() {
        return "Start " + title();
    }

    /** The title of the step that reverts it: {@code Demote volume tank}. */
    default String reversal() {
        return "Stop " + title();
    }

    private static String count(int number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    /** Whether the step is only a check, which has no prior state to record and nothing to revert. */
    @JsonIgnore
    default boolean isProof() {
        return false;
    }

    /** Whether this is the group's SMB, NFS or iSCSI server. */
    @JsonIgnore
    default boolean isServer() {
        return this instanceof SmbServer || this instanceof NfsServer || this instanceof IscsiServer;
    }

    /**
     * The local copy is the primary under {@code claim}: its export to the former primary is closed, and its device is
     * ready to mount. The step fails if the volume has recorded a higher claim or is inconsistent. Reverting the step
     * returns the copy to being idle, or to being a secondary that has lost its primary.
     *
     * @param guarded for a volume on a shared disk, whether the former owner might still be running. If so, the step
     *     succeeds only if the disk itself blocks that appliance's writes
     */
    record PrimaryVolume(
            String group,
            Volume volume,
            String appliance,
            Claim claim,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean guarded,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean lossAccepted)
            implements Resource, OfVolume {

        /**
         * Returns a copy with the given {@code lossAccepted}. If loss is accepted, a replica whose resync is unfinished
         * may be rolled back to its state before the resync.
         */
        public PrimaryVolume withLossAccepted(boolean accepted) {
            return new PrimaryVolume(group, volume, appliance, claim, guarded, accepted);
        }

        public PrimaryVolume(String group, Volume volume, String appliance, Claim claim) {
            this(group, volume, appliance, claim, false, false);
        }

        public PrimaryVolume withVolume(Volume other) {
            return new PrimaryVolume(group, other, appliance, claim, guarded, lossAccepted);
        }

        public PrimaryVolume withGuard(boolean wanted) {
            return new PrimaryVolume(group, volume, appliance, claim, wanted, lossAccepted);
        }

        @Override
        public String title() {
            return "volume " + volume.name();
        }

        @Override
        public String action() {
            return "Promote " + title();
        }

        @Override
        public String reversal() {
            return "Demote " + title();
        }
    }

    /**
     * The primary volume replicates to {@code target} without a resync, because a handover left both replicas equal.
     * Reverting stops the mirror.
     */
    record MirroredVolume(String group, Volume volume, Claim claim, Target target) implements Resource, OfVolume {
        @Override
        public String title() {
            return "mirror of " + volume.name() + " to " + target.host();
        }
    }

    /**
     * The file system of a promoted replica has been checked and, if necessary, repaired. Repairs are not reverted.
     *
     * @param lossAccepted whether the repair may discard a log that cannot be replayed
     */
    record CheckedFileSystem(
            String group,
            Volume volume,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean lossAccepted) implements Resource, OfVolume {
        public CheckedFileSystem(String group, Volume volume) {
            this(group, volume, false);
        }

        @Override
        public boolean isProof() {
            return true;
        }

        @Override
        public String title() {
            return "file system check of " + volume.name();
        }

        @Override
        public String action() {
            return "Check file system on " + volume.name();
        }
    }

    /** The file system of a primary volume is mounted at {@code mountPoint}, and carries {@code claim} in {@code .sfo/claim}. */
    record MountedVolume(String group, Volume volume, String mountPoint, Claim claim) implements Resource, OfVolume {
        @Override
        public String title() {
            return "mount " + mountPoint;
        }

        @Override
        public String action() {
            return "Mount " + mountPoint;
        }

        @Override
        public String reversal() {
            return "Unmount " + mountPoint;
        }
    }

    /**
     * The ZFS pool on a primary volume is imported. Its root dataset is mounted at {@code mountPoint}, and the other
     * datasets below that. The property {@code sfo:claim} is {@code claim}. Reverting exports the pool.
     */
    record ImportedPool(String group, Volume volume, String mountPoint, Claim claim) implements Resource, OfVolume {
        @Override
        public String title() {
            return "pool " + volume.pool(group);
        }

        @Override
        public String action() {
            return "Import " + title();
        }

        @Override
        public String reversal() {
            return "Export " + title();
        }
    }

    /** The group's own network namespace exists, with only a loopback interface. */
    record GroupHost(String group) implements Resource {
        @Override
        public String title() {
            return "network namespace " + group;
        }

        @Override
        public String action() {
            return "Create network namespace for " + group;
        }

        @Override
        public String reversal() {
            return "Remove network namespace for " + group;
        }
    }

    /** The failover interface is configured in the group's network namespace, but is down and sends nothing. */
    record ClosedInterface(String group, FailoverInterface definition, String appliance) implements Resource {
        @Override
        public String title() {
            return "interface " + definition.slot();
        }

        @Override
        public String action() {
            return "Configure " + title();
        }

        @Override
        public String reversal() {
            return "Remove " + title();
        }
    }

    /**
     * A filter lets traffic pass the interface, in either direction, only while the lease is valid. Reverting removes
     * the filter.
     */
    record IsolationLease(String group, String slot) implements Resource {
        @Override
        public String title() {
            return "lease on " + slot;
        }

        @Override
        public String action() {
            return "Enforce " + title();
        }

        @Override
        public String reversal() {
            return "Remove " + title();
        }
    }

    /** Checks that no other host answers on the interface's addresses. */
    record FreeAddress(String group, FailoverInterface definition, String appliance) implements Resource {
        @Override
        public boolean isProof() {
            return true;
        }

        @Override
        public String title() {
            return "duplicate address check on " + definition.slot();
        }

        @Override
        public String action() {
            return "Check for duplicate addresses on " + definition.slot();
        }
    }

    /**
     * An SMB server runs in the group's network namespace and serves exactly {@code shares}.
     *
     * @param mounts the mount points, by volume name
     * @param state the directory on a group's volume that holds the user database, SID and machine account
     * @param domain the domain that the server has joined
     * @param settings empty if release 0.1.0 or earlier made the plan. In that case, an upgraded agent must leave the
     *     server running
     * @param mixed the names of the shares whose files are also exported over NFS
     */
    record SmbServer(
            String group,
            List<Share> shares,
            Map<String, String> mounts,
            String state,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Domain> domain,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ServerSettings> settings,

            @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
            List<String> mixed)
            implements Resource {
        public SmbServer(
                String group, List<Share> shares, Map<String, String> mounts, String state, Optional<Domain> domain) {
            this(group, shares, mounts, state, domain, Optional.empty(), List.of());
        }

        public SmbServer withShares(List<Share> changed) {
            return new SmbServer(group, changed, mounts, state, domain, settings, mixed);
        }

        public SmbServer(String group, List<Share> shares, Map<String, String> mounts, String state) {
            this(group, shares, mounts, state, Optional.empty());
        }

        @Override
        public String title() {
            return count(shares.size(), "SMB share")
                    + domain.map(it -> " in " + it.realm()).orElse("");
        }
    }

    /**
     * An NFS server runs in the group's network namespace, with its recovery data in {@code state}.
     *
     * @param kernel whether to use the kernel server instead of NFS-Ganesha
     * @param settings as in {@link SmbServer}
     * @param mixed the names of the exports whose files are also shared over SMB
     */
    record NfsServer(
            String group,
            List<Share> shares,
            Map<String, String> mounts,
            String state,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean kernel,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ServerSettings> settings,

            @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
            List<String> mixed)
            implements Resource {

        public NfsServer withShares(List<Share> changed) {
            return new NfsServer(group, changed, mounts, state, kernel, settings, mixed);
        }

        public NfsServer(String group, List<Share> shares, Map<String, String> mounts, String state) {
            this(group, shares, mounts, state, false, Optional.empty(), List.of());
        }

        @Override
        public String title() {
            return count(shares.size(), "NFS export");
        }
    }

    /**
     * An iSCSI server runs in the group's network namespace and serves exactly {@code targets}. It never creates a
     * LUN's file, because an empty replacement would hide the loss of the original.
     *
     * @param mounts the mount points, by volume name
     * @param portals each {@code address:port} on which LIO listens; empty for tgt, which listens on all addresses
     * @param unmodified see {@link ServerSettings#unmodified}
     */
    record IscsiServer(
            String group,
            List<IscsiTarget> targets,
            Map<String, String> mounts,

            @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
            List<String> portals,

            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean unmodified)
            implements Resource {

        public IscsiServer(String group, List<IscsiTarget> targets, Map<String, String> mounts) {
            this(group, targets, mounts, List.of(), false);
        }

        public IscsiServer withTargets(List<IscsiTarget> others) {
            return new IscsiServer(group, others, mounts, portals, unmodified);
        }

        @Override
        public String title() {
            return count(targets.size(), "iSCSI target");
        }
    }

    /** Checks that every LUN answers an initiator at {@code address}, from within the group's network namespace. */
    record AnsweringTargets(String group, List<IscsiTarget> targets, String address) implements Resource {
        @Override
        public boolean isProof() {
            return true;
        }

        @Override
        public String title() {
            return "verification of " + count(targets.size(), "iSCSI target");
        }

        @Override
        public String action() {
            return "Verify " + count(targets.size(), "iSCSI target");
        }
    }

    /** Checks that every share answers a client at {@code address}, from within the group's network namespace. */
    record AnsweringShares(String group, List<Share> shares, String address) implements Resource {
        @Override
        public boolean isProof() {
            return true;
        }

        @Override
        public String title() {
            return "verification of " + counted();
        }

        @Override
        public String action() {
            return "Verify " + counted();
        }

        private String counted() {
            String kinds = shares.stream()
                    .map(share -> share.protocol().name())
                    .distinct()
                    .sorted()
                    .collect(Collectors.joining(" and "));
            return count(shares.size(), kinds.equals("NFS") ? "NFS export" : kinds + " share");
        }
    }

    /**
     * The interface is up, and its link is verified by an ARP request to the gateway, if any. The interface has no
     * routes yet, so it cannot serve clients until a later step opens it. Reverting takes the interface down.
     */
    record RaisedInterface(
            String group,
            FailoverInterface definition,
            String appliance,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Fallback> fallback)
            implements Resource {
        /**
         * How to verify the link if the gateway does not answer requests from either the failover interface or the
         * underlying NIC.
         */
        public enum Fallback {
            NEIGHBOUR,
            CARRIER
        }

        /** Creates the resource without a fallback, so the gateway must answer. */
        public RaisedInterface(String group, FailoverInterface definition, String appliance) {
            this(group, definition, appliance, Optional.empty());
        }

        @Override
        public String title() {
            return "link on " + definition.slot();
        }

        @Override
        public String action() {
            return "Check " + title();
        }

        @Override
        public String reversal() {
            return "Take " + definition.slot() + " down";
        }
    }

    /**
     * The interface has its routes and is announced repeatedly, so clients are served. Reverting takes it down before
     * any other resource stops.
     *
     * @param connections clients' TCP connections as {@code "client:port server:port"}; they are reset so that the
     *     clients reconnect at once
     */
    record OpenInterface(String group, FailoverInterface definition, String appliance, List<String> connections)
            implements Resource {
        @Override
        public String title() {
            return "open " + definition.slot();
        }

        @Override
        public String action() {
            return "Open " + definition.slot() + " to clients";
        }

        @Override
        public String reversal() {
            return "Close " + definition.slot() + " to clients";
        }
    }

    /**
     * These jobs, and no others, may run on this appliance. Reverting stops any that are running, and waits
     * until they have closed their files.
     */
    record AutoServices(String group, List<AutoService> services) implements Resource {
        @Override
        public String title() {
            return count(services.size(), "job");
        }
    }

    /** One of the user's own systemd units runs in the group's network namespace. Reverting stops the unit. */
    record SystemdUnit(String group, String unit) implements Resource {
        @Override
        public String title() {
            return "unit " + unit;
        }
    }

    /** A resource that belongs to one volume. */
    interface OfVolume {
        Volume volume();
    }
}
