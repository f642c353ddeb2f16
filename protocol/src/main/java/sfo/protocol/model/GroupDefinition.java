package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * What a group is and what travels with it. Only the holder changes it.
 *
 * @param version the higher, the newer: each change makes it higher, and what the holder of a claim makes is newer than
 *     whatever was made under lower ones, see {@link #under}. Two of one version are equal
 * @param home the appliance that it belongs to when all is well
 * @param members appliance names, two or more, in the order given at creation
 * @param witnesses appliances that vote on its claims and never serve it
 * @param former while these are being changed, what was agreed before, see {@link #agreed}: until that ends both hold
 * @param patterns of what is to travel, such as {@code drbd:web-*}: a shell's, of {@link Volume#common} backings. Only what is
 *     among its volumes does travel
 * @param byKernel what the kernel of whoever holds it serves, in place of a program of the group's own; the same on every
 *     appliance, because clients know files again by what one server calls them
 * @param domain of which its SMB server is a member
 * @param maintenance the members that are in maintenance, sorted; no move or undo goes to them
 * @param users the users that the group manages, sorted by name
 * @param retiredExportId the highest ID of an NFS export that was removed; 0 if there is none
 * @param replicas the active appliance and its standby, in a group that has or had spares, and empty in any other; see {@link #replicaHolders}
 * @param units the user's own systemd units, in the order in which they start
 * @param servers empty for the defaults; see {@link #serverSettings}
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

        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ServerSettings> servers) {
    /** More changes than anybody makes under one claim. */
    private static final long CHANGES = 1_000_000;

    public GroupDefinition {
        autoFailover = Objects.requireNonNullElse(autoFailover, Optional.empty());
        drills = Objects.requireNonNullElse(drills, Optional.empty());
        servers = Objects.requireNonNullElse(servers, Optional.empty());
    }

    /** With the fields of version 0.1.0. */
    public GroupDefinition(
            String name,
            long version,
            String home,
            List<String> members,
            List<FailoverInterface> interfaces,
            List<Volume> volumes,
            List<Share> shares,
            Optional<Lease> lease,
            List<String> witnesses,
            Optional<Terms> former,
            List<IscsiTarget> targets,
            List<AutoService> services,
            List<String> patterns,
            List<KernelServer> byKernel,
            Optional<Domain> domain,
            List<String> maintenance,
            List<GroupUser> users,
            int retiredExportId,
            List<String> replicas,
            Optional<AutoFailover> autoFailover,
            Optional<DrillSchedule> drills,
            List<String> units) {
        this(
                name,
                version,
                home,
                members,
                interfaces,
                volumes,
                shares,
                lease,
                witnesses,
                former,
                targets,
                services,
                patterns,
                byKernel,
                domain,
                maintenance,
                users,
                retiredExportId,
                replicas,
                autoFailover,
                drills,
                units,
                Optional.empty());
    }

    /** With the fields of the first release. */
    public GroupDefinition(
            String name,
            long version,
            String home,
            List<String> members,
            List<FailoverInterface> interfaces,
            List<Volume> volumes,
            List<Share> shares,
            Optional<Lease> lease,
            List<String> witnesses,
            Optional<Terms> former,
            List<IscsiTarget> targets,
            List<AutoService> services,
            List<String> patterns,
            List<KernelServer> byKernel,
            Optional<Domain> domain) {
        this(
                name,
                version,
                home,
                members,
                interfaces,
                volumes,
                shares,
                lease,
                witnesses,
                former,
                targets,
                services,
                patterns,
                byKernel,
                domain,
                List.of(),
                List.of(),
                0,
                List.of(),
                Optional.empty(),
                Optional.empty(),
                List.of());
    }

    /** Without witnesses, targets, services, patterns, servers of the kernel and a domain. */
    public GroupDefinition(
            String name,
            long version,
            String home,
            List<String> members,
            List<FailoverInterface> interfaces,
            List<Volume> volumes,
            List<Share> shares,
            Optional<Lease> lease) {
        this(
                name,
                version,
                home,
                members,
                interfaces,
                volumes,
                shares,
                lease,
                List.of(),
                Optional.empty(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                Optional.empty());
    }

    /** The same without a lease. */
    public GroupDefinition(
            String name,
            long version,
            String home,
            List<String> members,
            List<FailoverInterface> interfaces,
            List<Volume> volumes,
            List<Share> shares) {
        this(name, version, home, members, interfaces, volumes, shares, Optional.empty());
    }

    public Optional<Volume> volume(String volumeName) {
        return volumes.stream().filter(v -> v.name().equals(volumeName)).findFirst();
    }

    /** One of its volumes that is on a disk which every member reaches: then who is silent is not known to be harmless. */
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

    /** The member to which {@code active} mirrors; empty if nothing is mirrored, or none has been chosen yet. */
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
        return new Terms(home, members, witnesses, lease);
    }

    /** What is agreed now: one, or both while the former still holds. */
    public List<Terms> agreed() {
        return former.map(f -> List.of(f.or(home, members), terms())).orElseGet(() -> List.of(terms()));
    }

    /** For each of what is {@link #agreed}, the members and the witnesses: of each a majority decides. */
    public List<Set<String>> electorates() {
        return agreed().stream().map(Terms::voters).toList();
    }

    /** Whether that one is among the {@link #voters}; asked at every word that comes in. */
    public boolean hasVoter(String appliance) {
        return terms().hasVoter(appliance)
                || former.filter(terms -> terms.hasVoter(appliance)).isPresent();
    }

    /** Members and witnesses, of former terms too: who is told what the group is. */
    public Set<String> voters() {
        Set<String> all = new TreeSet<>();
        electorates().forEach(all::addAll);
        return all;
    }

    /** Whether the holder's interfaces have the lease's gate: it is made, and taken away, as the former terms end. */
    public boolean gated() {
        return agreed().get(0).lease().isPresent();
    }

    /** The same, made under a claim of this generation: newer than what was made under lower ones, known here or not. */
    public GroupDefinition under(long generation) {
        long least = generation * CHANGES + 1;
        return version >= least ? this : above(least - 1);
    }

    /** Of the claim under which it was made. */
    @JsonIgnore
    public long generation() {
        return version / CHANGES;
    }

    /** The same, and newer than that version. */
    public GroupDefinition above(long other) {
        return with(
                other + 1, terms(), former, interfaces, volumes, shares, targets, services, patterns, byKernel, domain);
    }

    public GroupDefinition withInterfaces(List<FailoverInterface> changed) {
        return with(
                version + 1, terms(), former, changed, volumes, shares, targets, services, patterns, byKernel, domain);
    }

    public GroupDefinition withVolumes(List<Volume> changed) {
        return with(
                version + 1,
                terms(),
                former,
                interfaces,
                changed,
                shares,
                targets,
                services,
                patterns,
                byKernel,
                domain);
    }

    /** The IDs of the NFS exports that {@code changed} omits are retired. */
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
     * The highest ID that a share has or an NFS export ever had. File handles contain the export's ID, so the clients of a
     * removed export could use a new export with the same ID.
     */
    public int lastShareId() {
        return shares.stream().mapToInt(Share::id).reduce(retiredExportId, Math::max);
    }

    public GroupDefinition withTargets(List<IscsiTarget> changed) {
        return with(
                version + 1,
                terms(),
                former,
                interfaces,
                volumes,
                shares,
                changed,
                services,
                patterns,
                byKernel,
                domain);
    }

    public GroupDefinition withServices(List<AutoService> changed) {
        return with(
                version + 1,
                terms(),
                former,
                interfaces,
                volumes,
                shares,
                targets,
                changed,
                patterns,
                byKernel,
                domain);
    }

    public GroupDefinition withPatterns(List<String> changed) {
        return with(
                version + 1,
                terms(),
                former,
                interfaces,
                volumes,
                shares,
                targets,
                services,
                changed,
                byKernel,
                domain);
    }

    public GroupDefinition withByKernel(List<KernelServer> changed) {
        return with(
                version + 1,
                terms(),
                former,
                interfaces,
                volumes,
                shares,
                targets,
                services,
                patterns,
                changed,
                domain);
    }

    public GroupDefinition withDomain(Optional<Domain> changed) {
        return with(
                version + 1,
                terms(),
                former,
                interfaces,
                volumes,
                shares,
                targets,
                services,
                patterns,
                byKernel,
                changed);
    }

    private GroupDefinition with(
            long itsVersion,
            Terms terms,
            Optional<Terms> before,
            List<FailoverInterface> itsInterfaces,
            List<Volume> itsVolumes,
            List<Share> itsShares,
            List<IscsiTarget> itsTargets,
            List<AutoService> itsServices,
            List<String> itsPatterns,
            List<KernelServer> itsByKernel,
            Optional<Domain> itsDomain) {
        return new GroupDefinition(
                name,
                itsVersion,
                terms.home(),
                terms.members(),
                itsInterfaces,
                itsVolumes,
                itsShares,
                terms.lease(),
                terms.witnesses(),
                before,
                itsTargets,
                itsServices,
                itsPatterns,
                itsByKernel,
                itsDomain,
                maintenance.stream().filter(terms.members()::contains).toList(),
                users,
                retiredExportId,
                replicas,
                autoFailover,
                drills,
                units,
                servers);
    }

    /** The next version, in which {@code member} is in maintenance or is not. */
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

    /** The defaults are not stored, so a member of an earlier release can keep the definition. */
    public GroupDefinition withServerSettings(ServerSettings changed) {
        return next(draft -> draft.servers = Optional.of(changed).filter(it -> !it.equals(ServerSettings.DEFAULT)));
    }

    /** The fields that {@link #next} can change. */
    private final class Draft {
        List<Share> shares = shares();
        List<String> maintenance = maintenance();
        List<GroupUser> users = users();
        int retiredExportId = retiredExportId();
        List<String> replicas = replicas();
        Optional<AutoFailover> autoFailover = autoFailover();
        Optional<DrillSchedule> drills = drills();
        List<String> units = units();
        Optional<ServerSettings> servers = servers();
    }

    private GroupDefinition next(Consumer<Draft> change) {
        Draft draft = new Draft();
        change.accept(draft);
        return new GroupDefinition(
                name,
                version + 1,
                home,
                members,
                interfaces,
                volumes,
                draft.shares,
                lease,
                witnesses,
                former,
                targets,
                services,
                patterns,
                byKernel,
                domain,
                draft.maintenance,
                draft.users,
                draft.retiredExportId,
                draft.replicas,
                draft.autoFailover,
                draft.drills,
                draft.units,
                draft.servers);
    }

    public Optional<AutoService> service(String serviceName) {
        return services.stream().filter(s -> s.name().equals(serviceName)).findFirst();
    }

    /** On these terms alone; what it says of appliances that are none of its members is gone. */
    public GroupDefinition on(Terms chosen) {
        Terms terms = chosen.or(home, members);
        return with(
                version,
                terms,
                Optional.empty(),
                interfaces.stream().map(i -> i.of(terms.members())).toList(),
                volumes.stream().map(v -> v.of(terms.members())).toList(),
                shares,
                targets,
                services,
                patterns,
                byKernel,
                domain);
    }

    /** On its way to these terms: both hold until {@link #settled}. Back to the former ones is no way at all. */
    public GroupDefinition towards(Terms wanted) {
        Terms before = agreed().get(0);
        Terms terms = wanted.or(home, members);
        return terms.equals(before)
                ? on(before).above(version)
                : with(
                        version + 1,
                        terms,
                        Optional.of(before.besides(terms)),
                        interfaces,
                        volumes,
                        shares,
                        targets,
                        services,
                        patterns,
                        byKernel,
                        domain);
    }

    /** The former terms hold no more. */
    public GroupDefinition settled() {
        return on(terms()).above(version);
    }

    public GroupDefinition withLease(Optional<Lease> chosen) {
        return on(new Terms(witnesses, chosen));
    }
}
