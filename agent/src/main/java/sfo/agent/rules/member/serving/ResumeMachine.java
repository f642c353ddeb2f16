package sfo.agent.rules.member.serving;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.health.Ladder;
import sfo.agent.rules.health.OutdatedCopies;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.Stage;
import sfo.agent.rules.member.election.Claims;
import sfo.agent.rules.member.election.ElectionMachine;
import sfo.agent.rules.member.health.HealthMachine;
import sfo.agent.rules.member.isolation.IsolationMachine;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.member.replication.ReplicaVote;
import sfo.agent.rules.member.tiebreaker.TiebreakerMachine;
import sfo.agent.rules.readiness.VoteRules;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Timings;

/**
 * Resumes a group whose claim this appliance owns: when the voters confirm the claim (I7), at an operator's request, or
 * after a failed handover.
 */
public final class ResumeMachine {
    private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration UNPAUSE_TIMEOUT = Duration.ofSeconds(60);
    private static final int MOST_DOUBLINGS = 6;

    private final DecisionContext context;
    private final CurrentOperation operation;
    private final LocalReplicas replicas;
    private final ReplicaVote vote;
    private final LeaseMachine lease;
    private final IsolationMachine isolation;
    private final TiebreakerMachine tiebreaker;
    private final HealthMachine health;
    private final Claims claims;
    private final ElectionMachine election;
    private final Sagas sagas;
    private ResumeMemory memory;

    public ResumeMachine(
            DecisionContext context,
            ResumeMemory memory,
            LocalReplicas replicas,
            ReplicaVote vote,
            LeaseMachine lease,
            IsolationMachine isolation,
            TiebreakerMachine tiebreaker,
            HealthMachine health,
            Claims claims,
            ElectionMachine election,
            Sagas sagas) {
        this.context = context;
        this.operation = context.operation();
        this.memory = memory;
        this.replicas = replicas;
        this.vote = vote;
        this.lease = lease;
        this.isolation = isolation;
        this.tiebreaker = tiebreaker;
        this.health = health;
        this.claims = claims;
        this.election = election;
        this.sagas = sagas;
    }

    public ResumeMemory memory() {
        return memory;
    }

    public void poll() {
        if (tiebreaker.hasWon()
                && context.standing() == Standing.UNCONFIRMED
                && context.now().storable()) {
            onConfirmed("the tie-breaker confirmed the claim");
        }
        operation.stage(ResumeState.class).ifPresent(this::poll);
    }

    private void poll(ResumeState stage) {
        switch (stage) {
            case ResumeState.AskingPeers _ -> {}
            case ResumeState.AwaitingVote _ -> pollVote();
            case ResumeState.AwaitingProgress _ -> askPeers();
            case ResumeState.AwaitingConfirmation state -> pollConfirmation(state);
            case ResumeState.Unpausing _ -> pollPause();
            case ResumeState.Stopping state -> pollRestart(state);
        }
    }

    // --- Handlers for the Idle state

    public void begin(OperatorRequest.Resume request) {
        if (isPaused(request)) {
            askPeers();
        } else {
            restart(request);
        }
    }

    /**
     * Whether clients are paused. If the request has an override, a lease that is about to expire also counts as a
     * pause.
     */
    private boolean isPaused(OperatorRequest.Resume request) {
        return context.isActive()
                && (vote.isHolding()
                        || lease.isBlocking()
                        || isolation.isPaused()
                        || (request.override().isPresent()
                                && lease.lacksMajoritySince(context.now().nanos() - Timings.SILENT.toNanos())));
    }

    private boolean needsRestart(OperatorRequest.Resume request) {
        return request.restart()
                || !health.brokenResources().isEmpty()
                || !health.faults().isEmpty()
                || !request.skip().equals(context.journal().skipped());
    }

    private void restart(OperatorRequest.Resume request) {
        if (context.ownsClaim() && health.mustNotResume()) {
            String to = health.healthier().orElseThrow();
            operation.refuse(
                    "cannot resume " + context.group()
                            + ": a disk has failed, and the attempt would outdate the replica on " + to
                            + ". No changes were made.",
                    ReasonCode.MIRROR_FAILED.blocks(
                            Ladder.cause(health.faults()).orElseThrow().text(),
                            "run: sfo move " + context.group() + " --to " + to));
        } else if (context.isActive() && needsRestart(request)) {
            if (!awaitsVote(request)) {
                operation.enter(
                        new ResumeState.Stopping(suspectVolumes()),
                        sagas.reopen("resume", new SagaInput.Release("stopped for a restart")));
            }
        } else if (context.isActive()) {
            operation.refuse("nothing to resume: " + context.self() + " is already serving group " + context.group());
        } else if (!context.ownsClaim()) {
            operation.finish(Answers.wrongAppliance(context, "resume"));
        } else {
            health.readOutdatedAgain();
            askPeers();
        }
    }

