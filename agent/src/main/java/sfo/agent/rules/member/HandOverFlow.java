package sfo.agent.rules.member;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.member.HandOver.Asking;
import sfo.agent.rules.member.HandOver.Giving;
import sfo.agent.rules.readiness.SpareRules;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Plan;

/**
 * Both sides of the handover protocol.
 *
 * <p>The giver has released all resources. It prepares to receive mirrored writes, offers a permit, receives the
 * request for it, stores it and sends it. It then waits until the receiver has opened its interfaces (the commit
 * point), reports that it has not, or is proved down after the permit and any lease have expired. With more than two
 * voters, a majority must agree to that last outcome.
 *
 * <p>The receiver may open only while the permit is valid by its own monotonic clock, counted from its request.
 * Importing a large pool takes longer than that, so the receiver repeats its request while it works, and the permit is
 * extended for as long as the two appliances can reach each other.
 */
final class HandOverFlow {
    static final long VALID_MILLIS = 15_000;
    /** How much longer than a permit's validity its giver waits: for clocks that run at different speeds. */
    private static final Duration MARGIN = Duration.ofSeconds(2);

    private static final Duration ANSWER = Duration.ofSeconds(5);
    /** For taking the mirrors' writes. */
    static final Duration OPEN_TARGETS = Duration.ofSeconds(20);

    /** By then the giver has usually closed the address. If it has not, the duplicate-address check is repeated. */
    private static final Duration GIVER_CLOSES = Duration.ofMillis(100);

    private HandOverFlow() {}

    static void heard(DecisionContext t, GroupMessage message) {
        if (message instanceof GroupMessage.OfferPermit m) {
            offered(t, m);
        } else if (message instanceof GroupMessage.AskPermit m) {
            asked(t, m);
        } else if (message instanceof GroupMessage.Permit m) {
            permitted(t, m);
        } else if (message instanceof GroupMessage.Opened m) {
            if (m.claim().equals(t.handOver.permit())) {
                over(t, true, m.from() + " has opened its failover interfaces");
            }
        } else if (message instanceof GroupMessage.NotOpened m) {
            if (t.handOver.giving().map(Giving::claim).equals(Optional.of(m.claim()))) {
                // The sender may have served and moved the group on; then the group must not be taken back.
                m.successor()
                        .filter(later -> later.outranks(t.state().claim()))
                        .ifPresent(later -> t.claimKnown(later, "reported by " + m.from()));
                unused(t, m.from(), m.why());
            }
        }
    }

    // --- the giver

    /** The giver's saga has released everything, or was restarted after that. */
    static void begin(DecisionContext t, Input.SagaWantsHandOver in) {
        if (t.handOver.giving().isPresent()) {
            return;
        }
        SagaEvent.UndoRequested request = in.state().undo().orElseThrow();
        String to = request.to();
        Optional<Requests.Operator> movedBy = Optional.of(request)
                .filter(SagaEvent.UndoRequested::move)
                .map(move -> new Requests.Operator(0, move.user(), move.reason()));
        if (request.move()) {
            MoveFlow.released(t, to);
        }
        Optional<SagaEvent.Permitted> before = in.state().permitted();
        if (before.isPresent()) {
            SagaEvent.Permitted permit = before.get();
            t.handOver = t.handOver.giving(new Giving(
                    in.saga(),
                    to,
                    permit.claim(),
                    permit.targets(),
                    true,
                    "",
                    runsOut(t, permit.validMillis()),
                    true, // it may have before the restart, and another one may have voted for taking it back
                    Set.of(),
                    movedBy,
                    // It is unknown how long the receiver ran while this agent did not.
                    t.definition().volumes().stream().anyMatch(v -> v.kind().hasReplica())));
            return;
        }
        // the same after a restart: a mirror may have recorded it already
        Claim offer = new Claim(t.state().claim().generation() + 1, to, GroupRules.offerId(in.saga(), to));
        long deadline = t.in(OPEN_TARGETS.plus(ANSWER));
        t.handOver = t.handOver.giving(
                new Giving(in.saga(), to, offer, List.of(), false, "", deadline, false, Set.of(), movedBy, false));
        if (t.named()) {
            t.act(new MemberEffect.OpenTargets(offer, t.definition().volumes()));
        } else {
            // Another appliance took over while this one was down. The offer would outrank its claim, with old data.
            over(t, false, t.heldBy());
        }
    }

    /** When nothing passes any more at a receiver that nobody confirmed. */
    private static long runsOut(DecisionContext t, long validMillis) {
        return t.in(Duration.ofMillis(validMillis).plus(MARGIN).plus(LeaseRenewal.longest(t)));
    }

