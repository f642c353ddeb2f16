package sfo.agent.rules.member.failover;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.TiebreakerRules;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.election.Ballot;
import sfo.agent.rules.member.election.Claims;
import sfo.agent.rules.member.election.ElectionMachine;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.liveness.PeerState;
import sfo.agent.rules.member.serving.Sagas;
import sfo.agent.rules.member.tiebreaker.TiebreakerMachine;
import sfo.agent.rules.readiness.FenceRules;
import sfo.agent.rules.readiness.SpareRules;
import sfo.agent.rules.readiness.UndoRules;
import sfo.agent.rules.readiness.VoteRules;
import sfo.agent.rules.saga.PlanVariants;
import sfo.agent.rules.saga.Planner;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Propose.Basis;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource.RaisedInterface.Fallback;

/** A failover on the surviving appliance, from the request to the start of its saga. */
public final class FailoverMachine {
    /** The delay before the saga is prepared. Starting earlier would hold up the liveness probes. */
    private static final Duration PREPARE_DELAY = Duration.ofMillis(100);

    /** How long before the lease expires the saga inspects the resources for its checkpoint. */
    private static final Duration PREPARE_LEAD = Duration.ofMillis(1_200);

    /** The voters get this long to answer, even if slow pre-flight checks have used up the failover's time limit. */
    private static final Duration LEAST_VOTING_TIME = Duration.ofSeconds(3);

    /** The minimum time to wait for a fence device, even if the lease has already expired. */
    private static final Duration LEAST_FENCING_TIME = Duration.ofSeconds(3);

    /** An automatic failover polls for the lease and the votes, because the one-second tick would delay it. */
    private static final long POLL_MILLIS = 100;

    private final DecisionContext context;
    private final CurrentOperation operation;
    private final LivenessMachine liveness;
    private final LeaseMachine lease;
    private final TiebreakerMachine tiebreaker;
    private final Claims claims;
    private final ElectionMachine election;
    private final Sagas sagas;
    private final Preflight preflight;
    private final AutomaticFailover automatic;

    public FailoverMachine(
            DecisionContext context,
            LivenessMachine liveness,
            LeaseMachine lease,
            TiebreakerMachine tiebreaker,
            Claims claims,
            ElectionMachine election,
            Sagas sagas,
            Preflight preflight,
            AutomaticFailover automatic) {
        this.context = context;
        this.operation = context.operation();
        this.liveness = liveness;
        this.lease = lease;
        this.tiebreaker = tiebreaker;
        this.claims = claims;
        this.election = election;
        this.sagas = sagas;
        this.preflight = preflight;
        this.automatic = automatic;
    }

    public void poll() {
        operation.stage(FailoverState.class).ifPresent(this::poll);
    }

    private void poll(FailoverState stage) {
        switch (stage) {
            case FailoverState.Assessing _ -> {}
            case FailoverState.Fencing state -> pollFence(state);
            case FailoverState.Reassessing _ -> {}
            case FailoverState.AwaitingLease state -> awaitLease(state.takeover());
            case FailoverState.BreakingTie state -> breakTie(state.takeover());
            case FailoverState.Voting state -> countVotes(state);
        }
    }

    public void schedulePoll() {
        if (automatic.isRunning() && operation.isIn(FailoverState.class)) {
            context.emit(new MemberEffect.WakeIn(POLL_MILLIS));
        }
    }

    // --- Handlers for the Idle state

    public void showPlan(String requestId) {
        if (context.isActive()) {
            context.reply(
                    requestId,
                    Answer.refused(
                            "cannot plan a failover of " + context.group() + " here: " + context.self()
                                    + " is the active appliance. Run the command on "
                                    + String.join(" or ", context.otherMembers()) + ".",
                            List.of()));
            return;
        }
        String from = preflight.failed();
        Plan plan = sagas.plan(context.definition(), from, claims.next(), List.of());
        context.reply(requestId, Answers.plan(plan, context.fenceAgent(from)));
    }

