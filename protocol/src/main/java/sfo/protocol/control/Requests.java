package sfo.protocol.control;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Domain;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Mac;
import sfo.protocol.model.Names;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Route;
import sfo.protocol.model.Share;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.model.Volume;

/** Parsed operator requests. */
public final class Requests {
    private Requests() {}

    /**
     * The caller, identified by the socket's peer uid (SO_PEERCRED). {@code reason} is the text of --reason, or empty.
     */
    public record Operator(int uid, String user, String reason) {}

    /**
     * @param from the failed appliance; by default the active one
     * @param plan the hash that the plan must have, if given
     * @param override the operator's reason for overriding the liveness report, the quorum or a fence device
     * @param fence whether to power the appliance off even if it still responds
     * @param skip the resources to leave offline; see {@link sfo.protocol.model.ResourceNames}
     * @param repair whether to check and repair the file systems before mounting them
     */
    public record Failover(
            String group,
            Optional<String> from,
            Optional<Mac> mac,
            Optional<String> plan,
            Optional<String> override,
            boolean acceptLoss,
            boolean dryRun,
            boolean fence,
            List<String> skip,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean repair) {

        public Failover(
                String group,
                Optional<String> from,
                Optional<Mac> mac,
                Optional<String> plan,
                Optional<String> override,
                boolean acceptLoss,
                boolean dryRun) {
            this(group, from, mac, plan, override, acceptLoss, dryRun, false, List.of(), false);
        }
    }

    /** @param force as in {@link Planned} */
    public record Undo(
            String group,
            boolean acceptLoss,
            boolean dryRun,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean force) {}

    /**
     * A planned action on a healthy group. Any member accepts the request and forwards it to the active appliance, so
     * the names of the {@code Kind} constants are part of the peer protocol.
     *
     * @param appliance the destination, the new home, or the appliance that enters or leaves maintenance
     * @param force whether a move ends the local processes that hold a volume, instead of being refused
     */
    public record Planned(
            String group,
            Kind kind,
            String appliance,
            boolean dryRun,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean force) {
        public Planned(String group, Kind kind, String appliance, boolean dryRun) {
            this(group, kind, appliance, dryRun, false);
        }

        public enum Kind {
            MOVE,
            ADOPT,
            MAINTENANCE_ON,
            MAINTENANCE_OFF,
            /** Makes the appliance the standby, to which the volumes are mirrored. */
            REPLICA,
            /**
             * Like {@link #REPLICA}, but also discards any writes on that appliance that the active appliance never
             * received.
             */
            REPLICA_OVERWRITE
        }
    }

    /**
     * Changes a group's witnesses or isolation lease.
     *
     * @param lease empty to keep the current lease; an empty inner value removes the lease
     * @param more witnesses to add
     * @param fewer witnesses to remove
     */
    public record TermsChange(
            String group,
            Optional<Optional<Lease>> lease,
            List<String> more,
            List<String> fewer,
            Optional<String> override,
            Optional<Optional<Tiebreaker>> tiebreaker) {}

    /**
     * New settings for one failover interface. Empty fields keep their current values.
     *
     * @param addresses replace all addresses
     * @param gateways replace all gateways; an empty list removes them
     * @param routes replace all routes; an empty list removes them
     * @param nics the new NIC of each member whose NIC changes
     */
    public record InterfaceChange(
            String group,
            String slot,
            List<Cidr> addresses,
            Optional<List<InetAddress>> gateways,
            Optional<List<Route>> routes,
            Map<String, Nic> nics,
            boolean dryRun) {}

    /**
     * Adds, removes or replaces a member.
     *
     * @param nics the new member's NICs by slot; by default those of the replaced member, or else of the home
     * @param backing the new member's backings by volume; the built-in mirror defaults to a file in the data directory
     * @param override the operator's reason for proceeding without the unreachable voters
     * @param wipe whether existing data on a new backing may be erased
     */
    public record MembersChange(
            String group,
            Optional<String> out,
            Optional<String> in,
            Map<String, Nic> nics,
            Map<String, String> backing,
            Optional<String> override,
            boolean wipe) {
        public MembersChange(
                String group,
                Optional<String> out,
                Optional<String> in,
                Map<String, Nic> nics,
                Map<String, String> backing,
                Optional<String> override) {
            this(group, out, in, nics, backing, override, false);
        }

        /** Whether a member is rebuilt under its own name. */
        public boolean rebuilds() {
            return in.isPresent() && in.equals(out);
        }
    }

