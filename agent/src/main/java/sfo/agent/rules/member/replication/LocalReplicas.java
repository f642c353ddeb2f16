package sfo.agent.rules.member.replication;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.readiness.LossTimes;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Tracks the local mirror states for the member, and disables mirrors. Before a working mirror is stopped, the standby
 * is told that the primary is standalone. Otherwise the standby would consider its replica up to date if this
 * appliance failed before its next heartbeat (I4).
 */
public final class LocalReplicas {
    private final DecisionContext context;
    private final LivenessMachine liveness;
    private ReplicaMemory memory;

    public LocalReplicas(DecisionContext context, ReplicaMemory memory, LivenessMachine liveness) {
        this.context = context;
        this.memory = memory;
        this.liveness = liveness;
    }

    public ReplicaMemory memory() {
        return memory;
    }

    public List<MirrorState> states() {
        return memory.states();
    }

    /** The volumes of the definition that have a replica, which excludes shared disks. */
    public Stream<MirrorState> replicated() {
        return states().stream()
                .filter(state ->
                        volume(state).filter(it -> it.kind().hasReplica()).isPresent());
    }

    private Optional<Volume> volume(MirrorState state) {
        return context.journal().definition().flatMap(group -> group.volume(state.volume()));
    }

    /** The highest generation that a local volume has recorded. */
    public long highestGeneration() {
        return states().stream()
                .mapToLong(state -> state.claim().generation())
                .max()
                .orElse(0);
    }

    private boolean areLossTimesTrustworthy(Instant probedAt) {
        LossTimes losses = memory.lossTimes();
        return losses.areTrustworthy(
                        probedAt, context.now().wall(), context.now().nanos())
                && !mayVouchForEarlierAgent(probedAt);
    }

    /** Just after this agent started, a replica may not have reported yet that its link had ended before. */
    private boolean mayVouchForEarlierAgent(Instant probedAt) {
        LossTimes losses = memory.lossTimes();
        return losses.wouldVouchForEarlierAgent(probedAt)
                || (losses.isJustAfterStart(
                                probedAt, context.now().wall(), context.now().nanos())
                        && mayHideALoss());
    }

    /** Whether a replica seems connected or is still unknown, and no heartbeat of its primary confirms the link. */
    private boolean mayHideALoss() {
        return context.exists()
                && !context.ownsClaim()
                && liveness.heartbeat(context.claim().appliance()).isEmpty()
                && context.definition().mirroredVolumes().stream()
                        .anyMatch(volume -> states().stream()
                                .filter(state -> state.volume().equals(volume.name()))
                                .allMatch(state -> state.sync() == Sync.REPLICATING));
    }

    /** Whether the loss times can be compared with a probe that began between {@code earliest} and now. */
    public boolean areLossTimesTrustworthySince(Instant earliest) {
        return areLossTimesTrustworthy(context.now().wall()) && !mayVouchForEarlierAgent(earliest);
    }

    /**
     * Whether a proof that the active appliance is down can be used. Under the replica vote, the time of the proof does
     * not matter.
     */
    public boolean isProofUsable(Instant probedAt) {
        // Without the replica vote, the proof is unusable while this appliance shuts down, because the primary then
        // continues standalone without holding writes back.
        return context.journal().replicas().enforced()
                || (areLossTimesTrustworthy(probedAt) && !context.now().isShuttingDown());
    }

    /** Returns whether a replica has just lost its primary. */
    public boolean onStates(List<MirrorState> states) {
        boolean lost = states.stream().anyMatch(state -> state.sync() == Sync.LOST && !states().contains(state));
        // Leave out shared disks, which are never out of date however old their recorded state is.
        List<MirrorState> replicas = states.stream()
                .filter(state -> volume(state).map(it -> it.kind().hasReplica()).orElse(true))
                .toList();
        LossTimes lossTimes = memory.lossTimes()
                .updated(replicas, context.now().wall(), context.now().nanos());
        memory = new ReplicaMemory(List.copyOf(states), lossTimes, memory.stopping());
        return lost;
    }

    public void onRequest(Input.MirrorRequest request) {
        String volume = request.volume().name();
        if (context.journal().unmirrored().contains(volume) == request.enabled()) {
            context.store((n, at) -> new GroupEvent.MirrorWanted(n, volume, request.enabled(), at));
        }
        var effect = new MemberEffect.SetMirroring(request.requestId(), request.volume(), request.enabled());
        if (request.enabled() || states().stream().noneMatch(it -> it.volume().equals(volume) && isMirroring(it))) {
            context.emit(effect);
        } else {
            var added = new ReplicaMemory.Stopping(effect, context.now().nanos());
            stopLater(
                    Stream.concat(memory.stopping().stream(), Stream.of(added)).toList());
        }
    }

    /**
     * Stops each mirror that is waiting to be disabled, once all other members have acknowledged a heartbeat that
     * announced the stop, or after a timeout.
     */
    public void stopAnnounced() {
        List<ReplicaMemory.Stopping> waiting = new ArrayList<>();
        for (ReplicaMemory.Stopping stopping : memory.stopping()) {
            Set<String> told = liveness.selfAnd(beat -> liveness.acknowledges(beat, stopping.since()));
            if (told.containsAll(context.otherMembers())
                    || context.isPast(stopping.since() + CurrentOperation.PEER_TIMEOUT.toNanos())) {
                context.emit(stopping.effect());
            } else {
                waiting.add(stopping);
            }
        }
        stopLater(List.copyOf(waiting));
    }

    private void stopLater(List<ReplicaMemory.Stopping> stopping) {
        memory = new ReplicaMemory(memory.states(), memory.lossTimes(), stopping);
    }

    /**
     * The mirror states to send in a heartbeat. A mirror that is about to stop is already reported as standalone.
     *
     * @param stoppingAll whether every mirror is about to stop, because the standby changes
     */
    public List<MirrorState> announced(boolean stoppingAll) {
        return states().stream()
                .map(state -> isMirroring(state)
                                && (stoppingAll
                                        || state.has(MirrorState.Hold.STALE)
                                        || context.journal().unmirrored().contains(state.volume()))
                        ? standalone(state)
                        : state)
                .toList();
    }

    private MirrorState standalone(MirrorState state) {
        return new MirrorState(
                state.group(),
                state.volume(),
                state.role(),
                state.claim(),
                Sync.SOLO,
                Optional.of(context.now().wall()),
                state.bytesBehind(),
                state.link(),
                state.detail());
    }

    private static boolean isMirroring(MirrorState state) {
        return state.role() == Role.PRIMARY && state.sync() == Sync.REPLICATING;
    }
}