    public void beginIfDue() {
        automatic.due().ifPresent(request -> {
            operation.start(context.newId(), request);
            begin();
            schedulePoll();
        });
    }

    public void begin() {
        String from = options().from().orElseGet(preflight::failed);
        preflight.refusal(options(), from).ifPresentOrElse(operation::finish, () -> {
            operation.showRunning("prove", "Probe " + from + " and run pre-flight checks", "");
            operation.enter(new FailoverState.Assessing());
            assess(from, List.of());
        });
    }

    // --- Handlers for the Assessing and Reassessing states

    private void assess(String from, List<EvidenceView> evidence) {
        preflight.assess(operation.get().requestId(), operation.get().request(), from, evidence);
        // Do not prepare the saga early if the peer must be fenced, because fencing would make the saga's inspection
        // results stale.
        if (!options().dryRun() && !mustFence(from)) {
            Claim next = claims.next();
            Duration delay = liveness.state(from) == PeerState.DOWN ? Duration.ZERO : PREPARE_DELAY;
            sagas.prepare(sagas.planFailover(context.definition(), from, next, options()), next, delay);
        }
    }

    public void onAssessed(Input.Assessed result) {
        if (operation.awaits(result.requestId(), FailoverState.Assessing.class)
                || operation.awaits(result.requestId(), FailoverState.Reassessing.class)) {
            result.assessment()
                    .ifPresentOrElse(this::onAssessed, () -> operation.finish(preflight.notAssessed(result)));
        }
    }

    private void onAssessed(Assessment assessment) {
        Requests.Failover options = options();
        String from = assessment.from();
        // Do not fence an appliance that its lease has already stopped, unless the operator asks for it.
        boolean byLease = !options.fence()
                && operation.isIn(FailoverState.Assessing.class)
                && preflight.isStoppedByLease(assessment, Duration.ofMillis(operation.elapsedMillis()));
        List<Reason> found =
                byLease ? preflight.findingsAfterLease(assessment, isOverridden()) : objections(assessment);
        List<Reason> reasons = preflight.advised(
                assessment,
                withMissingVotes(assessment, options.fence() ? found : preflight.besideLease(assessment, found)));
        preflight.recordProof(assessment, operation.get().waitingSinceWall());
        if (preflight.isClaimedByAnother(from)) {
            // Give up, because the probe checked the former owner and proves nothing about the new owner.
            yieldTo(context.claim());
            return;
        }
        List<Reason> refusing = UndoRules.refusing(reasons, options.override(), options.acceptLoss());
        Claim next = claims.next(assessment.group().generation());
        Claim claim = assessment.isFenced() || SpareRules.hasSpare(assessment.group())
                ? GroupRules.aboveATakeBack(next)
                : next;
        Plan plan = sagas.planFailover(assessment.group(), from, claim, options);
        if (!refusing.isEmpty()) {
            operation.showEnded(
                    "prove",
                    "Run pre-flight checks",
                    false,
                    operation.elapsedMillis(),
                    refusing.get(0).code());
            operation.finish(FailoverRefusals.checksFailed(assessment, reasons, refusing));
        } else if (options.plan().filter(hash -> !hash.equals(plan.hash())).isPresent()) {
            operation.finish(FailoverRefusals.planChanged(
                    assessment, plan.hash(), options.plan().orElseThrow()));
        } else if (automatic.isCalledOff(assessment)) {
            operation.finish(
                    FailoverRefusals.because(assessment, "maintenance began or automatic failover was turned off"));
        } else {
            showPassed(from, reasons, byLease);
            if (options.dryRun()) {
                operation.finish(Answers.plan(plan, fenceDevice(from)));
            } else if (mustFence(from) && !byLease) {
                fence(new FailoverState.Takeover(assessment, plan, claim, false));
            } else {
                awaitLease(new FailoverState.Takeover(assessment, plan, claim, byLease));
            }
        }
    }