    /** Going back in time needs the operator's consent (I4). */
    private boolean refusesOutdated(OperatorRequest.Resume request) {
        // A disk that failed while the replica continued is reported as failed, although it may work again.
        List<MirrorState> copies = replicas.states().stream()
                .filter(state -> !state.otherCopies().peerComplete())
                .toList();
        return !health.outdatedVolumes().isEmpty() && !(request.acceptLoss() && OutdatedCopies.areServable(copies));
    }

    private void refuseOutdated() {
        operation.refuse(
                "cannot resume " + context.group() + ": " + context.self()
                        + " does not have the newest data. No changes were made.",
                ReasonCode.DATA_OUTDATED.lossy(
                        "the local copy of volume " + String.join(", ", health.outdatedVolumes())
                                + " is missing, cannot be read, or lacks acknowledged writes",
                        health.healthier()
                                .map(to -> "run: sfo move " + context.group() + " --to " + to)
                                .orElseGet(() -> health.remedyWithoutHandover(vote.resumeCommand()))));
    }

    /** The volumes whose file systems are checked before they are mounted again. */
    private List<String> suspectVolumes() {
        return health.faults().stream()
                .filter(fault -> fault.kind() == Fault.Kind.ERRORS || fault.kind() == Fault.Kind.DAMAGE)
                .map(Fault::name)
                .toList();
    }

    public void restore(OperatorRequest.Restore request) {
        if (context.exists()) {
            operation.refuse("cannot restore group " + context.group()
                    + ": its definition was just received from a peer. No changes were made. For details, run: sfo status "
                    + context.group());
            return;
        }
        long generation = Math.max(
                request.generation() + 1,
                claims.next(request.definition().generation()).generation());
        context.storeDefinition(request.definition().under(generation));
        claims.store(
                new Claim(generation, context.self(), context.newId()),
                "restored by " + request.by().user());
        operation.run(resume(request.by()));
    }

    /** A majority has just confirmed the claim. Resumes if this appliance is idle or awaits that confirmation. */
    public void onConfirmed(String why) {
        Optional<ResumeState.AwaitingConfirmation> awaiting = operation.stage(ResumeState.AwaitingConfirmation.class);
        // A forwarded move that ceded the group may still be pending here, and must not block the resume.
        boolean forwarded = context.claim().isCeded() && operation.isIn(Stage.Forwarded.class);
        boolean due = awaiting.isPresent() || ((operation.isEmpty() || forwarded) && context.isPast(memory.retryAt()));
        if (!due
                || context.journal().openOperation().isPresent()
                || !context.ownsClaim()
                || context.isActive()
                || health.mustNotResume()
                || !health.areCopiesCurrent()
                || (!vote.mayWriteAlone() && !health.knowsVolumes())) {
            return;
        }
        vote.outdate();
        if (!vote.mayWriteAlone()) {
            // Wait for the voters to store the record. Their next heartbeats confirm the claim and call this method
            // again.
            return;
        }
        long recorded = replicas.highestGeneration();
        long offered =
                Math.max(context.claim().generation(), context.definition().generation()) + 1;
        if (recorded > context.claim().generation() && tiebreaker.hasWon()) {
            claims.store(claims.next(recorded), why);
        } else if (recorded > context.claim().generation() && (lease.isBound() || recorded == offered)) {
            // A volume has recorded the claim of a handover offer. The voters must grant a higher claim before the
            // group can resume.
            election.requestVotes(
                    new Claim(
                            recorded + 1,
                            context.self(),
                            GroupRules.offerId(context.claim().tag(), context.self())),
                    Optional.empty());
        } else if (forwarded) {
            operation.enter(operation.get().stage(), resumeAsAgent(why));
        } else {
            operation.run(resumeAsAgent(
                    awaiting.map(ResumeState.AwaitingConfirmation::failure).orElse(why)));
        }
    }

    // --- Handlers for the AskingPeers state

    private void askPeers() {
        operation.enter(new ResumeState.AskingPeers());
        context.emit(new MemberEffect.AskClaims(operation.get().requestId(), context.otherVoters()));
    }

