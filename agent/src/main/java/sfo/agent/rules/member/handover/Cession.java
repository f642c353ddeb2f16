package sfo.agent.rules.member.handover;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.health.CessionRules;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Signal;
import sfo.agent.rules.member.election.Claims;
import sfo.agent.rules.member.election.ElectionMachine;
import sfo.agent.rules.member.health.HealthMachine;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.member.serving.Sagas;
import sfo.agent.rules.saga.SagaInput;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * Hands a group over when the owner's storage has failed. A cession uses no permit and no mirror, so it needs nothing
 * from the owner's volumes (ADR 0012). The owner releases the group and stores a claim that names the standby. The
 * standby then resumes the group under that claim (I7).
 */
public final class Cession {
    private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    private final DecisionContext context;
    private final CurrentOperation operation;
    private final LivenessMachine liveness;
    private final LocalReplicas replicas;
    private final LeaseMachine lease;
    private final HealthMachine health;
    private final Claims claims;
    private final ElectionMachine election;
    private final Sagas sagas;

    public Cession(
            DecisionContext context,
            LivenessMachine liveness,
            LocalReplicas replicas,
            LeaseMachine lease,
            HealthMachine health,
            Claims claims,
            ElectionMachine election,
            Sagas sagas) {
        this.context = context;
        this.operation = context.operation();
        this.liveness = liveness;
        this.replicas = replicas;
        this.lease = lease;
        this.health = health;
        this.claims = claims;
        this.election = election;
        this.sagas = sagas;
    }

    public boolean isNeeded() {
        return (context.isActive() || context.standing() == Standing.UNCONFIRMED)
                && context.journal().conflict().isEmpty()
                && !health.failedVolumes().isEmpty();
    }

    /** Whether the lease must stop this appliance, because its release would wait for a hung disk. */
    public boolean needsIsolation() {
        return context.isActive()
                && lease.isBound()
                && LeaseRules.binds(context.definition())
                && context.journal().replicas().enforced()
                && !context.journal().replicas().isOutdated()
                && CessionRules.blocksRelease(context.definition(), health.faults());
    }

    public void begin(String to, boolean dryRun) {
        List<Reason> reasons = health.objections(to);
        if (!reasons.isEmpty()) {
            operation.finish(Answer.refused(
                    "cannot hand " + context.group() + " over to " + to + ". No changes were made.", reasons));
        } else if (dryRun) {
            operation.finish(Answer.done(
                    "the storage of " + context.self() + " has failed: it would release group " + context.group()
                            + ", and " + to + " would serve it with every acknowledged write, without a replica"));
        } else if (needsIsolation()) {
            context.raise(new Signal.HandingOver());
            operation.enterAndWait(new CessionState.Isolating(to));
            operation.showRunning("lease", "Wait for the lease of " + context.self() + " to expire", "");
        } else if (context.isActive()) {
            context.raise(new Signal.HandingOver());
            operation.showRunning("release", "Release the group on " + context.self(), "");
            operation.enter(
                    new CessionState.Releasing(to),
                    sagas.reopen("move", new SagaInput.Release("its storage has failed; moving the group to " + to)));
        } else {
            context.raise(new Signal.HandingOver());
            confirm(to);
        }
    }

    /** Continues if this saga released the group for a cession, and returns whether it did. */
    public boolean continueAfter(String saga) {
        Optional<CessionState.Releasing> releasing = operation
                .stage(CessionState.Releasing.class)
                .filter(state -> operation.get().runs(saga));
        if (releasing.isEmpty() || !context.servesNothing()) {
            return false;
        }
        operation.showEnded("release", context.self() + " has released the group", true, operation.elapsedMillis(), "");
        confirm(releasing.get().to());
        return true;
    }

    private void confirm(String to) {
        operation.enterAndWait(new CessionState.Confirming(to));
        poll();
    }