    /**
     * Adds a finding about missing votes to a dry run or a refusal. A failover that can otherwise proceed asks the
     * voters anyway, because a missing voter may be starting just now.
     */
    private List<Reason> withMissingVotes(Assessment assessment, List<Reason> found) {
        boolean proceeds = !options().dryRun()
                && UndoRules.refusing(found, options().override(), options().acceptLoss())
                        .isEmpty();
        return proceeds || automatic.isRunning() || ReasonCode.PEER_ALIVE.isIn(found)
                ? found
                : Stream.concat(found.stream(), preflight.missingVotes(assessment).stream())
                        .toList();
    }

    private void refuse(Assessment assessment, Answer refusal) {
        operation.finish(Answer.refused(refusal.text(), preflight.advised(assessment, refusal.reasons())));
    }

    /** The pre-flight findings, except for problems that fencing will resolve. */
    private List<Reason> objections(Assessment assessment) {
        List<Reason> found = preflight.findings(assessment, !isPoweredOff(), isOverridden());
        if (mustFence(assessment.from())) {
            return FenceRules.against(found, options().fence(), context.group());
        }
        return isPoweredOff() ? FenceRules.afterwards(found, fenceAgent(assessment.from())) : found;
    }

    private void showPassed(String from, List<Reason> reasons, boolean byLease) {
        String overridden = reasons.stream()
                .filter(reason -> reason.weight() != Weight.WARNS)
                .map(Reason::code)
                .distinct()
                .collect(Collectors.joining(", "));
        String title = overridden.isEmpty()
                ? (byLease
                                ? "The lease of " + from + " has expired; backup"
                                : mustFence(from)
                                        ? "Backup"
                                        : from + (isPoweredOff() ? " is off" : " does not respond") + "; backup")
                        + " and replicas are valid"
                : "Overridden by the operator: " + overridden;
        operation.showEnded("prove", title, true, operation.elapsedMillis(), "");
    }

    // --- Handlers for the Fencing state

    private boolean mustFence(String from) {
        return fenceDevice(from).isPresent() && !operation.isIn(FailoverState.Reassessing.class);
    }

    private Optional<String> fenceDevice(String from) {
        return options().fence() || isOverridden() ? context.me().fenceAgent(from) : context.fenceAgent(from);
    }

    private boolean isPoweredOff() {
        return operation
                .stage(FailoverState.Reassessing.class)
                .filter(FailoverState.Reassessing::off)
                .isPresent();
    }

    private String fenceAgent(String appliance) {
        return context.me().fenceAgent(appliance).orElseThrow();
    }

    /**
     * Fences the failed appliance, but only if enough voters are available for the claim, or the operator has
     * overridden the vote.
     */
    private void fence(FailoverState.Takeover unfenced) {
        Assessment assessment = unfenced.assessment();
        String from = assessment.from();
        Set<String> available = election.availableVoters(assessment.group(), from);
        if (!isOverridden() && !GroupRules.suffice(assessment.group(), available)) {
            refuse(assessment, FailoverRefusals.noMajority(assessment, available.size(), "are available", List.of()));
            return;
        }
        if (refusesForTiebreaker(assessment)) {
            return;
        }
        operation.enter(new FailoverState.Fencing(unfenced, context.now().nanos()));
        operation.showRunning("fence", "Power off " + from + " with " + fenceAgent(from), "");
        context.warn("failover of group " + context.group() + ": powering off " + from + " with " + fenceAgent(from));
        lease.extensions().onFencing(from);
        context.emit(new MemberEffect.Fence(operation.get().requestId(), from));
    }

