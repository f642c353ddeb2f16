package sfo.agent.rules.member.health;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.definition.SkipRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.health.CessionRules;
import sfo.agent.rules.health.Ladder;
import sfo.agent.rules.health.OutdatedCopies;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.Signal;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.progress.ProgressMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.agent.rules.readiness.MoveRules;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.agent.rules.readiness.SpareRules;
import sfo.agent.rules.readiness.UndoRules;
import sfo.agent.rules.saga.RepairRules;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ProgressReport;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.plan.Step;

/**
 * Asks for probes and inspections, remembers their results, and tells the other state machines whether a standby is
 * healthier.
 */
public final class HealthMachine {
    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final LocalReplicas replicas;
    private final ProgressMachine progress;
    private HealthMemory memory;

    public HealthMachine(
            DecisionContext context,
            HealthMemory memory,
            LivenessMachine liveness,
            LocalReplicas replicas,
            ProgressMachine progress) {
        this.progress = progress;
        this.context = context;
        this.memory = memory;
        this.liveness = liveness;
        this.replicas = replicas;
    }

    public HealthMemory memory() {
        return memory;
    }

    // --- The probes

    public void onTick() {
        probe();
        if (context.isPast(memory.inspectAt()) && mayInspect()) {
            memory = memory.withInspection(inspection(), context.deadline(Ladder.INSPECTION));
            context.tellSaga(term().orElseThrow(), new SagaRequest.Look());
        }
    }

    private void probe() {
        memory = memory.withUnservedSince(
                isUnserved()
                        ? OptionalLong.of(
                                memory.unservedSince().orElse(context.now().nanos()))
                        : OptionalLong.empty());
        boolean changing = context.journal().openOperation().isPresent()
                || context.operation().request(OperatorRequest.Change.class).isPresent();
        if (context.exists() && !context.isWitness() && !changing && !isRepairing()) {
            context.emit(check());
        } else if (memory.faults().isEmpty() && isStalled()) {
            // The agent restarted during an operation. Tell the host about the volumes, so that it can release any that
            // hang.
            context.emit(new MemberEffect.CheckHealth(context.definition(), Optional.empty()));
        }
    }

    private boolean isUnserved() {
        return context.exists()
                && context.ownsClaim()
                && (!context.isActive() || context.journal().openOperation().isPresent());
    }

    /** Whether this appliance owns the claim, and has served nothing for longer than an ordinary operation takes. */
    public boolean isStalled() {
        return isUnserved()
                && memory.unservedSince().stream().anyMatch(since -> context.isPast(since + Ladder.STALL.toNanos()));
    }

    public MemberEffect.CheckHealth check() {
        return new MemberEffect.CheckHealth(
                SkipRules.without(context.definition(), context.journal().skipped()), term());
    }

    private Optional<String> term() {
        return context.journal().servingSaga().filter(saga -> context.isActive());
    }

    private HealthMemory current() {
        return memory.term().equals(term()) ? memory : HealthMemory.EMPTY;
    }

    public void onChecked(Input.HealthChecked checked) {
        if (!checked.term().equals(term()) || isRepairing()) {
            return;
        }
        progress.onAcknowledged(checked.progress());
        HealthMemory before = current();
        Map<String, Long> seenAt = new HashMap<>();
        for (Fault fault : checked.faults()) {
            // If the standby's link is down too, restart the grace period. A handover starts only after the standby's
            // link has been up for the whole period.
            boolean shared =
                    fault.kind() == Fault.Kind.LINK && destination().stream().anyMatch(this::isSick);
            long now = context.now().nanos();
            seenAt.put(fault.resource(), shared ? now : before.seenAt().getOrDefault(fault.resource(), now));
        }
        memory = memory.withFaults(term(), Optional.of(checked.faults()), Map.copyOf(seenAt), before.repairs(), false);
        if (!checked.faults().equals(before.faults().orElse(List.of()))) {
            context.warn("group " + context.group() + ": "
                    + (checked.faults().isEmpty()
                            ? "the health probes pass again"
                            : checked.faults().stream().map(Fault::text).collect(Collectors.joining("; "))));
            context.raise(new Signal.HeartbeatDue());
        }
    }

