package sfo.agent.rules.member.handover;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.group.TiebreakerRules;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.election.Claims;
import sfo.agent.rules.member.election.ElectionMachine;
import sfo.agent.rules.member.handover.GiverState.Fence;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.progress.ProgressMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.member.tiebreaker.TiebreakerMachine;
import sfo.agent.rules.readiness.VoteRules;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.peer.GroupMessage.Propose.Basis;

/** The handover protocol on the giver, the appliance that releases the group and grants the permit. */
public final class HandoverGiver {
    private static final Duration ANSWER_TIMEOUT = CurrentOperation.PEER_TIMEOUT;
    private static final Duration OPEN_TARGETS_TIMEOUT = Duration.ofSeconds(20);

    /** The receiver's first config backup arrives well within this time. */
    private static final Duration FIRST_BACKUP = Duration.ofSeconds(20);

    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final LocalReplicas replicas;
    private final ProgressMachine progress;
    private final LeaseMachine lease;
    private final TiebreakerMachine tiebreaker;
    private final Claims claims;
    private final ElectionMachine election;
    private GiverState state;
    private long resendAt;
    private long backupDueAt;

    public HandoverGiver(
            DecisionContext context,
            GiverMemory memory,
            LivenessMachine liveness,
            LocalReplicas replicas,
            ProgressMachine progress,
            LeaseMachine lease,
            TiebreakerMachine tiebreaker,
            Claims claims,
            ElectionMachine election) {
        this.context = context;
        this.state = memory.state();
        this.resendAt = memory.resendAt();
        this.backupDueAt = memory.backupDueAt();
        this.liveness = liveness;
        this.replicas = replicas;
        this.progress = progress;
        this.lease = lease;
        this.tiebreaker = tiebreaker;
        this.claims = claims;
        this.election = election;
    }

    public GiverMemory memory() {
        return new GiverMemory(state, resendAt, backupDueAt);
    }

    public Claim permit() {
        return memory().permit();
    }

    /** Whether a handover has released the group, and its outcome is not stored yet. A restarted agent learns that late. */
    public boolean isGiving() {
        return !(state instanceof GiverState.Idle)
                || (context.journal().openOperation().isPresent()
                        && context.journal()
                                .openOperation()
                                .equals(context.journal().servingSaga())
                        && context.operation().isEmpty());
    }

    /** Whether {@code appliance} received the group from here too recently to have sent a config backup. */
    public boolean hasJustHandedTo(String appliance) {
        return !context.isPast(backupDueAt) && context.claim().appliance().equals(appliance);
    }

    public void onTick() {
        endIfSettled();
        switch (state) {
            case GiverState.Idle _ -> {}
            case GiverState.Offering it -> tickUnpermitted(it.offer(), it.deadline());
            case GiverState.StoringPermit it -> tickUnpermitted(it.offer(), it.deadline());
            case GiverState.Permitted it -> tickPermitted(it);
            case GiverState.Expired it -> tickExpired(it);
            case GiverState.Revoked _ -> {}
        }
    }

    /**
     * Ends the handover if the heartbeats show its outcome. This covers the case in which the receiver's report was
     * lost.
     */
    private void endIfSettled() {
        if (!(state instanceof GiverState.Expired expired)) {
            return;
        }
        String receiver = expired.offer().receiver();
        Claim known = context.claim();
        boolean superseded = known.outranks(permit())
                && liveness.heartbeat(known.appliance())
                        .filter(beat -> beat.serving() && beat.claim().equals(known))
                        .isPresent();
        // A receiver that never served returns the claim. If it has kept the claim, it may have served, so commit the
        // handover. The receiver cannot resume the group until the handover has ended.
        boolean kept = liveness.heartbeat(receiver)
                .filter(beat -> liveness.canVote(receiver)
                        && beat.standingBy()
                        && beat.claim().equals(permit()))
                .isPresent();
        if (kept || (superseded && known.appliance().equals(receiver))) {
            commit(receiver + " has taken the group over");
        } else if (superseded) {
            abort(context.claimedBy());
        }
    }

    // --- Handlers for the Idle state

