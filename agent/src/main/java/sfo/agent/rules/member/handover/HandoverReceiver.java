package sfo.agent.rules.member.handover;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.election.Claims;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.progress.ProgressMachine;
import sfo.agent.rules.member.serving.Sagas;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Plan;

/** The handover protocol on the receiver, the appliance that requests the permit and starts the group. */
public final class HandoverReceiver {
    /**
     * How long the giver usually needs to take the failover address down. If it takes longer, the duplicate-address
     * check is repeated.
     */
    private static final Duration GIVER_CLOSES = Duration.ofMillis(100);

    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final ProgressMachine progress;
    private final LeaseMachine lease;
    private final Claims claims;
    private final Sagas sagas;
    private ReceiverMemory memory;

    public HandoverReceiver(
            DecisionContext context,
            ReceiverMemory memory,
            LivenessMachine liveness,
            ProgressMachine progress,
            LeaseMachine lease,
            Claims claims,
            Sagas sagas) {
        this.context = context;
        this.memory = memory;
        this.liveness = liveness;
        this.progress = progress;
        this.lease = lease;
        this.claims = claims;
        this.sagas = sagas;
    }

    public ReceiverMemory memory() {
        return memory;
    }

    /**
     * Prepares the saga as soon as the giver begins to release the group. The giver's offer arrives after the release.
     */
    public void onAnnounced(String giver) {
        if (context.servesNothing() && !context.isWitness()) {
            Claim next = claims.next();
            sagas.prepare(sagas.plan(context.definition(), giver, next, List.of()), next, GIVER_CLOSES);
        }
    }

    public void onOffer(GroupMessage.OfferPermit offer) {
        Claim claim = offer.claim();
        if (!canAccept(claim) || !claim.appliance().equals(context.self())) {
            refuse(offer.from(), claim, context.self() + " is not a standby");
            return;
        }
        request(offer.from(), claim);
        if (context.exists()) {
            sagas.prepare(sagas.plan(context.definition(), offer.from(), claim, List.of()), claim, Duration.ZERO);
        }
    }

    private boolean canAccept(Claim claim) {
        return context.servesNothing() && claim.outranks(context.claim());
    }

    private void request(String giver, Claim claim) {
        var request = new ReceiverMemory.Request(
                giver, claim, context.newId(), context.now().nanos());
        memory = new ReceiverMemory(Optional.of(request), memory.giver());
        context.send(giver, new GroupMessage.AskPermit(context.self(), context.group(), claim, request.nonce()));
    }

    /** Handles a permit. If that opens a saga to start the group, returns the saga's name. */
    public Optional<String> onPermit(GroupMessage.Permit permit) {
        Optional<Long> validUntil = memory.request()
                .filter(request -> request.nonce().equals(permit.nonce())
                        && request.claim().equals(permit.claim()))
                .map(request -> request.sentAt()
                        + Duration.ofMillis(permit.validMillis()).toNanos());
        if (validUntil.isPresent() && isStartingUnder(permit.claim())) {
            context.tellSaga(
                    context.journal().openOperation().orElseThrow(), new SagaRequest.MayOpen(validUntil.get()));
            lease.onPermitExtended(validUntil.get());
        } else if (validUntil.isPresent() && !context.isPast(validUntil.get()) && canAccept(permit.claim())) {
            if (hasCurrentCopies(permit)) {
                return Optional.of(start(permit, validUntil.get()));
            }
            refuse(
                    permit.from(),
                    permit.claim(),
                    "the replicas on " + context.self() + " are not known to have every acknowledged write");
        } else if (hasServedBeforeReboot(permit.claim())) {
            // Report that the permit was used. Until the giver learns that, the voters will not confirm a resume here.
            context.send(permit.from(), new GroupMessage.Opened(context.self(), context.group(), permit.claim()));
        } else {
            refuse(
                    permit.from(),
                    permit.claim(),
                    "the handover permit reached " + context.self() + " too late or was a duplicate");
        }
        return Optional.empty();
    }