    public void onPeerClaims(Input.PeerClaims answers) {
        if (!operation.awaits(answers.requestId(), ResumeState.AskingPeers.class)) {
            return;
        }
        OperatorRequest.Resume request =
                operation.request(OperatorRequest.Resume.class).orElseThrow();
        List<Reason> reasons = new ArrayList<>(GroupRules.againstResume(context.claim(), answers.claims()));
        GroupRules.unguarded(
                        context.definition(),
                        context.otherMembers(),
                        answers.claims().keySet(),
                        request.override().orElse(request.by().reason()))
                .ifPresent(reasons::add);
        if (!reasons.isEmpty()) {
            operation.finish(Answer.refused(
                    "cannot resume " + context.group() + ": another appliance may be serving it. No changes were made.",
                    reasons));
        } else if (context.journal().openOperation().isPresent() || !context.ownsClaim()) {
            operation.finish(Answers.wrongAppliance(context, "resume"));
        } else if (context.isActive()) {
            operation.enterAndWait(new ResumeState.Unpausing());
            pollPause();
        } else if (health.awaitsProgress(isNew() ? answers.claims().keySet() : Set.of())) {
            operation.enter(new ResumeState.AwaitingProgress());
        } else if (refusesOutdated(request)) {
            refuseOutdated();
        } else if (!awaitsVote(request)) {
            String why = "resumed by " + request.by().user();
            if (replicas.highestGeneration() > context.claim().generation()) {
                // A volume has recorded a handover offer that the journal has lost. Store a claim above that offer.
                claims.store(claims.next(replicas.highestGeneration()), why);
            }
            if (lease.hasLease() || context.journal().abstains()) {
                // Store a new claim. It is not yet bound by the lease, so the group can be served without the voters.
                // It also outranks any claim that the journal has lost.
                claims.store(claims.next(), why);
            }
            request.override().ifPresent(any -> isolation.stopWatching());
            sagas.skip(request.skip());
            memory = memory.withGoingBack(!health.outdatedVolumes().isEmpty());
            operation.run(resume(request.by()));
        }
    }

    /** Whether the request may still wait for the first heartbeat of a peer that has answered it. */
    private boolean isNew() {
        return !context.isPast(operation.get().startedAt() + CurrentOperation.PEER_TIMEOUT.toNanos());
    }

    // --- Handlers for the Unpausing state

