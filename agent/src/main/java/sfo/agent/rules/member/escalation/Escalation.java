package sfo.agent.rules.member.escalation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.agent.rules.health.Ladder;
import sfo.agent.rules.health.Ladder.Rung;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.failover.AutomaticFailover;
import sfo.agent.rules.member.handover.HandoverPreparation;
import sfo.agent.rules.member.health.HealthMachine;
import sfo.agent.rules.member.isolation.IsolationMachine;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.lease.LeaseState;
import sfo.agent.rules.member.replication.ReplicaVote;
import sfo.agent.rules.readiness.VoteRules;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Health;
import sfo.protocol.plan.Step;

/** Starts a repair or a handover when the claim's owner has a fault, and reports the owner's health. */
public final class Escalation {
    private final DecisionContext context;
    private final HealthMachine health;
    private final ReplicaVote vote;
    private final LeaseMachine lease;
    private final IsolationMachine isolation;
    private final HandoverPreparation preparation;
    private final AutomaticFailover automatic;

    public Escalation(
            DecisionContext context,
            HealthMachine health,
            ReplicaVote vote,
            LeaseMachine lease,
            IsolationMachine isolation,
            HandoverPreparation preparation,
            AutomaticFailover automatic) {
        this.context = context;
        this.health = health;
        this.vote = vote;
        this.lease = lease;
        this.isolation = isolation;
        this.preparation = preparation;
        this.automatic = automatic;
    }

    /** Called with each result of the probes. */
    public void onChecked() {
        if (!context.exists() || !context.ownsClaim() || !context.operation().isIdle() || health.isRepairing()) {
            return;
        }
        Optional<Fault> cause = Ladder.cause(health.faults());
        if (cause.isEmpty()) {
            return;
        }
        Fault fault = cause.get();
        if (health.rung(fault) == Rung.REPAIR && context.isActive()) {
            repair(fault);
        } else {
            handoverFor().ifPresent(to -> handOver(fault, to));
        }
    }

    /**
     * Restarts missing servers and interfaces. Attempts are unlimited, because this never stops a running resource. The
     * health probes continue meanwhile, so a restart that hangs on failed storage does not delay the {@link Ladder}.
     */
    public void onInspected(Input.ResourcesProbed result) {
        List<Step> due = health.onInspected(result);
        if (!due.isEmpty()) {
            if (!result.problems().isEmpty()) {
                context.warn("group " + context.group() + ": restarting failed resources: "
                        + String.join("; ", result.problems()));
            }
            context.tellSaga(result.saga(), new SagaRequest.Reapply(due));
        }
    }

    private void repair(Fault fault) {
        int attempt = health.repairs(fault) + 1;
        context.warn("group " + context.group() + ": repair " + attempt + " of " + Ladder.MOST_REPAIRS + ": "
                + fault.text());
        health.onRepairing(fault);
        context.tellSaga(context.journal().servingSaga().orElseThrow(), new SagaRequest.Repair(fault, attempt));
    }

    /** The member to which the group should now be handed over automatically, if any. */
    private Optional<String> handoverFor() {
        return Ladder.cause(health.faults())
                .filter(fault -> health.rung(fault) == Rung.HAND_OVER && (context.isActive() || fault.isOfStorage()))
                .flatMap(fault -> health.healthier().filter(to -> automatic.mayHandOver(Ladder.staysBehind(fault))));
    }

    private void handOver(Fault fault, String to) {
        if (!context.now().storable()) {
            context.emit(new MemberEffect.MakeRoom());
            return;
        }
        context.warn("automatic handover of group " + context.group() + " to " + to + ": " + fault.text());
        context.operation()
                .start(
                        context.newId(),
                        new OperatorRequest.Planned(
                                new Requests.Planned(context.group(), Requests.Planned.Kind.MOVE, to, false),
                                new Operator(0, AutomaticFailover.OPERATOR, fault.text())));
        preparation.move(to);
    }

    /**
     * Whether to stop sending heartbeats, so that the lease expires. That is the fallback when a handover is due but
     * the journal is not writable.
     */
    public boolean isWithdrawing() {
        return !context.now().storable()
                && context.isActive()
                && lease.isBound()
                && !health.failedVolumes().isEmpty()
                && handoverFor().isPresent();
    }