    static void targetsOpened(DecisionContext t, Input.TargetsOpened in) {
        t.handOver
                .giving()
                .filter(g -> g.claim().equals(in.offer())
                        && !g.permitted()
                        && g.nonce().isEmpty())
                .ifPresent(g -> {
                    if (!in.error().isEmpty()) {
                        over(t, false, t.me.self() + " cannot receive mirrored writes: " + in.error());
                    } else {
                        t.handOver = t.handOver.giving(g.open(in.targets(), t.in(ANSWER)));
                        t.send(g.to(), new GroupMessage.OfferPermit(t.me.self(), t.me.group(), g.claim()));
                    }
                });
    }

    private static void asked(DecisionContext t, GroupMessage.AskPermit m) {
        Optional<Giving> giving = t.handOver.giving().filter(g -> g.claim().equals(m.claim()));
        giving.filter(g -> g.permitted() && !g.ranOut() && isTaken(t, g)).ifPresent(g -> {
            Giving longer = g.asked(m.nonce(), runsOut(t, VALID_MILLIS));
            t.handOver = t.handOver.giving(longer);
            send(t, longer);
        });
        giving.filter(g -> !g.permitted()
                        && g.nonce().isEmpty()
                        && g.targets().size() == t.definition().volumes().size())
                .ifPresent(g -> {
                    t.handOver = t.handOver.giving(g.asked(m.nonce(), t.in(ANSWER)));
                    t.saga(g.saga(), new SagaInput.StorePermit(g.claim(), g.targets(), VALID_MILLIS));
                });
    }

    /** Whether its receiver works under it; one that does not may have refused it already. */
    private static boolean isTaken(DecisionContext t, Giving g) {
        GroupMessage.Beat last = t.beats.get(g.to());
        return last != null && last.claim().equals(g.claim());
    }

    static void permitStored(DecisionContext t, SagaEvent.Permitted permit) {
        t.handOver.giving().filter(g -> g.claim().equals(permit.claim())).ifPresent(g -> {
            Giving given = g.permitted(runsOut(t, VALID_MILLIS));
            t.handOver = t.handOver.giving(given);
            send(t, given);
        });
    }

    /** Again and again until its outcome is known: a copy changes nothing, and one that comes too late is refused. */
    private static void send(DecisionContext t, Giving g) {
        t.handOver = t.handOver.resend(t.in(ANSWER));
        t.send(
                g.to(),
                new GroupMessage.Permit(
                        t.me.self(),
                        t.me.group(),
                        g.claim(),
                        g.nonce(),
                        t.definition(),
                        g.targets(),
                        VALID_MILLIS,
                        g.movedBy()));
    }

    static void tick(DecisionContext t) {
        // one that has just heard the receiver does not agree before that has fallen silent
        t.handOver.giving().filter(g -> !g.votes().isEmpty()).ifPresent(g -> propose(t, g));
        t.handOver
                .giving()
                .filter(g -> g.permitted() && t.isPast(t.handOver.resendAt()))
                .ifPresent(g -> send(t, g));
        t.handOver.giving().filter(g -> t.isPast(g.deadline())).ifPresent(g -> {
            if (!g.permitted()) {
                over(t, false, g.to() + " did not request the handover permit in time");
            } else {
                t.handOver = t.handOver.giving(g.ranOut(t.in(ANSWER)));
                t.act(new MemberEffect.Prove(g.claim(), t.definition(), g.to()));
            }
        });
        t.handOver
                .asking()
                .filter(a -> worksUnder(t, a) && t.isPast(a.askedAt() + ANSWER.toNanos()))
                .ifPresent(a -> ask(t, a.from(), a.claim()));
    }

    static void proved(DecisionContext t, Input.Proved in) {
        t.handOver.giving().filter(g -> g.claim().equals(in.permit())).ifPresent(g -> {
            boolean first = g.votes().isEmpty();
            boolean takesBack = in.dead() && silenceSuffices(t, g);
            if (takesBack) {
                agreed(t, g, t.me.self());
            } else if (isDisconnected(t)) {
                // If the receiver dies later, it may have acknowledged writes that this appliance lacks (I4).
                t.handOver = t.handOver.giving(g.withoutReplica());
            }
            // the others have until the next proof to agree
            if (t.handOver.giving().isPresent() && !(takesBack && first)) {
                t.handOver = t.handOver.notKnown();
                t.finish(Answer.of(
                        ExitCode.NEEDS_ATTENTION,
                        "the handover permit for " + g.to() + " expired, and " + t.me.self()
                                + " cannot determine whether " + g.to() + " took over. " + t.me.self()
                                + " is not serving the group. This resolves automatically when " + g.to()
                                + " responds again. If you have verified that " + g.to()
                                + " is powered off, run: sfo resolve " + t.me.group()));
            }
        });
    }