    /**
     * Stops waiting for the fence device once the lease has expired. A device that has lost power along with its server
     * takes tens of seconds to time out.
     */
    private void pollFence(FailoverState.Fencing state) {
        if (context.isPast(state.since() + LEAST_FENCING_TIME.toNanos())
                && lease.remaining().isZero()
                && !hasResponded(state.unfenced())
                && leaseSuffices(state.unfenced().assessment())) {
            showFenced(state, false, "no answer before the lease expired; the device may still cut the power");
            awaitLease(state.unfenced());
        }
    }

    /**
     * Whether the lease can replace fencing. It cannot with {@code --override}: no voter is asked, so a voter might
     * still be renewing the lease.
     */
    private boolean leaseSuffices(Assessment assessment) {
        return !options().fence() && !isOverridden() && preflight.leaseReplacesFence(assessment);
    }

    public void onFenced(Input.Fenced result) {
        if (!operation.awaits(result.requestId(), FailoverState.Fencing.class)) {
            return;
        }
        FailoverState.Fencing state =
                operation.stage(FailoverState.Fencing.class).orElseThrow();
        Assessment assessment = state.unfenced().assessment();
        String agent = fenceAgent(result.appliance());
        showFenced(state, result.off(), result.detail());
        if (result.off() || isOverridden()) {
            operation.enterAndWait(new FailoverState.Reassessing(result.off()));
            assess(result.appliance(), List.of(FenceRules.evidence(agent, result.off(), result.detail())));
        } else if (leaseSuffices(assessment)) {
            awaitLease(state.unfenced());
        } else {
            refuse(
                    assessment,
                    FailoverRefusals.fenceFailed(context.group(), agent, result, preflight.againstLease(assessment)));
        }
    }

    private void showFenced(FailoverState.Fencing state, boolean off, String detail) {
        String from = state.unfenced().assessment().from();
        String found = from + (off ? " is powered off" : " is not confirmed to be powered off");
        context.warn("failover of group " + context.group() + ": " + found + "; " + fenceAgent(from) + ": " + detail);
        operation.showEnded("fence", found, off, context.millisSince(state.since()), detail);
    }

    // --- Handlers for the AwaitingLease state

    private void awaitLease(FailoverState.Takeover takeover) {
        Assessment assessment = takeover.assessment();
        if (isPoweredOff()) {
            lease.extensions().onPoweredOff();
        }
        Duration remaining = isPoweredOff() || isOverridden() ? Duration.ZERO : lease.remaining();
        if (preflight.isClaimedByAnother(assessment.from())) {
            yieldTo(context.claim()); // Stop waiting, because the new owner keeps renewing its lease.
        } else if (!remaining.isZero() && hasResponded(takeover)) {
            operation.finish(FailoverRefusals.stillResponding(assessment));
        } else if (!remaining.isZero()) {
            operation.enter(new FailoverState.AwaitingLease(takeover, prepareIfDue(takeover, remaining)));
            operation.showRunning("lease", "Wait for the lease to expire", (remaining.toSeconds() + 1) + " s left");
        } else if (!isOverridden() && TiebreakerRules.isRequired(assessment.group())) {
            breakTie(takeover);
        } else if (isOverridden() || GroupRules.suffice(assessment.group(), Set.of(context.self()))) {
            claim(takeover);
        } else {
            // Store the definition first. It may come from the failed appliance's backup, and be newer than any that
            // the voters have.
            context.storeIfNewer(assessment.group());
            Ballot ballot = new Ballot(assessment.group(), takeover.claim(), basis(assessment), Map.of());
            operation.enter(new FailoverState.Voting(takeover, ballot, context.deadline(LEAST_VOTING_TIME)));
            requestVotes();
        }
    }

    /** Returns whether the saga has been prepared. What it inspected during the pre-flight checks is too old by now. */
    private boolean prepareIfDue(FailoverState.Takeover takeover, Duration remaining) {
        Optional<FailoverState.AwaitingLease> waiting = operation.stage(FailoverState.AwaitingLease.class);
        boolean due = waiting.isPresent() && remaining.compareTo(PREPARE_LEAD) <= 0;
        if (due && !waiting.get().prepared()) {
            sagas.prepare(plan(takeover), takeover.claim(), Duration.ZERO);
        }
        return due;
    }

