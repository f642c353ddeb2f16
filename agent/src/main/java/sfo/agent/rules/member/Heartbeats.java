package sfo.agent.rules.member;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Conclusion;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.failover.AutomaticFailover;
import sfo.agent.rules.member.lease.LeaseState;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;

/** Builds this member's heartbeats from its state machines, and passes each peer heartbeat to those state machines. */
final class Heartbeats {

    private Heartbeats() {}

    static void receive(Machines m, Beat beat) {
        DecisionContext context = m.context;
        if (m.liveness.isOvertaken(beat)) {
            // Ignore an outdated heartbeat, which could hide that the primary has become standalone (I4).
            return;
        }
        String from = beat.from();
        Optional<Beat> previous = m.liveness.heartbeat(from);
        m.liveness.onHeartbeat(beat);
        if (!context.exists()) {
            if (!context.journal().destroyed()) {
                m.definitions.onHeartbeatAsOutsider(beat);
            } else if (missedDestruction(context, beat)) {
                context.send(from, compose(m));
            }
            return;
        }
        boolean ownsClaim = beat.claim().appliance().equals(from);
        if (ownsClaim) {
            m.lease.onActiveHeard(from);
        }
        m.progress.onHeartbeat(beat);
        m.extensions.onHeartbeat(beat);
        context.emit(new MemberEffect.PeerMirrors(from, beat.mirrors()));
        m.liveness.expectHeartbeat(from);
        if (previous.isEmpty()) {
            context.send(from, compose(m));
        }
        if (beat.leavesFor().equals(context.self())
                && previous.map(Beat::leavesFor).orElse("").isEmpty()) {
            m.receiver.onAnnounced(from);
        }
        conclude(m, beat);
        if (beat.claim().equals(context.claim()) && beat.leased()) {
            m.lease.bind();
        }
        // A claim is ceded only after every earlier lease has ended, even if its former owner still has resources.
        if (beat.claim().equals(context.claim())
                && (beat.standingBy() || beat.claim().isCeded())
                && !ownsClaim) {
            m.lease.onReleased(from);
        }
        m.lease.renew();
        m.isolation.onHeartbeat();
        m.tiebreaker.onHeartbeat(beat, m.giver.isGiving());
        m.change.onHeartbeat(beat);
        m.replicas.stopAnnounced();
        m.stop.onHeartbeat(beat);
        m.standby.poll();
        m.failover.beginIfDue();
        m.resume.pollVote();
        m.cession.poll();
        if (m.election.catchUp()) {
            m.vote.onCaughtUp();
        }
        if (ownsClaim
                && !context.ownsClaim()
                && m.lease.isShort()
                && context.definition().hasVoter(context.self())) {
            context.send(from, compose(m));
        }
    }

    /**
     * Whether the sender has missed the group's destruction: it still reports this appliance as the owner, under the
     * last claim or an earlier claim. Another appliance's claim does not count, because it could belong to a new group
     * with the same name.
     */
    private static boolean missedDestruction(DecisionContext context, Beat beat) {
        return beat.claim().appliance().equals(context.self())
                && (beat.claim().equals(context.claim()) || context.claim().outranks(beat.claim()))
                && beat.definitionVersion() <= context.journal().version();
    }

    private static void conclude(Machines m, Beat beat) {
        DecisionContext context = m.context;
        String peer = beat.from();
        Claim highest = beat.claim().compareTo(context.claim()) > 0 ? beat.claim() : context.claim();
        long confirmations = highest.appliance().equals(context.self()) ? m.election.confirmations(highest) : 0;
        for (Conclusion conclusion : GroupRules.onBeat(
                context.journal(), context.self(), context.me().boot(), m.giver.permit(), beat, confirmations)) {
            switch (conclusion) {
                case Conclusion.Adopt adopt -> m.claims.adopt(adopt.claim(), "reported by " + peer);
                case Conclusion.Conflict conflict -> m.claims.onConflict(conflict.other());
                case Conclusion.Release _ -> m.sagas.release();
                case Conclusion.Confirmed _ -> {
                    // Store the replica vote record at this point: it depends on the claim that was just adopted, and
                    // resuming depends on the record.
                    m.vote.onHeartbeat(beat);
                    m.resume.onConfirmed(
                            context.claim().isCeded()
                                    ? "the former active appliance ceded the group after a fault of its storage"
                                    : peer + " confirmed the claim");
                }
                case Conclusion.AskDefinition _ -> context.askDefinition(peer);
                case Conclusion.SendDefinition _ -> context.sendDefinition(peer);
                case Conclusion.PermitUsed _ -> m.giver.commit(peer + " is serving the group");
                case Conclusion.PermitUnused _ ->
                    m.giver.onUnused(
                            peer,
                            peer + " did not take over; for the cause, on " + peer + ", run: sfo history "
                                    + context.group());
            }
        }
        m.vote.onHeartbeat(beat);
    }