    public boolean isKnown() {
        return current().faults().isPresent();
    }

    /**
     * The current faults. An owner that is not serving runs no write probe, so its disk faults come from the mirror
     * states.
     */
    public List<Fault> faults() {
        List<Fault> found = current().faults().orElse(List.of());
        if (!context.exists() || context.standing() != Standing.UNCONFIRMED) {
            return found;
        }
        Stream<Fault> unusable = replicas.replicated()
                .filter(state -> state.sync() == Sync.FAILED && state.role() != Role.PRIMARY && isManaged(state))
                .filter(state -> found.stream().noneMatch(fault -> fault.name().equals(state.volume())))
                .map(state -> Fault.Kind.DISK.fails(
                        state.volume(), "the disk of volume " + state.volume() + " is not usable: " + state.detail()));
        return OutdatedCopies.withFaults(
                Stream.concat(found.stream(), unusable).toList(),
                progress.outdated(),
                replicas.states().stream()
                        .filter(ReplicaRules::isMissing)
                        .map(MirrorState::volume)
                        .toList(),
                progress::found);
    }

    /** The volumes that this appliance owns, but must not start to serve from its own copies. */
    public List<String> outdatedVolumes() {
        return context.exists() && context.standing() == Standing.UNCONFIRMED ? progress.outdated() : List.of();
    }

    public void readOutdatedAgain() {
        progress.readAgain();
    }

    /** Whether every local copy is known to have the acknowledged writes. */
    public boolean areCopiesCurrent() {
        return progress.outdated().isEmpty() && !awaitsProgress(Set.of());
    }

    /** Whether the verdict on the local copies may change in a moment: a disk is being read, or a peer is about to report. */
    public boolean awaitsProgress(Set<String> reachable) {
        return progress.isPending()
                || liveness.heartbeats().stream()
                        .anyMatch(beat ->
                                beat.progress().filter(ProgressReport::reading).isPresent())
                || (!progress.known().volumes().isEmpty()
                        && !liveness.selfAnd(beat -> true).containsAll(reachable));
    }

    /** What an operator can do about {@link #outdatedVolumes} if the group cannot be handed over. */
    public String remedyWithoutHandover(String resume) {
        if (context.journal().conflict().isPresent()) {
            return "first settle the conflicting claims";
        }
        if (context.journal().abstains() && !liveness.selfAnd(beat -> true).containsAll(context.otherVoters())) {
            return "start " + String.join(" and ", context.otherVoters()) + ", which must confirm the claim of "
                    + context.self() + " before it can hand the group over";
        }
        return OutdatedCopies.remedy(
                context.group(),
                context.self(),
                resume,
                replicas.states(),
                destination(),
                destination().flatMap(liveness::heartbeat),
                SpareRules.withLastCopy(context.definition(), liveness.heartbeats()));
    }

    private boolean isManaged(MirrorState state) {
        return context.definition().volume(state.volume()).orElseThrow().hasManagedMirror();
    }

    public Ladder.Rung rung(Fault fault) {
        long now = context.now().nanos();
        Duration age = Duration.ofNanos(now - current().seenAt().getOrDefault(fault.resource(), now));
        Ladder.Rung rung = Ladder.rung(fault, age, repairs(fault));
        return rung == Ladder.Rung.REPAIR && repairNeedsVote(fault) ? Ladder.Rung.WAIT : rung;
    }

    /** Whether a volume holds its writes for the replica vote. Whatever uses that volume then waits too. */
    public boolean areWritesHeld() {
        return replicas.states().stream().anyMatch(state -> state.has(MirrorState.Hold.WAITING));
    }

    /**
     * Whether the repair must wait for the replica vote. Trying now would time out, and use up the attempts that are
     * needed once a voter returns.
     */
    private boolean repairNeedsVote(Fault fault) {
        if (fault.kind() == Fault.Kind.DAEMON) {
            // Never delay the first attempt, which kills the hung daemon and asks for the vote.
            return repairs(fault) > 0
                    && context.journal().replicas().isOutdated()
                    && !context.journal().mayWriteAlone();
        }
        return areWritesHeld();
    }

    // --- Inspections

