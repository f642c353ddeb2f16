package sfo.agent.rules.member.failover;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.agent.rules.definition.ProtectionRules;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.liveness.PeerState;
import sfo.agent.rules.member.progress.ProgressMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.member.serving.ResumeMachine;
import sfo.agent.rules.member.tiebreaker.TiebreakerMachine;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.readiness.VoteRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ReasonCode;

/**
 * Decides when a failover starts without an operator (ADR 0009). It submits the same request as {@code sfo failover}
 * with no options, so it needs the same proof, lease, fencing and votes.
 */
public final class AutomaticFailover {
    /** The user name that the history shows for an automatic failover. No Unix user has this name. */
    public static final String OPERATOR = "automatic failover";

    /** The minimum silence of the active appliance. It must exceed the heartbeat interval. */
    private static final Duration SILENCE = Duration.ofMillis(1_500);

    /** Each member that could take over waits this much longer than the one before it. */
    private static final Duration STAGGER = Duration.ofSeconds(4);

    /**
     * How long to wait after the lease has expired if the active appliance's host responds but its agent does not. This
     * leaves time to restart a crashed agent.
     */
    private static final Duration AGENT_GRACE = Duration.ofSeconds(25);

    /** The same for an agent that has not ended. Nothing restarts it, so this only lets a short stall pass. */
    private static final Duration HUNG_AGENT_GRACE = Duration.ofSeconds(3);
    /** A second automatic failover within this time suspends automatic failover. */
    private static final Duration REPEAT_WINDOW = Duration.ofHours(1);

    /**
     * The refusals that do not count as failed attempts. They mean that the active appliance may still be running, or
     * that the receiver of a handover is not ready.
     */
    private static final Set<ReasonCode> DOUBTS = Set.of(
            ReasonCode.PEER_ALIVE,
            ReasonCode.ADDRESS_ANSWERS,
            ReasonCode.DEATH_UNPROVED,
            ReasonCode.LEASE_EXTENDED,
            ReasonCode.NO_MAJORITY,
            ReasonCode.DESTINATION_SILENT,
            ReasonCode.DESTINATION_BUSY);

    private final DecisionContext context;
    private final CurrentOperation operation;
    private final LivenessMachine liveness;
    private final LocalReplicas replicas;
    private final ProgressMachine progress;
    private final LeaseMachine lease;
    private final TiebreakerMachine tiebreaker;
    private final ResumeMachine resume;

    public AutomaticFailover(
            DecisionContext context,
            LivenessMachine liveness,
            LocalReplicas replicas,
            ProgressMachine progress,
            LeaseMachine lease,
            TiebreakerMachine tiebreaker,
            ResumeMachine resume) {
        this.lease = lease;
        this.tiebreaker = tiebreaker;
        this.context = context;
        this.operation = context.operation();
        this.liveness = liveness;
        this.replicas = replicas;
        this.progress = progress;
        this.resume = resume;
    }

    /** The request to start now, if the active appliance is proved down and a majority has not heard from it. */
    Optional<OperatorRequest.Failover> due() {
        String active = context.claim().appliance();
        if (!context.exists()
                || !isEnabled(context.definition(), active)
                || (liveness.state(active) != PeerState.DOWN
                        && !lease.hasExpired(liveness.isHung(active) ? HUNG_AGENT_GRACE : AGENT_GRACE))
                || !mayStart(active)) {
            return Optional.empty();
        }
        int rank = successors(active).indexOf(context.self());
        // After a site-wide power failure, this agent may not have heard from the active appliance since starting. If
        // the group uses the replica vote, measure the silence from when this agent became idle.
        boolean down = liveness.state(active) == PeerState.DOWN;
        Optional<Long> lastNewsAt = (down
                        ? liveness.lastNewsAt(active)
                        : liveness.lastInGroup(active).map(PeerResponse::nanos))
                .or(() -> Optional.of(resume.memory().idleSince()).filter(start -> isDecidedByVote()));
        if (rank < 0 || lastNewsAt.isEmpty()) {
            return Optional.empty();
        }
        long silentFrom =
                lastNewsAt.get() + SILENCE.plus(STAGGER.multipliedBy(rank)).toNanos();
        // Each voter's heartbeat relays the last heartbeat that the voter received from the active appliance. A voter
        // heard after silentFrom therefore confirms the silence.
        Set<String> agreeing = liveness.selfAnd(beat -> !beat.from().equals(active)
                && context.definition().hasVoter(beat.from())
                && liveness.canVote(beat.from())
                && liveness.lastMessage(beat.from())
                        .filter(last -> last.isAfter(silentFrom))
                        .isPresent());
        if (!GroupRules.isMajority(context.definition(), agreeing)
                && !(tiebreaker.mayWin() && context.isPast(silentFrom))) {
            return Optional.empty();
        }
        String evidence = active + (down ? " failed its liveness probes" : " let its lease expire") + ", and "
                + String.join(", ", agreeing) + " received no heartbeat from it for "
                + context.millisSince(lastNewsAt.get()) + " ms";
        context.warn("automatic failover of group " + context.group() + ": " + evidence);
        Requests.Failover options = new Requests.Failover(
                context.group(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), false, false);
        return Optional.of(new OperatorRequest.Failover(options, new Operator(0, OPERATOR, evidence)));
    }

    /**
     * Whether this appliance may hand the group over by itself.
     *
     * @param staysBehind true if the fault is local to this appliance
     */
    public boolean mayHandOver(boolean staysBehind) {
        return isEnabled(context.definition(), context.self())
                && context.journal().autoStopped().isEmpty()
                && context.journal().conflict().isEmpty()
                && !context.journal().abstains()
                && (staysBehind || !isRepeated());
    }