    /**
     * Releases the group if a peer's hello shows that the peer has taken over. An appliance that was frozen learns this
     * sooner from a hello than from heartbeats, which can take half a minute to resume (ADR 0005).
     */
    static void onHello(Machines m, Input.Hello hello) {
        DecisionContext context = m.context;
        Claim claim = hello.claim();
        if (context.isActive()
                // Trust only voters, because an unrelated appliance may have a group of the same name.
                && context.otherVoters().contains(hello.from())
                && claim.outranks(context.claim())
                && claim.appliance().equals(hello.from())
                // Ignore hellos during a handover, whose outcome is taken only from the receiver's messages.
                && m.giver.permit().isNone()
                && !GroupRules.isOwnOffer(context.journal(), claim)) {
            m.claims.adopt(claim, "reported by " + hello.from());
            m.sagas.release();
        }
    }

    static void onTick(Machines m) {
        DecisionContext context = m.context;
        if (!context.exists()) {
            return;
        }
        m.claims.recoverFrom(m.replicas.states());
        m.extensions.onTick();
        m.lease.renew();
        if (!m.liveness.detectSilence()) {
            // Send only if detectSilence() stored no event, because storing an event also sends heartbeats.
            send(m);
        } else if (context.isActive()) {
            // Ask the peers for their claims. A peer may seem silent only because this appliance was frozen.
            context.emit(new MemberEffect.SayHello());
        }
        if (context.isActive() && context.journal().openOperation().isEmpty()) {
            context.emit(new MemberEffect.ListConnections());
        }
        if (context.standing() == Standing.SUPERSEDED) {
            m.sagas.release();
        }
        if (sustainsShortLease(m)) {
            context.emit(new MemberEffect.WakeIn(Timings.HEARTBEAT.toMillis() / 2));
        }
    }

    static void onWake(Machines m) {
        if (sustainsShortLease(m)) {
            send(m);
        }
    }

    private static boolean sustainsShortLease(Machines m) {
        return m.lease.isShort() && m.lease.state() != LeaseState.NONE;
    }

    static void send(Machines m) {
        toVoters(m).forEach(m.context::emit);
    }

    /** Addresses a heartbeat to each other voter, and to the claim's owner even if that is no longer a voter. */
    static List<MemberEffect> toVoters(Machines m) {
        DecisionContext context = m.context;
        if (context.journal()
                .definition()
                .filter(group -> group.hasVoter(context.self()))
                .isEmpty()) {
            return List.of();
        }
        if (m.escalation.isWithdrawing()) {
            return List.of();
        }
        GroupMessage heartbeat = compose(m);
        Stream<String> removedOwner = Stream.of(context.claim().appliance())
                .filter(owner -> !owner.isEmpty() && !context.definition().hasVoter(owner));
        return Stream.concat(context.otherVoters().stream(), removedOwner)
                .<MemberEffect>map(to -> new MemberEffect.Send(to, heartbeat))
                .toList();
    }

    private static GroupMessage compose(Machines m) {
        DecisionContext context = m.context;
        if (context.journal().destroyed()) {
            return new GroupMessage.Destroyed(context.self(), context.group());
        }
        boolean active = context.isActive();
        return new Beat(
                context.self(),
                context.group(),
                context.me().boot(),
                context.journal().version(),
                context.claim(),
                active,
                context.servesNothing(),
                m.replicas.announced(m.standby.isInProgress()),
                active ? m.liveness.connections(context.self()) : List.of(),
                m.liveness.newMark(),
                m.liveness.heartbeats().stream().collect(Collectors.toUnmodifiableMap(Beat::from, Beat::mark)),
                context.journal().abstains() || !m.lease.mayConfirm(),
                active && m.lease.announcesBound(),
                m.preparation.destination(),
                AutomaticFailover.stopReason(context.journal()),
                Optional.of(context.journal().replicas()),
                m.escalation.report(),
                m.extensions.announced(),
                m.extensions.ended(),
                m.stop.announcesShutdown(),
                m.progress.report(m.giver.isGiving()),
                m.tiebreaker.ticket());
    }
}
