package sfo.agent.rules.group;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import sfo.agent.rules.definition.SkipRules;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.LeaseExtension;
import sfo.protocol.model.ReplicaRecord;

/**
 * One appliance's stored state for one group.
 *
 * @param claim the highest known claim
 * @param movedTo the appliance that last got the group by a handover, unless it has since taken it by a failover
 * @param conflict another claim of the same generation, until an operator resolves it
 * @param servingSaga the saga whose steps are in effect here, while this appliance serves the group
 * @param servingBoot the identity of the boot in which that saga began
 * @param openOperation the saga that is in progress
 * @param lastSigns the last response of each appliance that has stopped responding
 * @param deaths for each appliance that the last probe found down, when every channel showed it to be down
 * @param abstained the start of the most recent period in which this appliance may have lost claims
 * @param abstains whether that period is still going on
 * @param leased the last claim whose owner is known to be bound by the lease
 * @param extensions the extended leases that may still be running
 * @param overridden the operator's reason for claiming or changing the group by override, until it is acknowledged
 * @param unmirrored volumes for which an operator disabled mirroring while this appliance serves them
 * @param skipped resources that an operator wants left offline until the group moves
 * @param autoStop see {@link #autoStopped}
 * @param replicas the stored record of the replicas (ADR 0011)
 * @param replicasSettled whether a majority has stored that record or an equivalent one; used on the claim's owner
 * @param unreplicated the changes made here that a member has not stored yet
 * @param overruled the changes made here that were lost, until an operator acknowledges that
 * @param returnsTo the appliance that gets the claim back if the open operation fails
 * @param operations ids of all sagas, oldest first
 * @param permanentOperations how many of the oldest operations never expire
 */
