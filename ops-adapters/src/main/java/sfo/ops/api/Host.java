package sfo.ops.api;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import sfo.ops.volume.Mirror;
import sfo.protocol.control.AuditEvent;
import sfo.protocol.control.ConnectedClient;
import sfo.protocol.control.DeviceCounters;
import sfo.protocol.control.ImageSpace;
import sfo.protocol.control.OpenFile;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.DirectoryContents;
import sfo.protocol.model.Domain;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource;

/** The agent's interface to its host, which is either real or embedded. */
public interface Host {
    List<Adapter<? extends Resource>> adapters();

    /** A value that changes with each boot of this host. If empty, the agent uses its own boot identity. */
    default Optional<String> bootIdentity() {
        return Optional.empty();
    }

    /**
     * Called as the last step of a system shutdown, on active and standby appliances alike. Failures are only logged.
     */
    default void finishShutdown() {}

    /** Whether the operating system is shutting down or rebooting. */
    default boolean isShuttingDown(Call call) throws HostException {
        return false;
    }

    Mirror mirror();

    LunFiles lunFiles();

    ServiceRuns serviceRuns();

    default VolumeSnapshots snapshots() throws HostException {
        throw new HostException("this host has no snapshots");
    }

    /** Empty if this host cannot restore off-site copies. */
    default Optional<SiteCopies> siteCopies() {
        return Optional.empty();
    }

    default Restores restores() {
        return Restores.NONE;
    }

    LifeProbe probe();

    FenceDevices fences();

    default StartChecks startChecks() {
        return StartChecks.NONE;
    }

    default HealthProbes health() {
        return HealthProbes.NONE;
    }

    /** Where a volume of a group is mounted on any host. */
    Path mountPoint(String group, String volume);

    /** The NICs that a group can use, each with any reason why it cannot be a spare NIC. */
    List<Views.NicView> nics(Call call) throws HostException;

    /** The plugins, without their versions. */
    List<Views.PluginView> plugins();

    /**
     * The missing prerequisites of the selected {@link #plugins}. The prerequisites of a volume's back end are reported
     * in the volume's state.
     */
    default List<Lack> lacks(Predicate<String> plugins) {
        return adapters().stream()
                .filter(adapter -> plugins.test(adapter.kind().getSimpleName()))
                .flatMap(adapter -> adapter.lacks().stream())
                .toList();
    }

    /**
     * Finds the host-wide kernel resources, such as iSCSI target names, that the group needs but that are already in
     * use.
     */
    default List<Lack> taken(GroupDefinition group, Call call) throws HostException {
        return List.of();
    }

    /**
     * Keeps the host itself from using these addresses, from now on and after a reboot. Replaces the previous set. Does not
     * block; {@link #probeNetwork} reports failures.
     */
    default void gate(Set<InetAddress> failoverAddresses) {}

    /** Probes the network for problems. Only {@code sfo check} calls this, because of its cost. */
    default List<Reason> probeNetwork(GroupDefinition group, Call call) throws HostException {
        return List.of();
    }

    /** Tests whether the NICs and their switch ports can carry the group's interfaces. Disturbs no client. */
    default List<Reason> probeNics(GroupDefinition group, Call call) throws HostException {
        return List.of();
    }

    /** What this host lacks for the group's shares. */
    default List<Reason> probeShares(GroupDefinition group) throws HostException {
        return List.of();
    }

    /** Returns a warning for each local disk that slows down the group's shares. Does not wait for a hung disk. */
    default List<Reason> probeDisks(GroupDefinition group, boolean served) throws HostException {
        return List.of();
    }

    /**
     * Checks what the group's guarantees rest on here: the layers below its volumes, and the builds of its servers. The
     * checks run in the background. The call's limit says how long to wait for them, and may be zero.
     */
    default List<Reason> probeFoundations(GroupDefinition group, boolean served, Call call) throws HostException {
        return List.of();
    }

    /** Reports the snapshot space of each volume that stores its snapshots as image files. */
    default List<ImageSpace> imageSpace(GroupDefinition group, Call call) throws HostException {
        return List.of();
    }

    /** Reports what the clients of a locally served group would lose in a move or a failover. */
    default List<Reason> probeServers(GroupDefinition group, Call call) throws HostException {
        return List.of();
    }

    /** Makes the group's NFS server stop waiting for clients to reclaim their state. Returns a message for the operator. */
    default String endNfsGrace(String group, Call call) throws HostException {
        return "the NFS server of " + group + " is not waiting for any client";
    }

    /** The group's processes on this host that still run code which a package update has replaced. */
    default List<Reason> probeUpdates(GroupDefinition group) throws HostException {
        return List.of();
    }

    /** What would keep the group's systemd units from starting on this host. */
    default List<Reason> probeUnits(GroupDefinition group, Call call) throws HostException {
        return group.units().stream()
                .map(unit -> ReasonCode.UNIT_UNUSABLE.blocks(
                        "this host cannot run systemd units such as " + unit, "use appliances that run systemd"))
                .toList();
    }

    default Quotas quotas() {
        return Quotas.NONE;
    }

    /** The drill runner; empty if this host cannot copy a replica, as is the case for an embedded host. */
    default Optional<Drills> drills() {
        return Optional.empty();
    }

    /** Finds the resources of a locally served group that clients cannot use. Cheap enough for every status request. */
    default List<Reason> unusable(GroupDefinition group, Call call) throws HostException {
        return List.of();
    }

    /** The processes and mounts, other than the group's own, that would keep its volumes from being unmounted. */
    default List<Reason> busyMounts(GroupDefinition group) throws HostException {
        return List.of();
    }

