package sfo.agent.rules.member;

import java.util.function.BiConsumer;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.change.ChangeMachine;
import sfo.agent.rules.member.change.ChangeReplication;
import sfo.agent.rules.member.change.DefinitionReceiver;
import sfo.agent.rules.member.change.StandbyChange;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.Signal;
import sfo.agent.rules.member.election.Claims;
import sfo.agent.rules.member.election.ElectionMachine;
import sfo.agent.rules.member.escalation.Escalation;
import sfo.agent.rules.member.failover.AutomaticFailover;
import sfo.agent.rules.member.failover.FailoverMachine;
import sfo.agent.rules.member.failover.Preflight;
import sfo.agent.rules.member.handover.Cession;
import sfo.agent.rules.member.handover.HandoverGiver;
import sfo.agent.rules.member.handover.HandoverPreparation;
import sfo.agent.rules.member.handover.HandoverReceiver;
import sfo.agent.rules.member.health.HealthMachine;
import sfo.agent.rules.member.isolation.IsolationMachine;
import sfo.agent.rules.member.lease.Extensions;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.progress.ProgressMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.member.replication.ReplicaVote;
import sfo.agent.rules.member.serving.ResumeMachine;
import sfo.agent.rules.member.serving.Sagas;
import sfo.agent.rules.member.tiebreaker.TiebreakerMachine;
import sfo.protocol.events.GroupEvent;

/**
 * A member's state machines, created for one decision. They are listed in dependency order: each uses only the state
 * machines before it.
 */
final class Machines {
    final DecisionContext context;
    final CurrentOperation operation;
    final LivenessMachine liveness;
    final LocalReplicas replicas;
    final ProgressMachine progress;
    final ReplicaVote vote;
    final Extensions extensions;
    final LeaseMachine lease;
    final IsolationMachine isolation;
    final TiebreakerMachine tiebreaker;
    final HealthMachine health;
    final Claims claims;
    final ElectionMachine election;
    final Sagas sagas;
    final ResumeMachine resume;
    final ChangeReplication replication;
    final DefinitionReceiver definitions;
    final StandbyChange standby;
    final ChangeMachine change;
    final Cession cession;
    final HandoverPreparation preparation;
    final HandoverGiver giver;
    final HandoverReceiver receiver;
    final Preflight preflight;
    final AutomaticFailover automatic;
    final FailoverMachine failover;
    final Escalation escalation;
    final Forwarding forwarding;
    final OrderlyStop stop;

    private final long definedAt;

    Machines(Member me, GroupState journal, Memory memory, Moment now, BiConsumer<Machines, Signal> signals) {
        context = new DecisionContext(me, journal, memory.operation(), now, signal -> signals.accept(this, signal));
        operation = context.operation();
        definedAt = memory.definedAt();
        liveness = new LivenessMachine(context, memory.liveness());
        replicas = new LocalReplicas(context, memory.replicas(), liveness);
        progress = new ProgressMachine(context, memory.progress(), liveness, replicas);
        vote = new ReplicaVote(context, memory.vote(), liveness, replicas);
        extensions = new Extensions(context, memory.extensions(), liveness);
        lease = new LeaseMachine(context, memory.lease(), liveness, extensions);
        isolation = new IsolationMachine(context, memory.isolation(), liveness, replicas);
        tiebreaker = new TiebreakerMachine(context, memory.tiebreaker(), liveness, vote, lease);
        health = new HealthMachine(context, memory.health(), liveness, replicas, progress);
        claims = new Claims(context, liveness, vote, lease);
        election = new ElectionMachine(context, memory.election(), liveness, lease, claims);
        sagas = new Sagas(context, liveness);
        resume = new ResumeMachine(
                context,
                memory.resume(),
                replicas,
                vote,
                lease,
                isolation,
                tiebreaker,
                health,
                claims,
                election,
                sagas);
        replication = new ChangeReplication(context, liveness);
        definitions = new DefinitionReceiver(context, lease, claims, election, sagas, replication);
        standby = new StandbyChange(context, liveness, replicas, progress, replication);
        change = new ChangeMachine(
                context, definedAt, liveness, vote, lease, claims, sagas, health, resume, standby, replication);
        cession = new Cession(context, liveness, replicas, lease, health, claims, election, sagas);
        preparation = new HandoverPreparation(context, liveness, replicas, health, sagas, standby, cession);
        giver = new HandoverGiver(
                context, memory.giver(), liveness, replicas, progress, lease, tiebreaker, claims, election);
        receiver = new HandoverReceiver(context, memory.receiver(), liveness, progress, lease, claims, sagas);
        preflight = new Preflight(context, liveness, replicas, progress, lease, tiebreaker, health, giver, election);
        automatic = new AutomaticFailover(context, liveness, replicas, progress, lease, tiebreaker, resume);
        failover = new FailoverMachine(
                context, liveness, lease, tiebreaker, claims, election, sagas, preflight, automatic);
        escalation = new Escalation(context, health, vote, lease, isolation, preparation, automatic);
        forwarding = new Forwarding(context, liveness);
        stop = new OrderlyStop(context, liveness, replicas, vote, lease, health);
    }

    Memory memory() {
        boolean defined = context.events().stream().anyMatch(GroupEvent.Defined.class::isInstance);
        return new Memory(
                liveness.memory(),
                replicas.memory(),
                progress.memory(),
                vote.memory(),
                lease.memory(),
                extensions.memory(),
                isolation.memory(),
                tiebreaker.memory(),
                health.memory(),
                election.memory(),
                resume.memory(),
                giver.memory(),
                receiver.memory(),
                defined ? context.now().nanos() : definedAt,
                operation.current());
    }
}