public record GroupState(
        long ordinal,
        Optional<GroupDefinition> definition,
        Claim claim,
        String movedTo,
        Optional<Claim> conflict,
        Optional<String> servingSaga,
        String servingBoot,
        Optional<String> openOperation,
        Optional<String> returnsTo,
        List<String> operations,
        int permanentOperations,
        Map<String, Instant> lastSigns,
        Map<String, Instant> deaths,
        Optional<Instant> abstained,
        boolean abstains,
        Claim leased,
        List<LeaseExtension.Stored> extensions,
        Optional<String> overridden,
        Set<String> unmirrored,
        List<String> skipped,
        Optional<GroupEvent.AutoFailoverStopped> autoStop,
        ReplicaRecord replicas,
        boolean replicasSettled,
        Optional<GroupEvent.Unreplicated> unreplicated,
        List<String> overruled,
        boolean destroyed) {
    /**
     * The prefix of the stored reason for a claim that was received in a handover. Do not change it: released journals
     * contain it.
     */
    public static final String HANDOVER_PERMITTED = "handover permitted by ";

    /** The number of operations whose sagas stay in the journal. */
    public static final int HISTORY = 500;

    public static final GroupState EMPTY = new GroupState(
            0,
            Optional.empty(),
            Claim.NONE,
            "",
            Optional.empty(),
            Optional.empty(),
            "",
            Optional.empty(),
            Optional.empty(),
            List.of(),
            0,
            Map.of(),
            Map.of(),
            Optional.empty(),
            false,
            Claim.NONE,
            List.of(),
            Optional.empty(),
            Set.of(),
            List.of(),
            Optional.empty(),
            ReplicaRecord.NONE,
            true,
            Optional.empty(),
            List.of(),
            false);

    /**
     * Applies an event. After a gap in the ordinals this appliance abstains, because a lost event may have been a vote.
     */
    public GroupState apply(GroupEvent event) {
        Draft next = new Draft();
        long first = event instanceof GroupEvent.Compacted e ? e.first() : event.ordinal();
        if (first != ordinal + 1) {
            next.abstained = Optional.of(abstained.orElse(Instant.EPOCH));
            next.abstains = true;
        }
        next.ordinal = event.ordinal();
        switch (event) {
            case GroupEvent.Defined e -> {
                next.definition = Optional.of(e.definition());
                next.destroyed = false;
                next.skipped = SkipRules.remaining(e.definition(), skipped);
            }
            case GroupEvent.ClaimKnown e -> {
                next.claim = e.claim();
                next.movedTo = movedToAfter(e);
                next.skipped = e.claim().appliance().equals(claim.appliance()) ? skipped : List.of();
                next.conflict = Optional.empty();
            }
            case GroupEvent.ConflictFound e -> next.conflict = Optional.of(e.other());
            case GroupEvent.Serving e -> {
                next.servingSaga = Optional.of(e.saga());
                next.servingBoot = e.boot();
            }
            case GroupEvent.Released _ -> {
                next.serveNothing();
                next.unmirrored = Set.of();
            }
            case GroupEvent.OperationOpened e -> {
                List<String> more = new ArrayList<>(operations);
                more.add(e.saga());
                next.operations = List.copyOf(more);
                next.permanentOperations = e.expires() ? permanentOperations : more.size();
                next.openOperation = Optional.of(e.saga());
                next.returnsTo = e.from();
            }
            case GroupEvent.OperationReopened e -> {
                next.openOperation = Optional.of(e.saga());
                next.returnsTo = Optional.empty();
            }
            case GroupEvent.OperationEnded _ -> {
                next.openOperation = Optional.empty();
                next.returnsTo = Optional.empty();
            }
            case GroupEvent.FellSilent e -> next.lastSigns = with(lastSigns, e.appliance(), e.lastSign());
            case GroupEvent.LookedAt e ->
                next.deaths = e.dead() ? with(deaths, e.appliance(), e.at()) : without(deaths, e.appliance());
            case GroupEvent.Abstained e -> {
                next.abstained = Optional.of(e.at());
                next.abstains = true;
            }
            case GroupEvent.CaughtUp _ -> next.abstains = false;
            case GroupEvent.Leased e -> next.leased = e.claim();
            case GroupEvent.LeaseExtensions e -> next.extensions = e.running();
            case GroupEvent.Overridden e -> next.overridden = Optional.of(e.reason());
            case GroupEvent.OverrideSeen _ -> next.overridden = Optional.empty();
            case GroupEvent.MirrorWanted e -> {
                Set<String> unwanted = new TreeSet<>(unmirrored);
                var _ = e.wanted() ? unwanted.remove(e.volume()) : unwanted.add(e.volume());
                next.unmirrored = Set.copyOf(unwanted);
            }
            case GroupEvent.Skipped e -> next.skipped = e.resources();
            case GroupEvent.AutoFailoverStopped e -> next.autoStop = Optional.of(e);
            case GroupEvent.ReplicaRecorded e -> {
                next.replicas = e.replicas();
                next.replicasSettled = e.settled();
            }
            case GroupEvent.Unreplicated e ->
                next.unreplicated = Optional.of(e).filter(any -> !e.members().isEmpty());
            case GroupEvent.Overruled e -> next.overruled = e.settings();
            case GroupEvent.Destroyed _ -> {
                next.unreplicated = Optional.empty();
                next.overruled = List.of();
                next.replicas = ReplicaRecord.NONE;
                next.replicasSettled = true;
                next.serveNothing();
                next.destroyed = true;
            }
            case GroupEvent.Compacted _ -> {}
        }
        return next.state();
    }

    private String movedToAfter(GroupEvent.ClaimKnown event) {
        String owner = event.claim().appliance();
        if (event.claim().isCeded() || event.why().startsWith(HANDOVER_PERMITTED)) {
            return owner;
        }
        boolean takesOver = !owner.equals(claim.appliance()) && !event.claim().isGivenBack();
        return takesOver && owner.equals(movedTo) ? "" : movedTo;
    }

    /** Whether the active appliance got the group by a handover. Only that appliance knows it reliably. */
    public boolean wasMoved() {
        return !claim.isNone() && movedTo.equals(claim.appliance());
    }

    private static <V> Map<String, V> with(Map<String, V> map, String key, V value) {
        Map<String, V> more = new HashMap<>(map);
        more.put(key, value);
        return Map.copyOf(more);
    }

    private static <V> Map<String, V> without(Map<String, V> map, String key) {
        Map<String, V> less = new HashMap<>(map);
        less.remove(key);
        return Map.copyOf(less);
    }

    /** A mutable builder of the next state. */
    private final class Draft {
        long ordinal = ordinal();
        Optional<GroupDefinition> definition = definition();
        Claim claim = claim();
        String movedTo = movedTo();
        Optional<Claim> conflict = conflict();
        Optional<String> servingSaga = servingSaga();
        String servingBoot = servingBoot();
        Optional<String> openOperation = openOperation();
        Optional<String> returnsTo = returnsTo();
        List<String> operations = operations();
        int permanentOperations = permanentOperations();
        Map<String, Instant> lastSigns = lastSigns();
        Map<String, Instant> deaths = deaths();
        Optional<Instant> abstained = abstained();
        boolean abstains = abstains();
        Claim leased = leased();
        List<LeaseExtension.Stored> extensions = extensions();
        Optional<String> overridden = overridden();
        Set<String> unmirrored = unmirrored();
        List<String> skipped = skipped();
        Optional<GroupEvent.AutoFailoverStopped> autoStop = autoStop();
        ReplicaRecord replicas = replicas();
        boolean replicasSettled = replicasSettled();
        Optional<GroupEvent.Unreplicated> unreplicated = unreplicated();
        List<String> overruled = overruled();
        boolean destroyed = destroyed();

        void serveNothing() {
            servingSaga = Optional.empty();
            servingBoot = "";
        }

        GroupState state() {
            return new GroupState(
                    ordinal,
                    definition,
                    claim,
                    movedTo,
                    conflict,
                    servingSaga,
                    servingBoot,
                    openOperation,
                    returnsTo,
                    operations,
                    permanentOperations,
                    lastSigns,
                    deaths,
                    abstained,
                    abstains,
                    leased,
                    extensions,
                    overridden,
                    unmirrored,
                    skipped,
                    autoStop,
                    replicas,
                    replicasSettled,
                    unreplicated,
                    overruled,
                    destroyed);
        }
    }

    /** Why this appliance has suspended automatic failover; empty if it has not. */
    public String autoStopped() {
        Optional<Instant> since =
                definition.flatMap(GroupDefinition::autoFailover).map(AutoFailover::since);
        return autoStop.filter(stop -> since.equals(Optional.of(stop.since())))
                .map(GroupEvent.AutoFailoverStopped::why)
                .orElse("");
    }

    /**
     * Whether the primary may acknowledge writes without its replica: a majority has recorded the replicas as outdated,
     * or the replica vote is not in use (ADR 0011).
     */
    public boolean mayWriteAlone() {
        return replicas.isOutdated() && replicasSettled;
    }

    /** The operations that have not expired, oldest first. */
    public List<String> history() {
        return Stream.concat(
                        operations.stream().limit(permanentOperations),
                        operations.stream().skip(Math.max(permanentOperations, operations.size() - HISTORY)))
                .toList();
    }

    public long version() {
        return definition.map(GroupDefinition::version).orElse(0L);
    }

    /**
     * The name for the next saga, such as g1-7 for generation 7 of group g1. Later sagas of that generation are named
     * g1-7.2, g1-7.3 and so on.
     */
    public String nextSaga(String group, long generation) {
        String base = group + "-" + generation;
        long sofar = operations.stream()
                .filter(id -> id.equals(base) || id.startsWith(base + "."))
                .count();
        return sofar == 0 ? base : base + "." + (sofar + 1);
    }
}
