package sfo.agent.rules.member;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.core.Dispatch;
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
    private static final BiConsumer<Machines, GroupMessage> MESSAGES = new Dispatch<GroupMessage, Machines>(
                    GroupMessage.class)
            .on(Beat.class, Heartbeats::receive)
            .on(GroupMessage.AskDefinition.class, (m, message) -> m.context.sendDefinition(message.from()))
            .on(GroupMessage.Definition.class, (m, message) -> m.definitions.onDefinition(message))
            .on(GroupMessage.DefinitionKept.class, (m, message) -> m.change.onStored(message))
            .on(GroupMessage.Destroyed.class, (m, message) -> m.definitions.onDestroyed(message))
            .on(GroupMessage.Propose.class, MemberRules::onProposal)
            .on(GroupMessage.Acknowledge.class, MemberRules::onVote)
            .on(GroupMessage.OfferPermit.class, (m, message) -> m.receiver.onOffer(message))
            .on(GroupMessage.AskPermit.class, (m, message) -> m.giver.onPermitRequested(message))
            .on(
                    GroupMessage.Permit.class,
                    (m, message) -> m.receiver.onPermit(message).ifPresent(m.forwarding::follow))
            .on(GroupMessage.Opened.class, (m, message) -> m.giver.onOpened(message))
            .on(GroupMessage.NotOpened.class, (m, message) -> m.giver.onNotOpened(message))
            .on(
                    GroupMessage.Forward.class,
                    (m, message) -> m.forwarding.accept(message).ifPresent(in -> OperatorRequests.submit(m, in)))
            .on(GroupMessage.ForwardProgress.class, (m, message) -> m.forwarding.onProgress(message))
            .on(GroupMessage.ForwardResult.class, (m, message) -> m.forwarding.onResult(message))
            .complete();

    private static final BiConsumer<Machines, Input> INPUTS = new Dispatch<Input, Machines>(Input.class)
            .on(Input.Received.class, (m, in) -> onMessage(m, in.message()))
            .on(Input.Hello.class, Heartbeats::onHello)
            .on(Input.Tick.class, (m, in) -> onTick(m))
            .on(Input.Wake.class, (m, in) -> onWake(m))
            .on(Input.Request.class, OperatorRequests::submit)
            .on(Input.MirrorRequest.class, (m, in) -> m.replicas.onRequest(in))
            .on(Input.Mirrors.class, (m, in) -> onMirrors(m, in.states()))
            .on(Input.Connected.class, (m, in) -> m.liveness.onConnections(in.connections()))
            .on(Input.HeartbeatMissed.class, (m, in) -> m.liveness.probe(in.appliance()))
            .on(Input.Probed.class, (m, in) -> m.liveness.onProbed(in, m.replicas.isProofUsable(in.at())))
            .on(Input.ContactOverdue.class, (m, in) -> m.isolation.onOverdue())
            .on(Input.ContactProbed.class, (m, in) -> m.isolation.onProbed(in))
            .on(Input.IsolationSet.class, (m, in) -> m.isolation.onSet(in))
            .on(Input.Assessed.class, OperatorRequests::onAssessed)
            .on(Input.Fenced.class, MemberRules::onFenced)
            .on(Input.PeerClaims.class, (m, in) -> m.resume.onPeerClaims(in))
            .on(Input.MountsInspected.class, (m, in) -> m.preparation.onMountsInspected(in))
            .on(Input.SagaWantsHandOver.class, (m, in) -> m.giver.onReleased(in))
            .on(Input.TargetsOpened.class, (m, in) -> m.giver.onTargetsOpened(in))
            .on(Input.PermitStored.class, (m, in) -> m.giver.onPermitStored(in.permit()))
            .on(Input.ReceiverProbed.class, (m, in) -> m.giver.onReceiverProbed(in))
            .on(Input.SagaAdjusted.class, (m, in) -> m.change.onAdjusted(in))
            .on(Input.SagaServes.class, (m, in) -> m.change.onSagaServes(in))
            .on(Input.ServerEnded.class, (m, in) -> m.health.inspectSoon())
            .on(Input.ResourcesProbed.class, (m, in) -> m.escalation.onInspected(in))
            .on(Input.HealthChecked.class, (m, in) -> {
                m.health.onChecked(in);
                m.escalation.onChecked();
            })
            .on(Input.ProgressStored.class, (m, in) -> m.progress.onStored(in))
            .on(Input.ProgressRead.class, (m, in) -> {
                m.progress.onRead(in);
                pollOperation(m);
            })
            .on(Input.ShareObserved.class, (m, in) -> m.tiebreaker.onObserved(in, m.giver.isGiving()))
            .on(Input.TokenTried.class, (m, in) -> {
                m.tiebreaker.onTried(in);
                m.giver.pollTiebreaker();
                pollOperation(m);
            })
            .on(Input.Repaired.class, (m, in) -> m.health.onRepaired(in))
            .on(Input.Reapplied.class, (m, in) -> m.health.onReapplied(in))
            .on(Input.SagaRead.class, OperatorRequests::onSagaRead)
            .on(Input.SagaEnded.class, (m, in) -> SagaOutcomes.onEnded(m, in.saga(), in.state()))
            .on(Input.SagaNeverOpened.class, (m, in) -> Recovery.onSagaNeverOpened(m, in.saga()))
            .on(Input.JournalRead.class, (m, in) -> Recovery.onJournalRead(m))
            .on(Input.StopRequested.class, (m, in) -> m.stop.onRequested())
            .on(Input.LeaseWritten.class, (m, in) -> m.extensions.onLeaseWritten(in.nanos()))
            .on(Input.Stopped.class, (m, in) -> Recovery.onStopped(m))
            .on(Input.EffectFailed.class, (m, in) -> Recovery.onEffectFailed(m, in.error()))
            .complete();

    private static final BiConsumer<Machines, Signal> SIGNALS = new Dispatch<Signal, Machines>(Signal.class)
            .on(Signal.Finishing.class, (m, signal) -> m.automatic.onFinishing(signal.answer()))
            .on(Signal.HandingOver.class, (m, signal) -> m.automatic.onHandingOver())
            .on(Signal.HeartbeatDue.class, (m, signal) -> Heartbeats.send(m))
            .on(Signal.StandbyChanged.class, (m, signal) -> m.preparation.resync(signal.standby()))
            .complete();

    private MemberRules() {}

    /** @param memory the in-memory state after the previous decision, or {@link Memory#fresh} */
    public static Decision on(Member me, GroupState journal, Memory memory, Moment now, Input input) {
        Machines m = new Machines(me, journal, memory, now, SIGNALS);
        INPUTS.accept(m, input);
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

    private static void onMessage(Machines m, GroupMessage message) {
        if (!message.from().equals(m.context.self())) {
            m.liveness.onMessage(message.from());
            MESSAGES.accept(m, message);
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