    private boolean mayInspect() {
        return context.isActive()
                && context.operation().isIdle()
                && !isRepairing()
                && !areWritesHeld()
                && faults().stream().noneMatch(Ladder::barsInspection);
    }

    /** Inspects now, because clients are waiting, and again at the next tick, because a repair needs two results. */
    public void onServerEnded() {
        if (context.exists() && mayInspect()) {
            context.tellSaga(term().orElseThrow(), new SagaRequest.Look());
        }
        inspectSoon();
    }

    /** Inspects as soon as no operation is in progress. */
    public void inspectSoon() {
        memory = memory.withInspection(inspection(), context.now().nanos());
    }

    private Inspection inspection() {
        return memory.inspection().term().equals(term()) ? memory.inspection() : Inspection.NONE;
    }

    /** A message for each resource of the plan that is not in place. */
    public List<String> brokenResources() {
        return inspection().problems();
    }

    /** Returns the steps that are due to be applied again. */
    public List<Step> onInspected(Input.ResourcesProbed result) {
        if (!term().equals(Optional.of(result.saga()))) {
            return List.of();
        }
        Inspection last = inspection();
        // Ignore a result that arrives during a repair when choosing what to repair, because it may describe the state
        // before that repair.
        List<Step> due =
                mayInspect() && !last.reapplying() ? RepairRules.toMend(result.missing(), last.missing()) : List.of();
        // During a repair, the status keeps the reason why the previous repair failed.
        remember(result.missing(), due.isEmpty() ? result.problems() : last.problems(), !due.isEmpty());
        return due;
    }

    public void onReapplied(Input.Reapplied result) {
        if (term().equals(Optional.of(result.saga()))) {
            remember(result.errors().isEmpty() ? List.of() : inspection().missing(), result.errors(), false);
        }
    }

    private void remember(List<Step> missing, List<String> problems, boolean reapplying) {
        if (!problems.equals(brokenResources())) {
            context.warn("group " + context.group() + ": "
                    + (problems.isEmpty() ? "all resources are online again" : String.join("; ", problems)));
        }
        memory = memory.withInspection(
                new Inspection(term(), missing, problems, reapplying),
                problems.isEmpty() && missing.isEmpty() ? memory.inspectAt() : context.deadline(Ladder.REINSPECTION));
    }

    // --- Repairs

    public int repairs(Fault fault) {
        return (int) recentRepairs()
                .filter(repair -> repair.resource().equals(fault.resource()))
                .count();
    }

    private Stream<HealthMemory.Repair> recentRepairs() {
        return current().repairs().stream()
                .filter(repair -> !context.isPast(repair.at() + Ladder.REPAIR_WINDOW.toNanos()));
    }

    public boolean isRepairing() {
        return current().repairing();
    }

    public void onRepairing(Fault fault) {
        var repair = new HealthMemory.Repair(fault.resource(), context.now().nanos());
        memory = memory.withFaults(
                term(),
                current().faults(),
                Map.of(),
                Stream.concat(recentRepairs(), Stream.of(repair)).toList(),
                true);
    }

    /** The repaired faults are still reported until the next probe, but trigger no further action. */
    public void onRepaired(Input.Repaired repaired) {
        if (term().equals(Optional.of(repaired.saga())) && isRepairing()) {
            if (!repaired.error().isEmpty()) {
                context.warn("group " + context.group() + ": the repair failed: " + repaired.error());
            }
            memory = memory.withFaults(term(), memory.faults(), Map.of(), memory.repairs(), false);
            probe();
        }
        inspectSoon();
    }

    // --- The standby's health

    /** The failed volumes, which a handover cannot rely on. */
    public Set<String> failedVolumes() {
        return faults().stream()
                .filter(fault -> fault.isOfStorage() && !mustDrain(fault))
                .map(Fault::name)
                .collect(Collectors.toSet());
    }

    /**
     * Whether the volume must send its last writes in an ordinary move, instead of being treated as failed. This
     * applies to an asynchronous mirror with media errors: its replica lags, and the disk may still be able to supply
     * the missing writes.
     */
    private boolean mustDrain(Fault fault) {
        return fault.kind() == Fault.Kind.MEDIA
                && context.definition()
                        .volume(fault.name())
                        .filter(Volume::mirrorsAsynchronously)
                        .isPresent();
    }