    /**
     * Waits until the interfaces pass traffic and no write is held, and then answers the operator. Ending the pause
     * needs no restart.
     */
    private void pollPause() {
        OperatorRequest.Resume request =
                operation.request(OperatorRequest.Resume.class).orElseThrow();
        if (!context.isActive()) {
            operation.finish(Answers.activeChanged(context));
            return;
        }
        Optional<String> override =
                request.override().filter(any -> context.journal().conflict().isEmpty());
        override.ifPresent(why -> {
            if (vote.isHolding() || vote.lacksMajority()) {
                vote.override(why);
            }
            lease.override(why);
            isolation.override(why);
        });
        boolean paused = vote.isHolding()
                || isolation.isPaused()
                || lease.isBlocking()
                || lease.lacksMajoritySince(operation.get().startedAt());
        // After an override, probe faults alone cause no restart, because the pause itself may have caused them.
        if (!paused
                && needsRestart(request)
                && (override.isEmpty()
                        || isBroken()
                        || request.acceptLoss()
                        || !request.skip().isEmpty())) {
            restart(request);
        } else if (!paused) {
            operation.finish(Answer.done("the clients of group " + context.group() + " no longer wait"));
        } else if (override.isEmpty() && operation.hasWaited(CurrentOperation.PEER_TIMEOUT)) {
            operation.refuse(
                    "cannot resume " + context.group() + " without a majority of the voters. No changes were made.",
                    pauseReason());
        } else if (operation.hasWaited(UNPAUSE_TIMEOUT)) {
            operation.finish(Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    "the clients of group " + context.group()
                            + " still wait despite the override; for details, run: sfo status " + context.group()));
        }
    }

    private boolean isBroken() {
        return !health.isRepairing()
                && health.faults().stream()
                        .anyMatch(fault ->
                                fault.kind() == Fault.Kind.DAMAGE || (fault.isOfStorage() && fault.isOutage()));
    }

    private Reason pauseReason() {
        if (context.journal().conflict().isPresent()) {
            return ReasonCode.HELD_ELSEWHERE.blocks(
                    "another appliance has a conflicting claim",
                    "on the appliance that should be active, run: sfo resolve " + context.group());
        }
        if (isolation.isPaused()) {
            return ReasonCode.NO_MAJORITY.blocks(isolation.cause(), isolation.remedy());
        }
        return vote.isHolding()
                ? VoteRules.held(context.group())
                : ReasonCode.NO_MAJORITY.blocks("the lease has expired", VoteRules.withoutMajority(context.group()));
    }

    // --- Handlers for the AwaitingVote state

    /**
     * Asks the voters to record the replicas as outdated, or applies the operator's override. Returns whether the
     * request must wait for a majority (ADR 0011).
     */
    private boolean awaitsVote(OperatorRequest.Resume request) {
        request.override().ifPresentOrElse(vote::override, vote::outdate);
        if (!vote.mayWriteAlone()) {
            operation.enterAndWait(new ResumeState.AwaitingVote());
        }
        return !vote.mayWriteAlone();
    }

    public void pollVote() {
        if (!operation.isIn(ResumeState.AwaitingVote.class)) {
            return;
        }
        if (vote.mayWriteAlone() || !context.ownsClaim()) {
            begin(operation.request(OperatorRequest.Resume.class).orElseThrow());
        } else if (operation.hasWaited(CurrentOperation.PEER_TIMEOUT)) {
            operation.refuse(
                    "cannot resume " + context.group()
                            + ": the standby could still take over without the new writes. No changes were made.",
                    VoteRules.held(context.group()));
        }
    }

    // --- Handlers for the AwaitingConfirmation state

    /** Serves again unless another appliance has claimed the group. The operator is answered afterwards (I2). */
    public void onHandoverFailed(SagaState saga, String why) {
        context.warn(saga.handOverWord() + " of " + context.group() + " failed: " + why);
        if (!context.ownsClaim()) {
            operation.finish(Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    "the " + saga.handOverWord() + " failed, and " + context.claimedBy()
                            + "; for details, run: sfo status " + context.group()));
            return;
        }
        if (!saga.isOf(context.me().boot())) {
            // After a reboot, the group resumes only when the voters confirm the claim (I7).
            return;
        }
        vote.outdate();
        if (lease.isBound() || !vote.mayWriteAlone() || !health.areCopiesCurrent()) {
            // Wait for confirmation, because a voter that knows only the former claim may have taken over by now.
            operation.enterAndWait(new ResumeState.AwaitingConfirmation(why));
        } else {
            operation.run(resumeAsAgent(why));
        }
    }

    private void pollConfirmation(ResumeState.AwaitingConfirmation state) {
        if (operation.hasWaited(CONFIRMATION_TIMEOUT)) {
            operation.finish(Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    "the " + operation.get().request().word() + " failed: " + state.failure() + ". Because of "
                            + (lease.isBound() ? "the lease, " : "automatic failover, ") + context.self()
                            + " does not serve group " + context.group()
                            + " until another member confirms its claim. To check the members, run: sfo members; if all other members are down, run: sfo resume "
                            + context.group() + (vote.mayWriteAlone() ? "" : " --override \"REASON\"")));
        }
    }

    // --- Handlers for the Stopping state

    /** Continues a restart if this saga released the resources for one, and returns whether it did. */
    public boolean restartAfter(String saga) {
        boolean restarts = operation.isIn(ResumeState.Stopping.class)
                && operation.get().runs(saga)
                && context.servesNothing()
                && context.ownsClaim();
        if (restarts) {
            poll();
        }
        return restarts;
    }

    /** Starts the resources again once they are released . */
    private void pollRestart(ResumeState.Stopping state) {
        if (!context.servesNothing()) {
            return;
        }
        if (!context.ownsClaim()) {
            operation.finish(Answers.wrongAppliance(context, "resume"));
        } else {
            OperatorRequest.Resume request =
                    operation.request(OperatorRequest.Resume.class).orElseThrow();
            sagas.skip(request.skip());
            operation.run(sagas.openResume(request.by(), state.suspect()));
        }
    }

    // --- Handlers for the Running state

    private String resumeAsAgent(String why) {
        return resume(new Operator(0, "agent", why));
    }

    private String resume(Operator by) {
        return sagas.openResume(by, List.of());
    }

    /** A failed resume is retried with exponential backoff. */
    public void onResumeEnded(boolean done, String why) {
        if (done && memory.goingBack()) {
            // The operator has given up the newer writes. The standby saves them as a split-brain copy.
            context.emit(new MemberEffect.AcceptLoss(true));
        }
        memory = memory.withGoingBack(false);
        if (!done && !context.isPast(memory.retryAt()) && why.equals(memory.lastFailure())) {
            // Count this failure only once. A saga repeats its report whenever the member's journal fails to store it.
            return;
        }
        int failures = done ? 0 : Math.min(memory.failures() + 1, MOST_DOUBLINGS);
        Duration delay = done ? Duration.ZERO : Duration.ofSeconds(5L << failures);
        memory = new ResumeMemory(memory.idleSince(), context.deadline(delay), failures, done ? "" : why, false);
    }

    public void retryNow() {
        memory = new ResumeMemory(
                memory.idleSince(), context.now().nanos(), memory.failures(), memory.lastFailure(), memory.goingBack());
    }

    public void onStoppedServing() {
        memory = new ResumeMemory(
                context.now().nanos(), memory.retryAt(), memory.failures(), memory.lastFailure(), memory.goingBack());
    }
}