    public void poll() {
        operation.stage(CessionState.Isolating.class).ifPresent(state -> pollIsolating(state.to()));
        operation.stage(CessionState.Confirming.class).ifPresent(state -> pollConfirming(state.to()));
        operation.stage(CessionState.Ceded.class).ifPresent(state -> pollCeded(state.to()));
    }

    /**
     * Cedes the claim once no client can reach this appliance. Its volumes are still primary, so only the replica vote
     * shows that the standby has every write. If the attempt ends otherwise, the lease is renewed again.
     */
    private void pollIsolating(String to) {
        List<Reason> objections = health.objections(to);
        boolean stopped = lease.isIsolated() && operation.hasWaited(lease.expiryWait());
        if (!context.isActive()) {
            operation.finish(Answer.of(
                    ExitCode.BUSY, context.claimedBy() + "; for details, run: sfo status " + context.group()));
        } else if (stopped
                && objections.isEmpty()
                && context.journal().replicas().names(to)
                && isConfirmed()) {
            operation.showEnded("lease", "The lease has expired", true, operation.elapsedMillis(), "");
            cede(to);
            sagas.release();
        } else if (!context.journal().replicas().names(to)
                || operation.hasWaited(lease.expiryWait().plus(CONFIRMATION_TIMEOUT))) {
            operation.finish(Answer.refused(
                    "cannot hand " + context.group() + " over to " + to
                            + ": the voters do not confirm that it can take over. " + context.self()
                            + " keeps the group. For details, run: sfo status " + context.group(),
                    objections));
        }
    }

    private boolean isConfirmed() {
        return context.journal().conflict().isEmpty()
                && !context.journal().abstains()
                && election.confirmations(context.claim()) > 0;
    }

    private void cede(String to) {
        claims.cede(to);
        operation.enterAndWait(new CessionState.Ceded(to));
        operation.showRunning("start", "Start the group on " + to, "");
    }

    private void pollConfirming(String to) {
        Optional<Beat> standby = liveness.heartbeat(to).filter(beat -> liveness.canVote(to) && beat.standingBy());
        // Wait until no volume is primary. A mirror state from before the release says nothing about the last writes.
        boolean released = replicas.replicated().noneMatch(state -> state.role() == Role.PRIMARY);
        List<Reason> missing = standby.flatMap(health::missingWrites).stream().toList();

        if (!context.ownsClaim()) {
            operation.finish(Answer.of(
                    ExitCode.BUSY, context.claimedBy() + "; for details, run: sfo status " + context.group()));
        } else if (released && standby.isPresent() && missing.isEmpty() && isConfirmed()) {
            cede(to);
        } else if (operation.hasWaited(CONFIRMATION_TIMEOUT)) {
            operation.finish(new Answer(
                    ExitCode.NEEDS_ATTENTION,
                    context.self() + " has released group " + context.group() + ", but "
                            + (missing.isEmpty()
                                    ? "the other voters do not confirm its claim"
                                    : to + " may lack writes")
                            + ". The group is not served. For details, run: sfo status " + context.group(),
                    missing,
                    Optional.empty()));
        }
    }

    private void pollCeded(String to) {
        if (liveness.heartbeat(to)
                .filter(beat -> beat.serving() && beat.claim().equals(context.claim()))
                .isPresent()) {
            operation.showEnded(
                    "start",
                    to + " has started the group",
                    true,
                    context.millisSince(operation.get().waitingSince()),
                    "");
            operation.finish(Answer.done(to + " serves group " + context.group() + " after " + operation.elapsedMillis()
                    + " ms. Its replica on " + context.self()
                    + " is resynced when that disk works again, or is replaced."));
        } else if (operation.hasWaited(START_TIMEOUT) || liveness.heartbeat(to).isEmpty() || context.ownsClaim()) {
            operation.finish(Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    "group " + context.group() + " was given to " + to + ", which has not started it yet; on " + to
                            + ", run: sfo status " + context.group()));
        }
    }
}