    /** Called when the saga has released every resource, and again if the saga is restarted after that point. */
    public void onReleased(Input.SagaWantsHandOver released) {
        if (state.open().isPresent()) {
            return;
        }
        SagaEvent.UndoRequested request = released.state().undo().orElseThrow();
        Optional<Operator> movedBy =
                Optional.of(new Operator(0, request.user(), request.reason())).filter(by -> request.move());
        if (request.move()) {
            context.operation()
                    .showEnded(
                            "release",
                            context.self() + " has released the group; handing over to " + request.to(),
                            true,
                            0,
                            "");
        }
        Optional<SagaEvent.Permitted> stored = released.state().permitted();
        if (stored.isPresent()) {
            // Treat a permit from before the restart as expired, because a voter may already have agreed to revoke it.
            // Also assume that writes may be missing here, because it is unknown how long the receiver has run.
            state = new GiverState.Expired(
                    new Offer(
                            released.saga(), stored.get().claim(), stored.get().targets(), "", movedBy),
                    expiry(Duration.ofMillis(stored.get().validMillis())),
                    Set.of(),
                    context.definition().volumes().stream()
                            .anyMatch(volume -> volume.kind().hasReplica()),
                    false,
                    Fence.NONE);
            return;
        }
        // Derive the same claim after a restart, because a mirror may already have recorded it.
        Claim claim = new Claim(
                context.claim().generation() + 1, request.to(), GroupRules.offerId(released.saga(), request.to()));
        state = new GiverState.Offering(
                new Offer(released.saga(), claim, List.of(), "", movedBy),
                context.deadline(OPEN_TARGETS_TIMEOUT.plus(ANSWER_TIMEOUT)));
        if (!context.ownsClaim()) {
            // Abort, because another appliance took over while this appliance was down. The offered claim would outrank
            // the new owner's claim, although the data here is older.
            abort(context.claimedBy());
        } else if (!released.state().isOf(context.me().boot())) {
            // The receiver would mirror to these copies without a resync, but they may have been restored since (I4).
            abort(context.self() + " rebooted before it had permitted the handover");
        } else {
            context.emit(
                    new MemberEffect.OpenTargets(claim, context.definition().volumes()));
        }
    }

    // --- Handlers for the Offering and StoringPermit states

    public void onTargetsOpened(Input.TargetsOpened opened) {
        if (!(state instanceof GiverState.Offering offering) || !isOpen(opened.offer())) {
            return;
        }
        if (opened.error().isEmpty()) {
            state = new GiverState.Offering(
                    offering.offer().withTargets(opened.targets()), context.deadline(ANSWER_TIMEOUT));
            context.send(
                    offering.offer().receiver(),
                    new GroupMessage.OfferPermit(context.self(), context.group(), opened.offer()));
        } else {
            abort(context.self() + " cannot receive mirrored writes: " + opened.error());
        }
    }

    public void onPermitRequested(GroupMessage.AskPermit request) {
        if (!isOpen(request.claim())) {
            return;
        }
        Offer offer = state.open().orElseThrow().withNonce(request.nonce());
        if (state instanceof GiverState.Offering
                && offer.targets().size() == context.definition().volumes().size()) {
            state = new GiverState.StoringPermit(offer, context.deadline(ANSWER_TIMEOUT));
            context.tellSaga(
                    offer.saga(), new SagaInput.StorePermit(offer.claim(), offer.targets(), Timings.PERMIT.toMillis()));
        } else if (state instanceof GiverState.Permitted && isInUse(offer)) {
            grant(offer);
        }
    }

    /**
     * Whether the receiver is using the permit. A receiver that does not report the permit's claim may already have
     * refused the permit.
     */
    private boolean isInUse(Offer offer) {
        return liveness.heartbeat(offer.receiver())
                .filter(beat -> beat.claim().equals(offer.claim()))
                .isPresent();
    }

    public void onPermitStored(SagaEvent.Permitted permit) {
        if (state instanceof GiverState.StoringPermit storing && isOpen(permit.claim())) {
            grant(storing.offer());
        }
    }

    private void tickUnpermitted(Offer offer, long deadline) {
        if (context.isPast(deadline)) {
            abort(offer.receiver() + " did not request the handover permit in time");
        }
    }