    /** Whether to avoid resuming here. The attempt would fail, and would mark the only complete copy as outdated. */
    public boolean mustNotResume() {
        return faults().stream()
                        .filter(fault -> fault.kind() != Fault.Kind.OUTDATED)
                        .anyMatch(fault -> fault.isOfStorage() && Ladder.staysBehind(fault) && !mustDrain(fault))
                && healthier().isPresent();
    }

    /** Whether the volume states have been read since the agent started. */
    public boolean knowsVolumes() {
        return replicas.replicated().count()
                >= context.definition().mirroredVolumes().size();
    }

    /** The member that reports no fault and could receive the group now without losing writes, if any. */
    public Optional<String> healthier() {
        return destination().filter(to -> !isSick(to) && objections(to).isEmpty());
    }

    private Optional<String> destination() {
        GroupDefinition group = context.definition();
        if (!group.mirroredVolumes().isEmpty()) {
            return group.standbyOf(context.self());
        }
        return MaintenanceRules.destinations(group, context.self()).stream()
                .filter(member -> liveness.heartbeat(member).isPresent())
                .min(Comparator.comparing(this::isSick));
    }

    private boolean isSick(String member) {
        return liveness.heartbeat(member)
                .flatMap(Beat::health)
                .filter(health -> health.faults().stream().anyMatch(fault -> Ladder.barsHandover(fault, faults())))
                .isPresent();
    }

    /** Why the group cannot be given to this member at once. */
    public List<Reason> objections(String to) {
        GroupDefinition group = context.definition();
        Optional<Beat> beat = liveness.heartbeat(to);
        List<Reason> reasons = new ArrayList<>(MaintenanceRules.barred(group, to));
        reasons.addAll(MoveRules.mayReceive(to, beat, context.group()));
        if (group.former().isPresent()) {
            reasons.add(ReasonCode.TERMS_CHANGE.blocks(
                    "the group's quorum settings are being changed", "to check the voters, run: sfo members"));
        }
        if (!outdatedVolumes().isEmpty()
                && (context.journal().abstains() || context.journal().conflict().isPresent())) {
            reasons.add(ReasonCode.NO_MAJORITY.blocks(
                    "the other voters have not confirmed the claim of " + context.self(),
                    "to check the voters, run: sfo members"));
        }
        beat.flatMap(this::missingWrites).ifPresent(reasons::add);
        return UndoRules.refusing(reasons, Optional.empty(), false);
    }

    /** Why the heartbeat's sender may lack a write that this appliance has acknowledged. */
    public Optional<Reason> missingWrites(Beat standby) {
        GroupDefinition group = context.definition();
        if (group.mirroredVolumes().isEmpty()) {
            return Optional.empty();
        }
        boolean isStandby = group.standbyOf(context.self()).equals(Optional.of(standby.from()));
        ReplicaRecord record = context.journal().replicas();
        // A restored appliance has forgotten that it had chosen another standby.
        boolean replaced =
                record.claim().equals(context.claim()) && !record.isOutdated() && !record.names(standby.from());
        // A volume may have recorded a higher generation from an earlier handover offer. It would then reject the ceded
        // claim, which has that same generation.
        if (!isStandby
                || replaced
                || replicas.highestGeneration() > context.claim().generation()) {
            return Optional.of(CessionRules.behind(
                    context.group(), group.mirroredVolumes().get(0).name(), standby.from()));
        }
        Optional<String> lacking = CessionRules.lacksProgress(progress.known(), standby);
        if (lacking.isPresent()) {
            return Optional.of(CessionRules.behind(context.group(), lacking.get(), standby.from()));
        }
        if (!outdatedVolumes().isEmpty()) {
            var owner = new CessionRules.OutdatedOwner(
                    context.self(), replicas.states(), outdatedVolumes(), progress.known(), progress::found);
            return CessionRules.against(group, owner, standby);
        }
        return CessionRules.against(
                group,
                replicas.states(),
                failedVolumes(),
                standby,
                record.names(standby.from())
                        && record.claim().equals(context.claim())
                        && !context.journal().abstains());
    }
}
