package sfo.ops.api;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import sfo.ops.volume.Mirror;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource;

/** Everything that an agent asks of its host, real or embedded. */
public interface Host {
    List<Adapter<? extends Resource>> adapters();

    /** Another one after each boot, if this host has one of its own; else the agent's is meant. */
    default Optional<String> bootIdentity() {
        return Optional.empty();
    }

    /** Whether the operating system is shutting down or rebooting. */
    default boolean isShuttingDown(Call call) throws HostException {
        return false;
    }

    Mirror mirror();

    LunFiles lunFiles();

    ServiceRuns serviceRuns();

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

    /** The NICs that a group may use, with what speaks against each as a spare one. */
    List<Views.NicView> nics(Call call) throws HostException;

    /** Without their versions. */
    List<Views.PluginView> plugins();

    /** What this host lacks, of the {@link #plugins} with these names, to serve. What a kind of volume lacks its state says. */
    default List<Lack> lacks(Predicate<String> plugins) {
        return adapters().stream()
                .filter(adapter -> plugins.test(adapter.kind().getSimpleName()))
                .flatMap(adapter -> adapter.lacks().stream())
                .toList();
    }

    /** What the group needs that a kernel has but once, also with group hosts, and that is another's here. */
    default List<Lack> taken(GroupDefinition group, Call call) throws HostException {
        return List.of();
    }

    /**
     * Keeps the host itself from using these addresses, from now on and after a reboot. Replaces the previous set. Does not
     * block; {@link #probeNetwork} reports failures.
     */
    default void gate(Set<InetAddress> failoverAddresses) {}

    /** Problems that only {@code sfo check} looks for, because finding them takes probes on the network. */
    default List<Reason> probeNetwork(GroupDefinition group, Call call) throws HostException {
        return List.of();
    }

    /** Problems that only {@code sfo check} looks for, because finding them reads the shares' directories. */
    default List<Reason> probeShares(GroupDefinition group, boolean served, Call call) throws HostException {
        return List.of();
    }

    /** What the clients of a group that is served here would lose in a move or a failover. */
    default List<Reason> probeServers(GroupDefinition group, Call call) throws HostException {
        return List.of();
    }

    /** What would keep the group's systemd units from starting on this host. */
    default List<Reason> probeUnits(GroupDefinition group, Call call) throws HostException {
        return group.units().stream()
                .map(unit -> ReasonCode.UNIT_UNUSABLE.blocks(
                        "this host cannot run systemd units such as " + unit, "use appliances that run systemd"))
                .toList();
    }

    /** Empty if this host cannot copy a replica, as an embedded host. */
    default Optional<Drills> drills() {
        return Optional.empty();
    }

    /** What clients cannot use of a group that is served here. Cheap enough for every status request. */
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

    /** Creates the missing directories of valid shares whose volumes are mounted here. */
    default void createShareDirectories(GroupDefinition group, List<Share> shares) throws HostException {
        MissingDirectories.create(shares, volume -> mountPoint(group.name(), volume));
    }

    /** The Unix accounts and SMB passwords of groups' users. Empty if this host has none, as an embedded host. */
    default Optional<UserAccounts> userAccounts() {
        return Optional.empty();
    }

    /**
     * Gets a machine account for a group that is served here.
     *
     * @param state the folder of its servers, on a volume
     * @return what its operator should know
     */
    default String join(Requests.Join join, Path state, Call call) throws HostException {
        throw new HostException("this host has no Samba server to join to domain "
                + join.domain().realm());
    }

    /** What the program behind a plugin says of its version; empty if there is none, or it says nothing. Starts it. */
    default String version(Views.PluginView plugin) {
        return "";
    }

    /**
     * What this host's disks have that travels with a group, or could; nothing is touched. A kind that does not answer within the
     * call's time says so, and holds up no other.
     *
     * @param kinds which are asked; see {@link Views.StorageView#kind}
     */
    default List<Views.StorageView> storage(Predicate<String> kinds, Call call) {
        return List.of();
    }

    /** Clients' TCP connections to the group's servers now, {@code "client:port server:port"}; cheap enough for each second. */
    List<String> connections(String group) throws HostException;

    /**
     * Frames of the group's interfaces that have a lease pass until then, by {@link System#nanoTime()}, whatever becomes of
     * this process. Where there is no such interface yet, it is kept for the one that is made.
     */
    void passUntil(GroupDefinition group, long nanos, Call call) throws HostException;

    /**
     * Lines of this host's own start-up settings that would also start what travels with these volumes and addresses
     * (fstab, enabled units, network settings), each as {@code file:line: text}.
     *
     * @param pools names of ZFS pools, each with what its volume lies on here
     */
    List<String> startedAtBoot(List<String> volumesAndAddresses, Map<String, String> pools) throws HostException;

    /**
     * The numbers of Unix users and groups, of those that this host knows.
     *
     * @param names such as {@code "user bob"} and {@code "group staff"}
     */
    Map<String, Long> accounts(Set<String> names, Call call) throws HostException;

    /** {@code listener} is told the group when one of its servers ended, or a link or an offline resource changed. Called on any thread. */
    void whenServerEnds(Consumer<String> listener);

    /** Ends what a command of this step left running. */
    int endOrphans(String tag, Call call) throws HostException;
}