    // --- Handlers for the Permitted state

    private void grant(Offer offer) {
        state = new GiverState.Permitted(offer, expiry(Timings.PERMIT));
        send(offer);
    }

    /**
     * The time by which the receiver must have stopped passing traffic, unless a voter has confirmed the receiver's
     * claim.
     */
    private long expiry(Duration validity) {
        return context.deadline(
                validity.plus(Timings.PERMIT_WAIT.minus(Timings.PERMIT)).plus(lease.expiryWait()));
    }

    /**
     * Sends the permit. Called repeatedly until the handover's outcome is known. The receiver ignores a duplicate and
     * refuses a late copy.
     */
    private void send(Offer offer) {
        context.send(
                offer.receiver(),
                new GroupMessage.Permit(
                        context.self(),
                        context.group(),
                        offer.claim(),
                        offer.nonce(),
                        context.definition(),
                        offer.targets(),
                        Timings.PERMIT.toMillis(),
                        offer.movedBy()));
        resendAt = context.deadline(ANSWER_TIMEOUT);
    }

    private void resendIfDue(Offer offer) {
        if (context.isPast(resendAt)) {
            send(offer);
        }
    }

    private void tickPermitted(GiverState.Permitted permitted) {
        Offer offer = permitted.offer();
        resendIfDue(offer);
        if (context.isPast(permitted.deadline())) {
            state = new GiverState.Expired(offer, probe(offer), Set.of(), false, false, Fence.NONE);
        }
    }

    // --- Handlers for the Expired state

    /** Returns when to probe again. */
    private long probe(Offer offer) {
        context.emit(new MemberEffect.ProbeReceiver(offer.claim(), context.definition(), offer.receiver()));
        return context.deadline(ANSWER_TIMEOUT);
    }

    private void tickExpired(GiverState.Expired expired) {
        Offer offer = expired.offer();
        if (!expired.votes().isEmpty()) {
            // Ask again, because a voter refuses for a while after it last heard from the receiver.
            requestRevocation(offer);
        }
        resendIfDue(offer);
        if (context.isPast(expired.deadline())) {
            state = expired.withDeadline(probe(offer));
        }
    }

    public void onReceiverProbed(Input.ReceiverProbed probe) {
        if (!(state instanceof GiverState.Expired expired) || !isOpen(probe.permit())) {
            return;
        }
        if (expired.fence() == Fence.RUNNING) {
            return;
        }
        if (probe.dead() && expired.fence() == Fence.NONE && mayFence(expired.offer())) {
            String receiver = expired.offer().receiver();
            state = expired.withFence(Fence.RUNNING);
            context.warn(
                    "handover of group " + context.group() + ": powering off " + receiver + ", which does not respond");
            context.emit(new MemberEffect.Fence(probe.permit().tag(), receiver));
            return;
        }
        boolean revocable = probe.dead() && silenceSuffices(expired);
        if (revocable) {
            count(expired, context.self());
        }
        // Report the outcome as unknown, unless this probe is the first to prove the receiver down. In that case, the
        // other voters have until the next probe to agree to revoke the permit.
        if (state instanceof GiverState.Expired still
                && !(revocable && expired.votes().isEmpty())) {
            // Remember if the mirror was lost while the receiver may be running. Even if the receiver is proved down
            // later, it may have acknowledged writes that this appliance lacks (I4).
            GiverState.Expired undecided = still.asUndecided(!revocable && isMirrorLost());
            state = undecided;
            String to = expired.offer().receiver();
            context.operation()
                    .finish(Answer.of(
                            ExitCode.NEEDS_ATTENTION,
                            "the handover permit for " + to + " expired, and " + context.self()
                                    + " cannot determine whether " + to + " took over. " + context.self()
                                    + " is not serving the group. This resolves automatically when " + to
                                    + " responds again. If you have verified that " + to
                                    + " is powered off, run: sfo resolve " + context.group()
                                    + (undecided.mayLackWrites()
                                            ? "; if it took over, the writes that it accepted alone are missing here"
                                            : "")));
        }
    }