    // --- Handlers for the BreakingTie state

    private void breakTie(FailoverState.Takeover takeover) {
        if (hasResponded(takeover)) {
            operation.finish(FailoverRefusals.stillResponding(takeover.assessment()));
        } else if (!refusesForTiebreaker(takeover.assessment())) {
            operation.enter(new FailoverState.BreakingTie(takeover));
            tiebreaker.attempt();
            if (tiebreaker.hasWon()) {
                claim(takeover);
            }
        }
    }

    private boolean refusesForTiebreaker(Assessment assessment) {
        Optional<Reason> refusal = tiebreaker.refusal(assessment.group()).filter(any -> !isOverridden());
        refusal.ifPresent(reason ->
                refuse(assessment, FailoverRefusals.because(assessment, "the tie-breaker does not allow it", reason)));
        return refusal.isPresent();
    }

    // --- Handlers for the Voting state

    private Optional<Basis> basis(Assessment assessment) {
        return Optional.of(automatic.isRunning() ? Basis.RECORD : preflight.basis(assessment.group()))
                .filter(basis -> !options().acceptLoss()
                        && !assessment.group().mirroredVolumes().isEmpty());
    }

    private static Answer mayLoseWrites(Assessment assessment, Reason why) {
        return FailoverRefusals.because(assessment, "writes may be missing", why);
    }

    /**
     * Requests the votes. This is repeated, because a voter may still be waiting for the lease or for the definition.
     */
    public void requestVotes() {
        operation.stage(FailoverState.Voting.class).ifPresent(state -> election.requestVotes(state.ballot()));
    }

    public void onVote(GroupMessage.Acknowledge answer) {
        operation.stage(FailoverState.Voting.class).ifPresent(state -> {
            var counted =
                    new FailoverState.Voting(state.takeover(), state.ballot().with(answer), state.earliestTimeout());
            operation.enter(counted);
            countVotes(counted);
            boolean contradicts = counted.ballot()
                    .basis()
                    .filter(basis -> preflight.contradicts(answer.replicas(), basis))
                    .isPresent();
            if (contradicts && operation.isIn(FailoverState.Voting.class)) {
                operation.finish(mayLoseWrites(
                        counted.takeover().assessment(),
                        VoteRules.outdated(context.group(), context.self(), answer.from())));
            }
        });
    }

    /** Withdraws this appliance's candidacy, before it votes for a higher claim. */
    public void withdrawFor(Claim higher) {
        if (operation.isIn(FailoverState.Voting.class)) {
            yieldTo(higher);
        }
    }

    private void countVotes(FailoverState.Voting state) {
        Assessment assessment = state.takeover().assessment();
        Set<String> votes = election.votes(state.ballot());
        Optional<Claim> higher = state.ballot().higherClaim();
        if (GroupRules.suffice(assessment.group(), votes)) {
            claim(state.takeover());
        } else if (higher.isPresent()) {
            yieldTo(higher.get());
        } else if (hasResponded(state.takeover())) {
            operation.finish(FailoverRefusals.stillResponding(assessment));
        } else if (operation.hasWaited(CurrentOperation.PEER_TIMEOUT.plus(lease.voteDelay()))
                && context.isPast(state.earliestTimeout())) {
            refuse(
                    assessment,
                    FailoverRefusals.noMajority(
                            assessment,
                            votes.size(),
                            "acknowledged the claim",
                            state.ballot().refusals()));
        }
    }

    // --- Handlers for the Running state