    /** Records an automatic handover when it starts, so that the record moves with the group. */
    public void onHandingOver() {
        if (isRunning() && context.definition().autoFailover().isPresent()) {
            count();
        }
    }

    /**
     * Records the handover again by the receiver's clock. The later time is kept, so the limit on repeated failovers
     * holds on both appliances.
     */
    public void onReceived(SagaEvent.Opened handover) {
        if (handover.user().equals(OPERATOR) && context.isActive()) {
            context.definition().autoFailover().ifPresent(setting -> recordLast(setting.suspended()));
        }
    }

    private boolean isRepeated() {
        return context.definition()
                .autoFailover()
                .flatMap(AutoFailover::last)
                .filter(last -> last.plus(REPEAT_WINDOW).isAfter(context.now().wall()))
                .isPresent();
    }

    private void count() {
        recordLast(isRepeated());
    }

    private void recordLast(boolean suspended) {
        AutoFailover setting = context.definition().autoFailover().orElseThrow();
        Instant now = context.now().wall();
        Instant last = setting.last().filter(now::isBefore).orElse(now);
        context.define(context.definition()
                .withAutoFailover(Optional.of(new AutoFailover(setting.since(), Optional.of(last), suspended))));
    }

    private boolean isEnabled(GroupDefinition group, String active) {
        return group.autoFailover().filter(setting -> !setting.suspended()).isPresent()
                && !group.maintenance().contains(active)
                && !group.maintenance().contains(context.self());
    }

    private boolean mayStart(String active) {
        GroupDefinition group = context.definition();
        GroupState journal = context.journal();
        return operation.isEmpty()
                && context.servesNothing()
                && context.now().storable()
                && !context.now().isShuttingDown()
                && context.otherMembers().contains(active)
                && journal.autoStopped().isEmpty()
                && journal.conflict().isEmpty()
                && !journal.abstains()
                && !progress.isPending()
                && group.former().isEmpty()
                && replicas.replicated().count() == group.mirroredVolumes().size()
                && ProtectionRules.againstAutoFailover(group).isEmpty()
                && !VoteRules.barsAutomaticFailover(group, journal.replicas())
                && ((LeaseRules.binds(group)
                                && lease.extensions().delay(context.self()).isZero())
                        || context.fenceAgent(active).isPresent());
    }

    private List<String> successors(String active) {
        return MaintenanceRules.destinations(context.definition(), active).stream()
                .filter(member -> !context.definition().isSpare(member)
                        && (member.equals(context.self())
                                || liveness.heartbeat(member).isPresent()))
                .toList();
    }

    private boolean isDecidedByVote() {
        return VoteRules.decides(context.definition(), context.journal().replicas());
    }

    boolean isRunning() {
        return operation
                .request(OperatorRequest.Failover.class)
                .map(OperatorRequest.Failover::by)
                .or(() -> operation.request(OperatorRequest.Planned.class).map(OperatorRequest.Planned::by))
                .filter(by -> by.user().equals(OPERATOR))
                .isPresent();
    }

    /** Whether maintenance has begun, or automatic failover has been turned off, since this attempt started. */
    boolean isCalledOff(Assessment assessment) {
        return isRunning() && !isEnabled(assessment.group(), assessment.from());
    }

    /** Whether the replica vote has ended since this attempt started. */
    boolean hasLostVote(Assessment assessment) {
        return isRunning()
                && VoteRules.barsAutomaticFailover(
                        assessment.group(), context.journal().replicas());
    }

    /**
     * Suspends automatic failover when the claim is stored, so that the attempt is not repeated if a crash interrupts
     * it. A successful attempt lifts the suspension.
     */
    void onClaiming() {
        if (isRunning()) {
            stop("an automatic failover did not complete");
        }
    }

    /**
     * Suspends automatic failover after a failed attempt. An attempt does not count as failed if it ended as BUSY. Nor
     * does a refusal before fencing that gives no reason, or gives any reason in {@code DOUBTS}.
     */
    public void onFinishing(Answer answer) {
        if (!isRunning() || answer.exit() == ExitCode.DONE) {
            return;
        }
        String why = answer.text()
                + answer.reasons().stream()
                        .map(reason -> " " + reason.code() + ": " + reason.text() + ".")
                        .collect(Collectors.joining());
        boolean doubt = answer.reasons().isEmpty() || DOUBTS.stream().anyMatch(code -> code.isIn(answer.reasons()));
        boolean withdrawn = answer.exit() == ExitCode.BUSY
                || (answer.exit() == ExitCode.REFUSED && doubt && !operation.isIn(FailoverState.Reassessing.class));
        context.warn("automatic failover of group " + context.group() + (withdrawn ? " was withdrawn: " : " failed: ")
                + why);
        if (!withdrawn) {
            stop(why);
        }
    }

    /** Called after any failover to this appliance has succeeded. */
    public void onTookOver(SagaEvent.Opened failover) {
        Optional<AutoFailover> setting = context.definition().autoFailover();
        if (!failover.user().equals(OPERATOR) || setting.isEmpty() || !context.isActive()) {
            return;
        }
        stop("");
        count();
    }

    /**
     * @param why the reason for suspending automatic failover; empty to lift the suspension
     */
    private void stop(String why) {
        context.definition()
                .autoFailover()
                .ifPresent(setting ->
                        context.store((n, at) -> new GroupEvent.AutoFailoverStopped(n, why, setting.since(), at)));
    }

    /** Why this appliance has suspended automatic failover; empty if it has not, or while an attempt is running. */
    public static String stopReason(GroupState journal) {
        return journal.openOperation().isPresent() ? "" : journal.autoStopped();
    }
}