    /** This appliance's health report; empty until the probes have answered. */
    public Optional<Health> report() {
        if (!context.exists() || (!health.isKnown() && health.faults().isEmpty() && !health.isStalled())) {
            return Optional.empty();
        }
        List<Fault> faults =
                Stream.concat(health.faults().stream(), otherOutages()).toList();
        boolean served = context.isActive()
                && context.journal().openOperation().isEmpty()
                && faults.stream().allMatch(fault -> !fault.isOutage() && fault.kind() != Fault.Kind.UNKNOWN);
        Advice advice = context.ownsClaim() && !faults.isEmpty() ? advice(faults) : new Advice("", "");
        return Optional.of(new Health(served, faults, advice.text, advice.command));
    }

    private Stream<Fault> otherOutages() {
        if (health.isStalled() && health.faults().isEmpty()) {
            return Stream.of(Fault.Kind.OTHER.fails("service", "the group is not being served"));
        }
        if (!context.isActive()) {
            return Stream.empty();
        }
        List<Fault> found = new ArrayList<>();
        if (lease.state() == LeaseState.EXPIRED) {
            found.add(Fault.Kind.OTHER.fails("lease", "the lease has expired"));
        }
        if (isolation.isPaused()) {
            found.add(Fault.Kind.OTHER.fails("contact", "clients wait: " + isolation.cause()));
        }
        if (vote.isHolding()) {
            found.add(Fault.Kind.OTHER.hangs("writes", "writes are held for the replica vote"));
        }
        if (!health.brokenResources().isEmpty() || !context.journal().skipped().isEmpty()) {
            found.add(Fault.Kind.OTHER.fails("resources", "some resources are not running"));
        }
        return found.stream();
    }

    private record Advice(String text, String command) {}

    /** Returns advice for the faults. It names a command only if that command would be accepted now. */
    private Advice advice(List<Fault> faults) {
        String group = context.group();
        Advice details = new Advice("for details", "sfo status " + group);
        Optional<Fault> cause = Ladder.cause(faults);
        if (!context.operation().isIdle()) {
            return new Advice("an operation is in progress", "");
        }
        if (cause.isEmpty() && faults.stream().noneMatch(fault -> fault.kind() == Fault.Kind.ERRORS)) {
            return details;
        }
        if (cause.isEmpty() || cause.get().kind() == Fault.Kind.DAMAGE) {
            return resume("to pause clients, and check and repair the file system");
        }
        Fault fault = cause.get();
        Rung rung = health.rung(fault);
        if (fault.kind() == Fault.Kind.OTHER) {
            return details;
        }
        if (fault.kind() == Fault.Kind.DAEMON && vote.lacksMajority()) {
            return resume("the repair waits for the voters");
        }
        if (health.isRepairing() || rung == Rung.REPAIR || (rung == Rung.WAIT && !Ladder.staysBehind(fault))) {
            return new Advice("the agent is repairing this", "");
        }
        if (rung == Rung.STOP) {
            return new Advice("check the disk and the mirror; a frozen file system needs fsfreeze --unfreeze", "");
        }
        Optional<String> to = health.healthier().filter(any -> context.isActive() || fault.isOfStorage());
        if (to.isPresent()) {
            return new Advice("to serve the group from " + to.get(), "sfo move " + group + " --to " + to.get());
        }
        if (fault.kind() == Fault.Kind.OUTDATED) {
            return new Advice(health.remedyWithoutHandover(vote.resumeCommand()), "");
        }
        if (!fault.isOutage()) {
            return new Advice("no standby can take over now; repair or replace the disk", "");
        }
        return fault.kind() == Fault.Kind.LINK || !context.isActive()
                ? new Advice("no standby can take over now; repair this, and service resumes automatically", "")
                : resume("no standby can take over now; after repairing this");
    }

    private Advice resume(String purpose) {
        if (isolation.isPaused()) {
            return new Advice(purpose + ": " + isolation.remedy(), "");
        }
        if (vote.lacksMajority() && !health.mustNotResume()) {
            return new Advice(purpose + ": " + VoteRules.withoutMajority(context.group()), "");
        }
        return context.now().storable() && !health.mustNotResume()
                ? new Advice(purpose, "sfo resume " + context.group())
                : new Advice("repair this appliance's disks", "");
    }
}