    /** Checks what may have changed since the assessment, and then stores the claim and opens the saga. */
    private void claim(FailoverState.Takeover takeover) {
        Assessment assessment = takeover.assessment();
        boolean responded = !isOverridden() && hasResponded(takeover);
        Optional<Reason> outdated = basis(assessment).flatMap(any -> preflight.outdated(assessment.group()));
        Optional<String> saga = context.journal().openOperation();
        if (saga.isPresent()
                || !takeover.claim().outranks(context.claim())
                || preflight.isClaimedByAnother(assessment.from())) {
            operation.finish(
                    responded
                            ? FailoverRefusals.stillResponding(assessment)
                            : saga.map(id -> Answers.busy(context.group(), id))
                                    .orElseGet(() -> FailoverRefusals.outbid(context.me(), context.claim())));
        } else if (responded) {
            abandon(takeover, assessment.from() + " responded", FailoverRefusals.stillResponding(assessment));
        } else if (context.journal().version() > assessment.group().version()) {
            // Give up, because the plan, the voters and the lease all came from the older definition.
            abandon(takeover, "the group's definition changed", FailoverRefusals.definitionChanged(assessment));
        } else if (outdated.isPresent()) {
            // The records have changed since the pre-flight checks.
            abandon(takeover, "the replicas are outdated", mayLoseWrites(assessment, outdated.get()));
        } else if (automatic.hasLostVote(assessment)) {
            abandon(
                    takeover,
                    "the replica vote ended",
                    FailoverRefusals.because(assessment, "the group no longer uses the replica vote"));
        } else {
            start(takeover);
        }
    }

    /**
     * Abandons the failover, and rolls back a claim that voters have stored. Otherwise they would confirm it, and this
     * appliance would resume the group.
     */
    private void abandon(FailoverState.Takeover takeover, String why, Answer answer) {
        if (operation.isIn(FailoverState.Voting.class)) {
            claims.rollBack(takeover.assessment().from(), takeover.claim(), "rollback: " + why);
        }
        operation.finish(answer);
    }

    private void start(FailoverState.Takeover takeover) {
        Assessment assessment = takeover.assessment();
        Optional<String> override = options().override();
        context.storeIfNewer(assessment.group());
        automatic.onClaiming();
        liveness.forgetHeartbeat(assessment.from());
        claims.store(
                takeover.claim(),
                "failover from " + assessment.from()
                        + override.map(why -> ", override: " + why).orElse(""));
        override.ifPresent(why -> context.store((n, at) -> new GroupEvent.Overridden(n, why, at)));
        sagas.skip(options().skip());
        Operator by = request().by();
        operation.run(sagas.open(new SagaRequest.Open(
                SagaEvent.Kind.FAILOVER,
                plan(takeover),
                takeover.claim(),
                new Operator(
                        by.uid(),
                        by.user(),
                        by.reason() + override.map(why -> " override: " + why).orElse("")),
                assessment.dossier(),
                OptionalLong.empty())));
    }

    private Plan plan(FailoverState.Takeover takeover) {
        Plan plan =
                isOverridden() || takeover.assessment().isFenced() ? takeover.plan() : Planner.guarded(takeover.plan());
        plan = options().acceptLoss() ? PlanVariants.acceptingLoss(plan) : plan;
        return isOverridden() ? PlanVariants.withFallback(plan, Fallback.CARRIER) : plan;
    }

    private void yieldTo(Claim other) {
        operation.finish(FailoverRefusals.outbid(context.me(), other));
    }

    /** Whether the failed appliance has been alive since its probe began. */
    private boolean hasResponded(FailoverState.Takeover takeover) {
        String from = takeover.assessment().from();
        return (takeover.byLease() ? liveness.lastInGroup(from) : liveness.lastAlive(from))
                .filter(response -> response.isAfter(operation.get().waitingSince()))
                .isPresent();
    }

    private boolean isOverridden() {
        return options().override().isPresent();
    }

    private Requests.Failover options() {
        return request().request();
    }

    private OperatorRequest.Failover request() {
        return operation.request(OperatorRequest.Failover.class).orElseThrow();
    }
}