    /**
     * Validates shares before they are defined.
     *
     * @param mounted whether their volumes are mounted here. If so, their directories must be usable, and a missing default
     *     directory is created.
     */
    default void prepareShares(GroupDefinition group, List<Share> shares, boolean mounted) throws HostException {}

    /** Creates the missing directories of valid shares whose volumes are mounted here. Returns them, parents first. */
    default List<Path> createShareDirectories(GroupDefinition group, List<Share> shares) throws HostException {
        return List.of();
    }

    /** Removes what {@link #createShareDirectories} has returned, unless a client has used it meanwhile. */
    default void removeShareDirectories(List<Path> created) throws HostException {}

    /** Throws if {@link #setPermissions} could not make these directories usable. */
    default void checkPermissions(GroupDefinition group, List<Permissions.Directory> directories)
            throws HostException {}

    /** Gives these directories and their files to their shares' users. Returns a warning for what stays closed. */
    default List<Reason> setPermissions(GroupDefinition group, List<Permissions.Directory> directories, Call call)
            throws HostException {
        return List.of();
    }

    /** Closes the LUNs, snapshots and records on the group's mounted volumes to local accounts. */
    default void repairModes(GroupDefinition group) throws HostException {}

    default DirectoryContents contents(String group, Share share) {
        return DirectoryContents.MISSING;
    }

    /**
     * Those of the names that exist in the group's domain.
     *
     * @param names such as {@code CORP\ann} and {@code @CORP\staff}
     */
    default Set<String> domainAccounts(String group, Domain domain, Path state, Set<String> names, Call call)
            throws HostException {
        return Set.of();
    }

    /** Lets the users of a share that was read-only write to its directory, if that has never been used. */
    default void openShareDirectory(String group, Share share) throws HostException {}

    /**
     * The Unix accounts and SMB passwords of groups' users. Empty if this host manages no accounts, as is the case for
     * an embedded host.
     */
    default Optional<UserAccounts> userAccounts() {
        return Optional.empty();
    }

    /**
     * Joins a group that is served here to a domain.
     *
     * @param state the directory of the group's servers, on a volume
     * @return a message for the operator
     */
    default String join(Requests.Join join, Path state, Call call) throws HostException {
        throw new HostException("this host has no Samba server to join to domain "
                + join.domain().realm());
    }

    /** Runs the plugin's program to get its version. Empty if there is no program, or it prints none. */
    default String version(Views.PluginView plugin) {
        return "";
    }

    /**
     * Discovers the storage that belongs to a group or could be added to one, without changing it. A kind that times
     * out is reported as such and does not delay the others.
     *
     * @param kinds selects the kinds to query; see {@link Views.StorageView#kind}
     */
    default List<Views.StorageView> storage(Predicate<String> kinds, Call call) {
        return List.of();
    }

    /**
     * The clients' current TCP connections to the group's servers, as {@code "client:port server:port"}. Cheap enough
     * to call every second.
     */
    List<String> connections(String group) throws HostException;

    /**
     * Renews the group's isolation lease until {@code nanos} on the clock of {@link System#nanoTime()}. The deadline
     * applies even if this process ends, and also to an interface that is created later.
     */
    void passUntil(GroupDefinition group, long nanos, Call call) throws HostException;

    /**
     * Stops or continues all that the group's failover interfaces send, without ending a connection. A pause outlasts this
     * process, and ends with the interface.
     */
    void pause(GroupDefinition group, boolean paused, Call call) throws HostException;

    /**
     * The lines of the host's boot configuration (fstab, enabled units, network settings) that would also start these
     * volumes or addresses, each as {@code file:line: text}.
     *
     * @param pools the local backing of each ZFS pool, by pool name
     */
    List<String> startedAtBoot(List<String> volumesAndAddresses, Map<String, String> pools) throws HostException;

    /**
     * The IDs of the named Unix users and groups. Unknown names are omitted.
     *
     * @param names such as {@code "user bob"} and {@code "group staff"}
     */
    Map<String, Long> accounts(Set<String> names, Call call) throws HostException;

    /**
     * Calls {@code listener} on any thread with a group's name when a server exits, or a link or offline resource
     * changes.
     */
    void whenServerEnds(Consumer<String> listener);

    /** Ends the processes that the step with this tag left running. */
    int endOrphans(String tag, Call call) throws HostException;

    /**
     * Disconnects clients cleanly if a handover would otherwise fail their requests in flight. Called before a planned
     * handover takes the address down, and takes less than three seconds. If the address stays up after all, the
     * clients are soon served again without another call.
     *
     * @param abandoned returns true to end the wait early
     */
    default void drainClients(String group, BooleanSupplier abandoned, Call call) throws HostException {}

    /** The clients of the group's servers on this host. */
    default List<ConnectedClient> clients(GroupDefinition group, Call call) throws HostException {
        return List.of();
    }

    /** The files that the group's SMB clients have open on this host. */
    default List<OpenFile> openFiles(GroupDefinition group, Call call) throws HostException {
        return List.of();
    }

    /** The selected events of the group's audit log, oldest first. */
    default List<AuditEvent> audit(GroupDefinition group, AuditEvent.Query query, Call call) throws HostException {
        return List.of();
    }

    /** Disconnects the SMB clients that have this {@link OpenFile#path} open. */
    default void closeFile(GroupDefinition group, String path, Call call) throws HostException {}

    /** The initiators that are logged in to the target of a LUN, each with its address if the server reports one. */
    default List<String> initiators(String group, Lun lun, Call call) throws HostException {
        return List.of();
    }

    /** The counters of the device from which a volume is mounted. Empty if there is no such device, as for ZFS. */
    default Optional<DeviceCounters> counters(String group, String volume) throws HostException {
        return Optional.empty();
    }
}