    /**
     * Whether the receiver, if it loses its mirror, holds writes back until a majority has recorded this appliance's
     * replicas as outdated (ADR 0011).
     */
    private boolean holdsWrites(Offer offer) {
        ReplicaRecord record = context.journal().replicas();
        return record.claim().equals(context.claim()) && record.names(offer.receiver());
    }

    /** Whether the receiver may be fenced. That requires enough available voters for a new claim. */
    private boolean mayFence(Offer offer) {
        Set<String> agreeing = liveness.selfAnd(beat -> !beat.from().equals(offer.receiver())
                && liveness.canVote(beat.from())
                && beat.replicas()
                        .filter(record -> VoteRules.vouches(record, context.self(), Basis.HANDOVER))
                        .isPresent());
        return holdsWrites(offer)
                && !LeaseRules.binds(context.definition())
                && context.me().fenceAgent(offer.receiver()).isPresent()
                && GroupRules.isMajority(context.definition(), agreeing);
    }

    public void onFenced(Input.Fenced result) {
        if (state instanceof GiverState.Expired expired
                && expired.fence() == Fence.RUNNING
                && expired.offer().claim().tag().equals(result.requestId())) {
            context.warn("handover of group " + context.group() + ": the fence device of " + result.appliance()
                    + " reported: " + result.detail());
            // Probe again: if the receiver still responds, the device has powered off a different machine.
            state = expired.withFence(result.off() ? Fence.OFF : Fence.FAILED).withDeadline(probe(expired.offer()));
        }
    }

    /**
     * Whether the receiver's silence is enough to take the group back. The receiver might only be partitioned, so if
     * the group has a lease or a fence device, either must have stopped the receiver. Without the replica vote, the
     * mirror must also be intact, because the receiver could have acknowledged unmirrored writes before it died (I4).
     */
    private boolean silenceSuffices(GiverState.Expired expired) {
        GroupDefinition group = context.definition();
        boolean needsFencing = !LeaseRules.binds(group)
                && (context.me().fenceAgent(expired.offer().receiver()).isPresent()
                        || group.autoFailover().isPresent());
        return (!needsFencing || expired.fence() == Fence.OFF) && (holdsWrites(expired.offer()) || !isMirrorLost());
    }

    /** A mirror whose state has not been read yet counts as lost. */
    private boolean isMirrorLost() {
        return replicas.replicated()
                        .filter(mirror -> mirror.sync() == Sync.REPLICATING)
                        .count()
                < context.definition().volumes().stream()
                        .filter(volume -> volume.kind().hasReplica())
                        .count();
    }

    public void onVote(GroupMessage.Acknowledge answer) {
        if (state instanceof GiverState.Expired expired
                && !expired.votes().isEmpty()
                && answer.grants(revocation(expired.offer()))
                && !mayHaveForgotten(answer.from())) {
            count(expired, answer.from());
        }
    }

    /** A restored voter may have forgotten that it let the receiver write without this appliance's replicas (I4). */
    private boolean mayHaveForgotten(String voter) {
        return context.journal().replicas().enforced()
                && liveness.heartbeat(voter).map(progress::hasGoneBack).orElse(true);
    }

    /**
     * Counts a vote to revoke the permit. Revoking needs as many votes as a claim, because a third voter may be
     * confirming the receiver's claim (I1).
     */
    private void count(GiverState.Expired expired, String voter) {
        GiverState.Expired counted = expired.withVote(voter);
        state = counted;
        if (TiebreakerRules.isRequired(context.definition())
                && !GroupRules.isMajority(context.definition(), counted.votes())) {
            if (VoteRules.vouches(context.journal().replicas(), context.self(), Basis.HANDOVER)
                    || !context.journal().replicas().enforced()) {
                tiebreaker.attempt();
                pollTiebreaker();
            }
        } else if (GroupRules.suffice(context.definition(), counted.votes())) {
            revoke(expired);
        } else if (voter.equals(context.self())) {
            requestRevocation(expired.offer());
        }
    }

    /** Revokes the permit of a receiver that is down if the tie-breaker shows that it has not gone on alone. */
    public void pollTiebreaker() {
        if (state instanceof GiverState.Expired expired && !expired.votes().isEmpty() && tiebreaker.decidesAlone()) {
            revoke(expired);
        }
    }