    /** A share to add. The agent assigns the share's id. */
    public record NewShare(
            String name,
            Share.Protocol protocol,
            String volume,
            String path,
            boolean readOnly,
            boolean guest,
            List<String> clients,
            Map<String, String> options) {
        public static NewShare of(Share share) {
            return new NewShare(
                    share.name(),
                    share.protocol(),
                    share.volume(),
                    share.path(),
                    share.readOnly(),
                    share.guest(),
                    share.clients(),
                    share.options());
        }

        /** @throws sfo.protocol.model.Invalid if the share is not valid */
        public Share as(int id) {
            if (protocol == Share.Protocol.SMB) {
                Names.smbPath(path);
            }
            return new Share(name, protocol, volume, path, readOnly, guest, clients, id, options);
        }
    }

    /**
     * Shares to add atomically. If any share cannot be served, none is added.
     *
     * @param createDirectories whether to create the directories that are missing
     */
    public record NewShares(
            String group,
            List<NewShare> shares,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean createDirectories) {}

    /**
     * A user to add to a group.
     *
     * @param uid if empty, the ID of the existing account with this name is used, or a new ID if there is no such
     *     account
     * @param groups supplementary Unix groups by name, each with its ID if one was specified
     */
    public record NewUser(String group, String name, Optional<Long> uid, Map<String, Optional<Long>> groups) {}

    /** Changes a share. Empty fields keep their current values. */
    public record ShareChange(
            String group,
            String name,
            Share.Protocol protocol,
            Optional<Boolean> readOnly,
            Optional<Boolean> guest,
            Optional<List<String>> clients,
            Map<String, String> options) {}

    /** A LUN to add. Its file is created, unless a file of the requested size already exists. */
    public record NewLun(String volume, long bytes) {}

    /** A target's CHAP credentials. {@code secret} is the path of a one-line file that only its owner can read. */
    public record Chap(String user, String secret) {}

    /** Joins a group to a domain as {@code user}. {@code password} is the path of a file, as in {@link Chap}. */
    public record Join(String group, Domain domain, String user, String password) {}

    /**
     * A target to add. The agent assigns its id, and each LUN's number and serial.
     *
     * @param iqn by default derived from the names of the group and the target
     */
    public record NewTarget(
            String group,
            String name,
            Optional<String> iqn,
            List<NewLun> luns,
            List<String> initiators,
            List<String> clients,
            Optional<Chap> chap,
            boolean everyone) {}

    /** Changes a target. Empty fields keep their current values; an empty inner {@code chap} turns CHAP off, and an empty list of {@code clients} admits everyone. */
    public record TargetChange(
            String group,
            String name,
            Optional<List<String>> initiators,
            Optional<List<String>> clients,
            List<NewLun> added,
            List<Integer> removed,
            Optional<Optional<Chap>> chap) {
        /** Creates a change that keeps the CHAP credentials. */
        public TargetChange(
                String group,
                String name,
                Optional<List<String>> initiators,
                Optional<List<String>> clients,
                List<NewLun> added,
                List<Integer> removed) {
            this(group, name, initiators, clients, added, removed, Optional.empty());
        }
    }

    public enum ServiceVerb {
        ENABLE,
        DISABLE,
        DESTROY
    }

    /**
     * A job to add. It is enabled as soon as it is added.
     *
     * @param replaces whether the service takes the place of the one with its name
     */
    public record NewService(String group, AutoService service, boolean replaces) {}

    /** @param backing the file or device of each member; by default a file in the agent's data directory */
    public record NewVolume(
            String group,
            String name,
            long bytes,
            Volume.FileSystem fileSystem,
            Volume.Mode mode,
            Volume.LinkLoss onLinkLoss,
            Map<String, String> backing) {}

    /**
     * Volumes to add atomically: if one cannot be created, none is.
     *
     * @param pattern the pattern that matched them; see {@link sfo.protocol.model.GroupDefinition#patterns}
     * @param wipe whether existing data on their backings may be erased
     * @param keepData whether the single volume keeps the data on the active appliance's backing, which is never wiped
     * @param dryRun whether only the checks are run
     * @param managedDrbd whether the single volume gets a new DRBD resource; a size of 0 then means the smaller device
     */
    public record NewVolumes(
            String group,
            List<NewVolume> volumes,
            Optional<String> pattern,
            boolean wipe,
            boolean keepData,
            boolean dryRun,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean managedDrbd) {

        public NewVolumes(String group, List<NewVolume> volumes, Optional<String> pattern) {
            this(group, volumes, pattern, false, false, false, false);
        }

        public NewVolumes asDryRun() {
            return new NewVolumes(group, volumes, pattern, wipe, keepData, true, managedDrbd);
        }
    }

    public enum VolumeVerb {
        ENABLE,
        DISABLE,
        RESYNC,
        ENCRYPT,
        DESTROY
    }
}
