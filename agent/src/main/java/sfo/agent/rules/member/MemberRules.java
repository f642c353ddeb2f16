package sfo.agent.rules.member;

import java.util.ArrayList;
import java.util.List;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.Signal;
import sfo.agent.rules.member.election.Vote;
import sfo.protocol.model.MirrorState;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;

/** Routes each input, peer message and signal to the state machines that it concerns. */
public final class MemberRules {

    private MemberRules() {}

    /** @param memory the in-memory state after the previous decision, or {@link Memory#fresh} */
    public static Decision on(Member me, GroupState journal, Memory memory, Moment now, Input input) {
        Machines m = new Machines(me, journal, memory, now, MemberRules::onSignal);
        onInput(m, input);
        m.isolation.poll();
        m.progress.poll();
        m.vote.poll();
        m.tiebreaker.poll(m.giver.isGiving());
        List<MemberEffect> effects = new ArrayList<>();
        if (!m.context.events().isEmpty()) {
            // A change of the journal is announced before any other effect.
            m.lease.renew();
            effects.add(new MemberEffect.PublishStanding());
            m.sagas.supersededRelease().ifPresent(effects::add);
            effects.addAll(Heartbeats.toVoters(m));
        }
        m.stop.poll();
        effects.addAll(m.context.effects());
        return new Decision(m.memory(), m.context.events(), List.copyOf(effects));
    }

    private static void onInput(Machines m, Input input) {
        switch (input) {
            case Input.Received in -> onMessage(m, in.message());
            case Input.Hello in -> Heartbeats.onHello(m, in);
            case Input.Tick _ -> onTick(m);
            case Input.Wake _ -> onWake(m);
            case Input.Request in -> OperatorRequests.submit(m, in);
            case Input.MirrorRequest in -> m.replicas.onRequest(in);
            case Input.Mirrors in -> onMirrors(m, in.states());
            case Input.Connected in -> m.liveness.onConnections(in.connections());
            case Input.HeartbeatMissed in -> m.liveness.probe(in.appliance());
            case Input.Probed in -> m.liveness.onProbed(in, m.replicas.isProofUsable(in.at()));
            case Input.AgentProbed in -> m.liveness.onAgentProbed(in);
            case Input.ContactOverdue _ -> m.isolation.onOverdue();
            case Input.ContactProbed in -> m.isolation.onProbed(in);
            case Input.IsolationSet in -> m.isolation.onSet(in);
            case Input.Assessed in -> OperatorRequests.onAssessed(m, in);
            case Input.Fenced in -> onFenced(m, in);
            case Input.PeerClaims in -> m.resume.onPeerClaims(in);
            case Input.MountsInspected in -> m.preparation.onMountsInspected(in);
            case Input.SagaWantsHandOver in -> m.giver.onReleased(in);
            case Input.TargetsOpened in -> m.giver.onTargetsOpened(in);
            case Input.PermitStored in -> m.giver.onPermitStored(in.permit());
            case Input.ReceiverProbed in -> m.giver.onReceiverProbed(in);
            case Input.SagaAdjusted in -> m.change.onAdjusted(in);
            case Input.SagaServes in -> m.change.onSagaServes(in);
            case Input.ServerEnded _ -> m.health.onServerEnded();
            case Input.ResourcesProbed in -> m.escalation.onInspected(in);
            case Input.HealthChecked in -> {
                m.health.onChecked(in);
                m.escalation.onChecked();
            }
            case Input.ProgressStored in -> m.progress.onStored(in);
            case Input.ProgressRead in -> {
                m.progress.onRead(in);
                pollOperation(m);
            }
            case Input.ShareObserved in -> m.tiebreaker.onObserved(in, m.giver.isGiving());
            case Input.TokenTried in -> {
                m.tiebreaker.onTried(in);
                m.giver.pollTiebreaker();
                pollOperation(m);
            }
            case Input.Repaired in -> m.health.onRepaired(in);
            case Input.Reapplied in -> m.health.onReapplied(in);
            case Input.SagaRead in -> OperatorRequests.onSagaRead(m, in);
            case Input.SagaEnded in -> SagaOutcomes.onEnded(m, in.saga(), in.state());
            case Input.SagaNeverOpened in -> Recovery.onSagaNeverOpened(m, in.saga());
            case Input.JournalRead _ -> Recovery.onJournalRead(m);
            case Input.StopRequested _ -> m.stop.onRequested();
            case Input.LeaseWritten in -> m.extensions.onLeaseWritten(in.nanos());
            case Input.Stopped _ -> Recovery.onStopped(m);
            case Input.EffectFailed in -> Recovery.onEffectFailed(m, in.error());
        }
    }

