package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * A group's members, settings and resources. Only the active appliance changes it.
 *
 * @param version increases with each change, and with each claim; see {@link #under}. Definitions of the same version
 *     are equal
 * @param home the member that normally serves the group
 * @param members two or more appliance names, in the order given at creation
 * @param witnesses appliances that vote on claims and never serve the group
 * @param former the previous quorum settings, which apply together with the new ones while a change is in progress; see
 *     {@link #agreed}
 * @param patterns globs over {@link Volume#common} backings, such as {@code drbd:web-*}. Matching storage fails over
 *     only after it has been added as a volume
 * @param byKernel the protocols that a kernel server serves. All members use the same server, because file handles are
 *     specific to the server implementation
 * @param domain the domain that the SMB server has joined
 * @param maintenance the members that are in maintenance, sorted; no move or undo goes to them
 * @param users the users that the group manages, sorted by name
 * @param retiredExportId the highest ID of an NFS export that was removed; 0 if there is none
 * @param replicas the active appliance and its standby; empty if the group has never had spares; see
 *     {@link #replicaHolders}
 * @param units the user's own systemd units, in the order in which they start
 * @param servers empty for the defaults; see {@link #serverSettings}
 * @param removedUsers the users that were removed, as they last were; no new user gets their names or IDs
 */
public record GroupDefinition(
        String name,
        long version,
        String home,
        List<String> members,
        List<FailoverInterface> interfaces,
        List<Volume> volumes,
        List<Share> shares,
        Optional<Lease> lease,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> witnesses,

        Optional<Terms> former,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<IscsiTarget> targets,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<AutoService> services,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> patterns,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<KernelServer> byKernel,

        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Domain> domain,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> maintenance,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<GroupUser> users,

        @JsonInclude(JsonInclude.Include.NON_DEFAULT) int retiredExportId,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> replicas,

        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<AutoFailover> autoFailover,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<DrillSchedule> drills,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<String> units,

        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ServerSettings> servers,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Tiebreaker> tiebreaker,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<GroupUser> removedUsers) {
    /** The range of version numbers reserved for each claim generation. */
    private static final long CHANGES = 1_000_000;

    /** Like the previous constructor, but also without a lease. */
    public GroupDefinition(
            String name,
            long version,
            String home,
            List<String> members,
            List<FailoverInterface> interfaces,
            List<Volume> volumes,
            List<Share> shares) {
        this(
                name,
                version,
                home,
                members,
                interfaces,
                volumes,
                shares,
                Optional.empty(),
                List.of(),
                Optional.empty(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                Optional.empty(),
                List.of(),
                List.of(),
                0,
                List.of(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                List.of());
    }

    public Optional<Volume> volume(String volumeName) {
        return volumes.stream().filter(v -> v.name().equals(volumeName)).findFirst();
    }

    /**
     * A volume on a shared disk, if there is one. A member that has stopped responding might still be writing to such a
     * disk.
     */
    public Optional<Volume> sharedVolume() {
        return volumes.stream().filter(volume -> !volume.kind().hasReplica()).findFirst();
    }

    public List<Volume> mirroredVolumes() {
        return volumes.stream().filter(volume -> volume.kind().hasReplica()).toList();
    }

    /**
     * The members that have the group's current data: all of them if nothing is mirrored, otherwise at most two. The other
     * members are spares.
     */
    public List<String> replicaHolders() {
        if (mirroredVolumes().isEmpty() || replicas.isEmpty()) {
            return members;
        }
        return replicas.stream().filter(members::contains).toList();
    }

    public boolean isSpare(String member) {
        return members.contains(member) && !replicaHolders().contains(member);
    }

    /**
     * The member to which {@code active} mirrors; empty if nothing is mirrored, or if no standby has been chosen yet.
     */
    public Optional<String> standbyOf(String active) {
        return mirroredVolumes().isEmpty() || !replicaHolders().contains(active)
                ? Optional.empty()
                : replicaHolders().stream()
                        .filter(member -> !member.equals(active))
                        .findFirst();
    }

    /** The other members that keep track of a volume that {@code active} serves. A shared disk can have several. */
    public List<String> peersOf(String active, Volume volume) {
        return volume.kind().hasReplica()
                ? standbyOf(active).stream().toList()
                : members.stream().filter(member -> !member.equals(active)).toList();
    }

    public Terms terms() {
        return new Terms(home, members, witnesses, lease, tiebreaker);
    }

    /** The quorum settings in force: the current ones, preceded by the former ones during a change. */
    public List<Terms> agreed() {
        return former.map(f -> List.of(f.or(home, members), terms())).orElseGet(() -> List.of(terms()));
    }

    /** The voters of each entry of {@link #agreed}. A decision needs a majority of every set. */
    public List<Set<String>> electorates() {
        return agreed().stream().map(Terms::voters).toList();
    }

    /**
     * Whether the appliance is one of the {@link #voters}. This runs for every incoming message, so it avoids building
     * the set.
     */
    public boolean hasVoter(String appliance) {
        return terms().hasVoter(appliance)
                || former.filter(terms -> terms.hasVoter(appliance)).isPresent();
    }

    /** The current and former members and witnesses. All of them receive the definition. */
    public Set<String> voters() {
        Set<String> all = new TreeSet<>();
        electorates().forEach(all::addAll);
        return all;
    }

    /** Whether the failover interfaces enforce a lease. During a change, the former quorum settings decide. */
    public boolean gated() {
        return agreed().get(0).lease().isPresent();
    }

    /** Returns a copy whose version is higher than any version created under an earlier claim generation. */
    public GroupDefinition under(long generation) {
        long least = generation * CHANGES + 1;
        return version >= least ? this : above(least - 1);
    }

    /** The generation of the claim under which this version was made. */
    @JsonIgnore
    public long generation() {
        return version / CHANGES;
    }

    /** A copy whose version is {@code other + 1}. */
    public GroupDefinition above(long other) {
        return next(draft -> draft.version = other + 1);
    }

    public GroupDefinition withInterfaces(List<FailoverInterface> changed) {
        return next(draft -> draft.interfaces = changed);
    }

    public GroupDefinition withVolumes(List<Volume> changed) {
        return next(draft -> draft.volumes = changed);
    }

    /** Returns the next version with these shares, and retires the IDs of the removed NFS exports. */
    public GroupDefinition withShares(List<Share> changed) {
        Set<Integer> kept = changed.stream().map(Share::id).collect(Collectors.toSet());
        int retired = shares.stream()
                .filter(share -> share.protocol() == Share.Protocol.NFS && !kept.contains(share.id()))
                .mapToInt(Share::id)
                .reduce(retiredExportId, Math::max);
        return next(draft -> {
            draft.shares = changed;
            draft.retiredExportId = retired;
        });
    }

    /**
     * The highest ID of any current share or removed NFS export. Export IDs must not be reused: file handles contain
     * the ID, so the clients of a removed export could access the new export.
     */
    public int lastShareId() {
        return shares.stream().mapToInt(Share::id).reduce(retiredExportId, Math::max);
    }

    public GroupDefinition withTargets(List<IscsiTarget> changed) {
        return next(draft -> draft.targets = changed);
    }

    public GroupDefinition withServices(List<AutoService> changed) {
        return next(draft -> draft.services = changed);
    }

    public GroupDefinition withPatterns(List<String> changed) {
        return next(draft -> draft.patterns = changed);
    }

    public GroupDefinition withByKernel(List<KernelServer> changed) {
        return next(draft -> draft.byKernel = changed);
    }

    public GroupDefinition withDomain(Optional<Domain> changed) {
        return next(draft -> draft.domain = changed);
    }

    /** Returns the next version, in which {@code member} has entered or left maintenance. */
    public GroupDefinition withMaintenance(String member, boolean on) {
        List<String> changed = members.stream()
                .filter(m -> m.equals(member) ? on : maintenance.contains(m))
                .sorted()
                .toList();
        return next(draft -> draft.maintenance = changed);
    }

    public GroupDefinition withUsers(List<GroupUser> changed) {
        return next(draft -> draft.users = changed);
    }

    public GroupDefinition withUsers(List<GroupUser> changed, List<GroupUser> removed) {
        return next(draft -> {
            draft.users = changed;
            draft.removedUsers = removed;
        });
    }

    public GroupDefinition withReplicas(List<String> changed) {
        return next(draft -> draft.replicas = changed);
    }

    public GroupDefinition withAutoFailover(Optional<AutoFailover> changed) {
        return next(draft -> draft.autoFailover = changed);
    }

    public GroupDefinition withDrills(Optional<DrillSchedule> changed) {
        return next(draft -> draft.drills = changed);
    }

    public GroupDefinition withUnits(List<String> changed) {
        return next(draft -> draft.units = changed);
    }

    public ServerSettings serverSettings() {
        return servers.orElse(ServerSettings.DEFAULT);
    }

    /**
     * Returns the next version with these settings. Default settings are not stored, so that members of an earlier
     * release can still store the definition.
     */
    public GroupDefinition withServerSettings(ServerSettings changed) {
        return next(draft -> draft.servers = Optional.of(changed).filter(it -> !it.equals(ServerSettings.DEFAULT)));
    }

    /** The fields that {@link #next} can change. */
    private final class Draft {
        long version = version() + 1;
        Terms terms = terms();
        Optional<Terms> former = former();
        List<FailoverInterface> interfaces = interfaces();
        List<Volume> volumes = volumes();
        List<IscsiTarget> targets = targets();
        List<AutoService> services = services();
        List<String> patterns = patterns();
        List<KernelServer> byKernel = byKernel();
        Optional<Domain> domain = domain();
        List<Share> shares = shares();
        List<String> maintenance = maintenance();
        List<GroupUser> users = users();
        List<GroupUser> removedUsers = removedUsers();
        int retiredExportId = retiredExportId();
        List<String> replicas = replicas();
        Optional<AutoFailover> autoFailover = autoFailover();
        Optional<DrillSchedule> drills = drills();
        List<String> units = units();
        Optional<ServerSettings> servers = servers();

        void setTerms(Terms current, Optional<Terms> previous) {
            terms = current;
            former = previous;
            maintenance =
                    maintenance.stream().filter(current.members()::contains).toList();
        }
    }

    private GroupDefinition next(Consumer<Draft> change) {
        Draft draft = new Draft();
        change.accept(draft);
        return new GroupDefinition(
                name,
                draft.version,
                draft.terms.home(),
                draft.terms.members(),
                draft.interfaces,
                draft.volumes,
                draft.shares,
                draft.terms.lease(),
                draft.terms.witnesses(),
                draft.former,
                draft.targets,
                draft.services,
                draft.patterns,
                draft.byKernel,
                draft.domain,
                draft.maintenance,
                draft.users,
                draft.retiredExportId,
                draft.replicas,
                draft.autoFailover,
                draft.drills,
                draft.units,
                draft.servers,
                draft.terms.tiebreaker(),
                draft.removedUsers);
    }

    public Optional<AutoService> service(String serviceName) {
        return services.stream().filter(s -> s.name().equals(serviceName)).findFirst();
    }

    /** A copy with only these quorum settings, and without the NICs and backings of former members. */
    public GroupDefinition on(Terms chosen) {
        Terms terms = chosen.or(home, members);
        return next(draft -> {
            draft.version = version;
            draft.setTerms(terms, Optional.empty());
            draft.interfaces =
                    interfaces.stream().map(i -> i.of(terms.members())).toList();
            draft.volumes = volumes.stream().map(v -> v.of(terms.members())).toList();
        });
    }

    /**
     * Begins a change of the quorum settings; old and new both apply until {@link #settled}. A return to the former
     * settings takes effect at once.
     */
    public GroupDefinition towards(Terms wanted) {
        Terms before = agreed().get(0);
        Terms terms = wanted.or(home, members);
        return terms.equals(before)
                ? on(before).above(version)
                : next(draft -> draft.setTerms(terms, Optional.of(before.besides(terms))));
    }

    /** Completes a change of the quorum settings by dropping the former ones. */
    public GroupDefinition settled() {
        return on(terms()).above(version);
    }

    public GroupDefinition withLease(Optional<Lease> chosen) {
        return on(new Terms(witnesses, chosen).withTiebreaker(tiebreaker));
    }
}