    private void revoke(GiverState.Expired expired) {
        abort("the handover permit expired, and " + expired.offer().receiver() + " is confirmed down");
    }

    private void requestRevocation(Offer offer) {
        election.requestVotes(
                revocation(offer),
                Optional.of(Basis.HANDOVER)
                        .filter(basis -> context.journal().replicas().enforced()));
    }

    private Claim revocation(Offer offer) {
        return GroupRules.takenBack(context.journal(), offer.claim(), context.self(), offer.saga());
    }

    // --- The outcome of the handover

    public void onOpened(GroupMessage.Opened message) {
        if (message.claim().equals(permit())) {
            commit(message.from() + " has opened its failover interfaces");
        }
    }

    public void onNotOpened(GroupMessage.NotOpened message) {
        if (isOpen(message.claim())) {
            // The sender may have served the group and passed it to another member. Adopt that member's claim, so that
            // this appliance does not take the group back.
            message.successor()
                    .filter(later -> later.outranks(context.claim()))
                    .ifPresent(later -> claims.adopt(later, "reported by " + message.from()));
            onUnused(message.from(), message.why());
        }
    }

    /**
     * Handles the receiver's report that it did not use the permit. Its volumes are checked for standalone writes,
     * because a receiver that lost its journal has forgotten that it served (I4).
     */
    public void onUnused(String receiver, String why) {
        List<MirrorState> volumes =
                liveness.heartbeat(receiver).map(Beat::mirrors).orElse(List.of());
        boolean wroteAlone = volumes.stream()
                .anyMatch(it -> it.role() == Role.IDLE
                        && it.sync() == Sync.SOLO
                        && it.claim().equals(permit()));
        // If the receiver's agent has just started and has not read its volumes, wait. It answers again when the permit
        // is resent.
        boolean unread = state instanceof GiverState.Expired expired && expired.mayLackWrites() && volumes.isEmpty();
        if (!wroteAlone && !unread) {
            abort(why);
        }
    }

    public void commit(String why) {
        end(true, why, new GiverState.Idle());
    }

    public void abort(String why) {
        boolean permitted = state instanceof GiverState.Permitted || state instanceof GiverState.Expired;
        end(false, why, permitted ? new GiverState.Revoked(permit()) : new GiverState.Idle());
    }

    private void end(boolean opened, String why, GiverState next) {
        state.open().ifPresent(offer -> {
            state = next;
            context.tellSaga(offer.saga(), new SagaInput.HandedOver(opened, why));
        });
    }

    private boolean isOpen(Claim claim) {
        return state.open().filter(offer -> offer.claim().equals(claim)).isPresent();
    }

    /**
     * Called after the saga has stored the handover's outcome. On success, stores the receiver's claim. On failure,
     * stores a higher claim that takes the group back.
     */
    public void storeOutcome(SagaState saga, boolean opened) {
        Claim offer = saga.permitted().map(SagaEvent.Permitted::claim).orElseGet(claims::next);
        if (opened) {
            backupDueAt = context.deadline(FIRST_BACKUP);
            if (offer.outranks(context.claim())) {
                claims.store(offer, "handed over");
            }
            return;
        }
        // Do not store a higher claim without a vote if another appliance may have taken over, either after the lease
        // expired or while this appliance was down. The claim could outrank that of the new owner.
        boolean bound = lease.isBound();
        boolean unvoted =
                saga.permitted().isEmpty() && (bound || !saga.isOf(context.me().boot()));
        if (context.ownsClaim() && !unvoted) {
            claims.store(
                    GroupRules.takenBack(
                            context.journal(),
                            offer,
                            context.self(),
                            saga.opened().orElseThrow().saga()),
                    "taken back");
            if (bound) {
                // Stay bound by the lease: a voter that knows only the former claim may be waiting for it to expire.
                lease.bind();
            }
        }
    }

    // --- Handlers for the Revoked state

    public void onSagaEnded(SagaState saga) {
        if (state instanceof GiverState.Revoked && saga.handOver().isPresent()) {
            state = new GiverState.Idle();
        }
    }
}