    private static void onMessage(Machines m, GroupMessage received) {
        if (received.from().equals(m.context.self())) {
            return;
        }
        m.liveness.onMessage(received.from());
        switch (received) {
            case Beat message -> Heartbeats.receive(m, message);
            case GroupMessage.AskDefinition message -> m.context.sendDefinition(message.from());
            case GroupMessage.Definition message -> m.definitions.onDefinition(message);
            case GroupMessage.DefinitionKept message -> m.change.onStored(message);
            case GroupMessage.Destroyed message -> m.definitions.onDestroyed(message);
            case GroupMessage.Propose message -> onProposal(m, message);
            case GroupMessage.Acknowledge message -> onVote(m, message);
            case GroupMessage.OfferPermit message -> m.receiver.onOffer(message);
            case GroupMessage.AskPermit message -> m.giver.onPermitRequested(message);
            case GroupMessage.Permit message -> m.receiver.onPermit(message).ifPresent(m.forwarding::follow);
            case GroupMessage.Opened message -> m.giver.onOpened(message);
            case GroupMessage.NotOpened message -> m.giver.onNotOpened(message);
            case GroupMessage.Forward message ->
                m.forwarding.accept(message).ifPresent(in -> OperatorRequests.submit(m, in));
            case GroupMessage.ForwardProgress message -> m.forwarding.onProgress(message);
            case GroupMessage.ForwardResult message -> m.forwarding.onResult(message);
        }
    }

    private static void onSignal(Machines m, Signal signal) {
        switch (signal) {
            case Signal.Finishing it -> m.automatic.onFinishing(it.answer());
            case Signal.HandingOver _ -> m.automatic.onHandingOver();
            case Signal.HeartbeatDue _ -> Heartbeats.send(m);
            case Signal.StandbyChanged it -> m.preparation.resync(it.standby());
        }
    }

    private static void onProposal(Machines m, GroupMessage.Propose proposal) {
        Vote vote = m.election.vote(proposal);
        if (vote.endsCandidacy()) {
            m.failover.withdrawFor(proposal.claim());
        }
        m.election.answer(proposal, vote);
    }

    private static void onVote(Machines m, GroupMessage.Acknowledge answer) {
        m.failover.onVote(answer);
        m.giver.onVote(answer);
    }

    private static void onFenced(Machines m, Input.Fenced result) {
        m.failover.onFenced(result);
        m.giver.onFenced(result);
    }

    private static void onTick(Machines m) {
        Heartbeats.onTick(m);
        m.isolation.onTick();
        m.tiebreaker.watch();
        m.giver.onTick();
        m.receiver.onTick();
        m.failover.requestVotes();
        m.health.onTick();
        m.replicas.stopAnnounced();
        m.vote.onTick();
        m.forwarding.onTick();
        m.standby.onTick();
        m.failover.beginIfDue();
        pollOperation(m);
    }

    private static void onWake(Machines m) {
        Heartbeats.onWake(m);
        m.failover.requestVotes();
        pollOperation(m);
        m.failover.schedulePoll();
    }

    private static void onMirrors(Machines m, List<MirrorState> states) {
        boolean lostPrimary = m.replicas.onStates(states);
        m.progress.follow();
        m.claims.recoverFrom(states);
        if (lostPrimary) {
            // Probe at once. The replica counts as up to date only if its primary is proved down now (ADR 0006).
            m.liveness.probe(m.context.claim().appliance());
        }
        Heartbeats.send(m);
        pollOperation(m);
    }

    /** Checks whether the current operation's wait has ended or timed out. */
    private static void pollOperation(Machines m) {
        // Poll the replica vote first, so that a handover that starts now finds its receiver recorded as up to date.
        m.vote.poll();
        m.change.poll();
        m.resume.poll();
        m.failover.poll();
        m.preparation.poll();
        m.cession.poll();
    }
}