    /**
     * A silent receiver may only be cut off, and a group with a lease or a fence device must survive that. Only a lease
     * has stopped the receiver by now, and until then it may have acknowledged writes without its mirror. With a
     * spare, the receiver may also have ended the mirror itself, to move the replica.
     */
    private static boolean silenceSuffices(DecisionContext t, Giving g) {
        if (LeaseRules.binds(t.definition())) {
            return !isDisconnected(t);
        }
        return FencingFlow.device(t, g.to()).isEmpty()
                && t.definition().autoFailover().isEmpty()
                && !((g.mayLackWrites() || SpareRules.hasSpare(t.definition())) && isDisconnected(t));
    }

    private static boolean isDisconnected(DecisionContext t) {
        return t.mirrors.stream()
                .filter(mirror -> t.definition()
                        .volume(mirror.volume())
                        .filter(v -> v.kind().hasReplica())
                        .isPresent())
                .anyMatch(mirror -> mirror.sync() != MirrorState.Sync.REPLICATING);
    }

    /** What is claimed then takes what any claim does: of three, another one may confirm the receiver that is silent here. */
    private static void agreed(DecisionContext t, Giving g, String voter) {
        Set<String> votes = new HashSet<>(g.votes());
        votes.add(voter);
        t.handOver = t.handOver.giving(g.votes(Set.copyOf(votes)));
        if (GroupRules.suffice(t.definition(), votes)) {
            over(t, false, "the handover permit expired, and " + g.to() + " is confirmed down");
        } else if (voter.equals(t.me.self())) {
            propose(t, g);
        }
    }

    private static void propose(DecisionContext t, Giving g) {
        Claim back = GroupRules.takenBack(t.state(), g.claim(), t.me.self(), g.saga());
        t.others().forEach(other -> FailoverFlow.propose(t, other, t.definition(), back));
    }

    static void acknowledged(DecisionContext t, GroupMessage.Acknowledge m) {
        t.handOver
                .giving()
                .filter(g -> !g.votes().isEmpty())
                .filter(g -> m.highest().equals(GroupRules.takenBack(t.state(), g.claim(), t.me.self(), g.saga())))
                .ifPresent(g -> agreed(t, g, m.from()));
    }

    /** A receiver that lost its journal denies having served, but its volumes still show what it wrote alone (I4). */
    static void unused(DecisionContext t, String receiver, String why) {
        Optional<List<MirrorState>> volumes =
                Optional.ofNullable(t.beats.get(receiver)).map(GroupMessage.Beat::mirrors);
        boolean wroteAlone = volumes.orElse(List.of()).stream()
                .anyMatch(mirror -> mirror.role() == MirrorState.Role.IDLE
                        && mirror.sync() == MirrorState.Sync.SOLO
                        && mirror.claim().equals(t.handOver.permit()));
        // An agent that has just started has not read its volumes. It answers the next copy of the permit again.
        boolean unread = t.handOver.giving().filter(Giving::mayLackWrites).isPresent()
                && volumes.orElse(List.of()).isEmpty();
        if (!wroteAlone && !unread) {
            over(t, false, why);
        }
    }

    /** What became of the hand-over: known now. */
    static void over(DecisionContext t, boolean opened, String why) {
        t.handOver.giving().ifPresent(g -> {
            t.handOver = t.handOver.given(opened || !g.permitted() ? Claim.NONE : g.claim());
            t.saga(g.saga(), new SagaInput.HandedOver(opened, why));
        });
    }

    // --- the receiver

    /** The giver has begun to release the group. The offer follows when it has finished. */
    static void announced(DecisionContext t, String giver) {
        if (t.standsBy() && t.mayServe()) {
            Claim next = t.nextClaim(t.me.self());
            t.prepare(t.plan(t.definition(), giver, next, List.of(), Optional.empty()), next, GIVER_CLOSES);
        }
    }

    private static void offered(DecisionContext t, GroupMessage.OfferPermit m) {
        boolean takes = t.standsBy()
                && m.claim().appliance().equals(t.me.self())
                && m.claim().outranks(t.state().claim());
        if (!takes) {
            notOpened(t, m.from(), m.claim(), t.me.self() + " is not a standby");
            return;
        }
        ask(t, m.from(), m.claim());
        if (t.exists()) {
            Plan plan = t.plan(t.definition(), m.from(), m.claim(), List.of(), Optional.empty());
            t.prepare(plan, m.claim(), Duration.ZERO);
        }
    }

    private static void ask(DecisionContext t, String giver, Claim claim) {
        Asking ask = new Asking(giver, claim, t.freshId(), t.now.nanos());
        t.handOver = t.handOver.asking(Optional.of(ask));
        t.send(giver, new GroupMessage.AskPermit(t.me.self(), t.me.group(), claim, ask.nonce()));
    }