    /**
     * The giver checked the replicas before it released the group, but this appliance may have been restored since. The
     * giver's heartbeat says how far they must be (I4).
     */
    private boolean hasCurrentCopies(GroupMessage.Permit permit) {
        return permit.definition().mirroredVolumes().isEmpty()
                || (context.exists()
                        && liveness.heartbeat(permit.from()).isPresent()
                        && progress.unproved().isEmpty());
    }

    private String start(GroupMessage.Permit permit, long validUntil) {
        String giver = permit.from();
        memory = new ReceiverMemory(memory.request(), Optional.of(giver));
        context.storeIfNewer(permit.definition());
        claims.store(permit.claim(), GroupState.HANDOVER_PERMITTED + giver);
        lease.onPermit(validUntil);
        Operator by = permit.movedBy()
                .map(it -> new Operator(
                        it.uid(), it.user(), "move from " + giver + (it.reason().isEmpty() ? "" : ": " + it.reason())))
                .orElse(new Operator(0, "undo from " + giver, ""));
        Plan plan = sagas.plan(permit.definition(), giver, permit.claim(), permit.targets());
        return sagas.open(new SagaRequest.Open(
                SagaEvent.Kind.HAND_OVER, plan, permit.claim(), by, Optional.empty(), OptionalLong.of(validUntil)));
    }

    private boolean hasServedBeforeReboot(Claim claim) {
        return context.claim().equals(claim)
                && context.standing() == GroupRules.Standing.UNCONFIRMED
                && context.journal().servingSaga().isPresent();
    }

    private boolean isStartingUnder(Claim claim) {
        return context.claim().equals(claim)
                && context.journal().openOperation().isPresent();
    }

    /** Asks the giver to extend the permit while the saga is still starting the group. */
    public void onTick() {
        memory.request()
                .filter(last -> isStartingUnder(last.claim())
                        && context.isPast(last.sentAt() + Timings.PERMIT_RENEWAL.toNanos()))
                .ifPresent(last -> request(last.giver(), last.claim()));
    }

    /**
     * Refuses the permit and forgets the request for it, so that a later copy of the permit is refused too. Does
     * nothing if the permit was already accepted, because the giver must then be told only how the handover ended.
     */
    private void refuse(String giver, Claim claim, String why) {
        int order = context.claim().compareTo(claim);
        if (order == 0 || (order > 0 && !context.servesNothing())) {
            return;
        }
        memory = new ReceiverMemory(
                memory.request().filter(request -> !request.claim().equals(claim)), memory.giver());
        Optional<Claim> successor = Optional.of(context.claim())
                .filter(later -> later.outranks(claim)
                        && !context.ownsClaim()
                        && !later.appliance().equals(giver));
        context.send(giver, new GroupMessage.NotOpened(context.self(), context.group(), claim, why, successor));
    }

    /**
     * Reports the outcome to the giver.
     *
     * @param wasServing whether the saga had been serving; its end then says nothing about the permit
     */
    public void onSagaEnded(SagaState saga, boolean wasServing) {
        SagaEvent.Opened opened = saga.opened().orElseThrow();
        if (opened.kind() != SagaEvent.Kind.HAND_OVER
                || saga.undo().isPresent()
                || (wasServing && context.ownsClaim())) {
            return;
        }
        memory = new ReceiverMemory(Optional.empty(), memory.giver());
        String giver = memory.giver().orElse(saga.plan().from());
        Outcome outcome = saga.ended().orElseThrow().outcome();
        if (outcome == Outcome.DONE
                || (outcome == Outcome.UNDONE && saga.lostWhileOpen(context.me().boot()))) {
            context.send(giver, new GroupMessage.Opened(context.self(), context.group(), opened.claim()));
        } else if (outcome == Outcome.UNDONE) {
            context.send(
                    giver, new GroupMessage.NotOpened(context.self(), context.group(), opened.claim(), saga.why()));
        }
    }
}