    /** Whether what was asked for was given, and has not led to anything yet. */
    private static boolean worksUnder(DecisionContext t, Asking ask) {
        return t.state().claim().equals(ask.claim())
                && t.state().openOperation().isPresent();
    }

    /**
     * Refuses an offer or a permit, for ever: what was asked is forgotten, so that no copy of the permit is taken later.
     * Silent where it was taken: then only the outcome may be told, and the heartbeats tell it.
     */
    private static void notOpened(DecisionContext t, String to, Claim claim, String why) {
        int known = t.state().claim().compareTo(claim);
        if (known == 0 || (known > 0 && !t.standsBy())) {
            return;
        }
        t.handOver =
                t.handOver.asking(t.handOver.asking().filter(a -> !a.claim().equals(claim)));
        Optional<Claim> successor = Optional.of(t.state().claim())
                .filter(later -> later.outranks(claim)
                        && !t.named()
                        && !later.appliance().equals(to));
        t.send(to, new GroupMessage.NotOpened(t.me.self(), t.me.group(), claim, why, successor));
    }

    private static void permitted(DecisionContext t, GroupMessage.Permit m) {
        Optional<Asking> mine = t.handOver
                .asking()
                .filter(a -> a.nonce().equals(m.nonce()) && a.claim().equals(m.claim()));
        long until = mine.map(Asking::askedAt).orElse(0L)
                + Duration.ofMillis(m.validMillis()).toNanos();
        if (mine.filter(a -> worksUnder(t, a)).isPresent()) {
            t.saga(t.state().openOperation().orElseThrow(), new SagaRequest.MayOpen(until));
            LeaseRenewal.longer(t, until);
            return;
        }
        if (mine.isEmpty()
                || t.isPast(until)
                || !t.standsBy()
                || !m.claim().outranks(t.state().claim())) {
            notOpened(
                    t,
                    m.from(),
                    m.claim(),
                    "the handover permit reached " + t.me.self() + " too late or was a duplicate");
            return;
        }
        t.handOver = t.handOver.receiving(m.from());
        if (m.definition().version() > t.state().version()) {
            t.store(n -> new GroupEvent.Defined(n, m.definition(), t.now.wall()));
        }
        // its giver confirms nothing before it knows that the permit was used
        t.claimMade(m.claim(), "handover permitted by " + m.from());
        LeaseRenewal.permitted(t, until);
        Plan plan = t.plan(m.definition(), m.from(), m.claim(), m.targets(), Optional.empty());
        Requests.Operator by = m.movedBy()
                .map(o -> new Requests.Operator(
                        o.uid(), o.user(), "move from " + m.from() + (o.reason().isEmpty() ? "" : ": " + o.reason())))
                .orElse(new Requests.Operator(0, "undo from " + m.from(), ""));
        String saga = t.open(SagaEvent.Kind.HAND_OVER, plan, m.claim(), by, Optional.empty(), OptionalLong.of(until));
        Forwarding.follow(t, saga);
    }

    /**
     * The giver's saga knows its outcome; or the receiver's has ended, which the giver is told.
     *
     * @param served whether the saga had been serving before; its end then says nothing about the permit
     */
    static void sagaEnded(DecisionContext t, SagaState saga, boolean served) {
        if (saga.handOver().isPresent()) {
            t.handOver = t.handOver.settled();
        }
        SagaEvent.Opened opened = saga.opened().orElseThrow();
        if (opened.kind() == SagaEvent.Kind.HAND_OVER && saga.undo().isEmpty() && !(served && t.named())) {
            t.handOver = t.handOver.asking(Optional.empty());
            String to = t.handOver.receivingFrom().orElse(saga.plan().from());
            Outcome outcome = saga.ended().orElseThrow().outcome();
            if (outcome == Outcome.DONE || (outcome == Outcome.UNDONE && saga.lostWhileOpen(t.me.boot()))) {
                t.send(to, new GroupMessage.Opened(t.me.self(), t.me.group(), opened.claim()));
            } else if (outcome == Outcome.UNDONE) {
                t.send(to, new GroupMessage.NotOpened(t.me.self(), t.me.group(), opened.claim(), saga.why()));
            }
        }
    }

    static String waiting(HandOver handOver, String group) {
        return handOver.unknown()
                ? "to learn whether " + handOver.giving().map(Giving::to).orElse("")
                        + " took over the group after the handover; if you have verified that it did not, run: sfo resolve "
                        + group
                        + (handOver.giving().filter(Giving::mayLackWrites).isPresent()
                                ? "; if it did, the writes that it accepted are missing here"
                                : "")
                : "";
    }
}
