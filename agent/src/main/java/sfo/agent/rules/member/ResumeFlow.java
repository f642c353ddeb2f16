package sfo.agent.rules.member;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.Hello;
import sfo.protocol.plan.Plan;

/**
 * Resumes a group whose claim this appliance already holds: after peers confirm the claim, at an operator's request, or
 * after a failed undo.
 */
final class ResumeFlow {
    /** A config backup of the one that was given a group is here within a second or two. */
    private static final Duration GIVEN = Duration.ofSeconds(20);
    /** Whoever lives has said by then what it knows, and has put down what it had prepared. */
    private static final Duration CONFIRMED = Duration.ofSeconds(10);

    private ResumeFlow() {}

    /** Those who may say so agree that this appliance holds the group, which serves nothing of it. */
    static void confirmed(DecisionContext t, String why) {
        Optional<Operation.Stage.Confirming> undo = t.operation
                .map(Operation::stage)
                .filter(Operation.Stage.Confirming.class::isInstance)
                .map(Operation.Stage.Confirming.class::cast);
        boolean free = t.operation.isEmpty() && t.isPast(t.resumeAfter);
        if ((undo.isEmpty() && !free) || t.state().openOperation().isPresent() || !t.named() || t.holds()) {
            return;
        }
        if (AutoFailoverFlow.delaysResume(t)) {
            return;
        }
        long offered = Math.max(t.state().claim().generation(), t.definition().generation()) + 1;
        if (met(t) > t.state().claim().generation() && (LeaseRenewal.binds(t) || met(t) == offered)) {
            // the volumes have met what was offered to another one: who may take over has to know the claim above that
            // first
            Claim above = new Claim(
                    met(t) + 1,
                    t.me.self(),
                    GroupRules.offerId(t.state().claim().tag(), t.me.self()));
            t.others().forEach(other -> FailoverFlow.propose(t, other, t.definition(), above));
            return;
        }
        String saga = resumed(
                t,
                new Operator(
                        0, "agent", undo.map(Operation.Stage.Confirming::why).orElse(why)));
        if (undo.isPresent()) {
            t.stage(new Operation.Stage.Begun());
            t.carriedOutBy(saga);
        }
    }

    static void confirming(DecisionContext t, Operation.Stage.Confirming undo) {
        Duration limit = CONFIRMED.plus(AutoFailoverFlow.hold(t));
        if (t.isPast(t.operation.orElseThrow().asks() + limit.toNanos())) {
            t.finish(Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    "the " + t.operation.orElseThrow().what().word() + " failed: " + undo.why()
                            + ". Because of " + (LeaseRenewal.binds(t) ? "the lease, " : "automatic failover, ")
                            + t.me.self()
                            + " does not serve group " + t.me.group()
                            + " until another member confirms its claim. To check the members, run: sfo members; if all other members are down, run: sfo resume "
                            + t.me.group()));
        }
    }

    static String resumed(DecisionContext t, Operator by) {
        Claim claim = t.state().claim();
        Plan plan = t.plan(t.definition(), t.me.self(), claim, List.of(), Optional.empty());
        return t.open(SagaEvent.Kind.RESUME, plan, claim, by, Optional.empty(), OptionalLong.empty());
    }

    /** After a resume that failed: not again at once, and ever more seldom. */
    static void ended(DecisionContext t, boolean done, String why) {
        t.resumeFailure = done ? "" : why;
        t.resumesFailed = done ? 0 : Math.min(t.resumesFailed + 1, 6);
        t.resumeAfter = t.in(done ? Duration.ZERO : Duration.ofSeconds(5L << t.resumesFailed));
    }

    // --- by an operator

    static void restore(DecisionContext t, OperatorRequest.Restore r) {
        if (t.exists()) {
            t.finish(Answer.refused(
                    "cannot restore group " + t.me.group()
                            + ": its definition was just received from a peer. No changes were made. For details, run: sfo status "
                            + t.me.group(),
                    List.of()));
            return;
        }
        long generation = Math.max(
                r.generation() + 1,
                t.nextClaim(t.me.self(), Optional.of(r.definition())).generation());
        t.store(n -> new GroupEvent.Defined(n, r.definition().under(generation), t.now.wall()));
        t.claimMade(new Claim(generation, t.me.self(), t.freshId()), "restored by " + r.by().user());
        t.carriedOutBy(resumed(t, r.by()));
    }

    static void begin(DecisionContext t, String wish, OperatorRequest.Resume r) {
        if (t.holds() && (!t.broken.isEmpty() || !r.skip().equals(t.state().skipped()))) {
            ServiceMonitor.takeDown(t);
        } else if (t.holds()) {
            t.finish(Answer.refused(
                    "nothing to resume: " + t.me.self() + " is already serving group " + t.me.group(), List.of()));
        } else if (!t.named()) {
            t.finish(MemberRules.wrongAppliance(t, "resume"));
        } else {
            t.act(new MemberEffect.AskClaims(wish, t.others()));
        }
    }

    static void claims(DecisionContext t, String wish, Map<String, Hello.GroupClaim> said) {
        if (t.operation.isEmpty()
                || !t.operation.get().wish().equals(wish)
                || !(t.operation.get().what() instanceof OperatorRequest.Resume r)) {
            return;
        }
        List<Reason> reasons =
                new ArrayList<>(GroupRules.againstResume(t.state().claim(), said));
        GroupRules.unguarded(t.definition(), t.otherMembers(), said.keySet(), r.by().reason())
                .ifPresent(reasons::add);
        if (!reasons.isEmpty()) {
            t.finish(Answer.refused(
                    "cannot resume " + t.me.group() + ": another appliance may be serving it. No changes were made.",
                    reasons));
        } else if (t.state().openOperation().isPresent() || !t.named()) {
            t.finish(MemberRules.wrongAppliance(t, "resume"));
        } else if (AutoFailoverFlow.delaysResume(t)) {
            t.stage(new Operation.Stage.Delayed());
        } else {
            aboveItsVolumes(t, "resumed by " + r.by().user());
            if (LeaseRenewal.lease(t).isPresent() || t.state().abstains()) {
                // on the operator's word, not on that of a voter; and above all that it may have forgotten
                t.claimMade(t.nextClaim(t.me.self()), "resumed by " + r.by().user());
            }
            t.skip(r.skip());
            t.carriedOutBy(resumed(t, r.by()));
        }
    }

    /** A volume may have met an offer of which a lost journal knows nothing: nobody serves under that any more. */
    private static void aboveItsVolumes(DecisionContext t, String why) {
        if (met(t) > t.state().claim().generation()) {
            t.claimMade(new Claim(met(t) + 1, t.me.self(), t.freshId()), why);
        }
    }

    private static long met(DecisionContext t) {
        return t.mirrors.stream()
                .mapToLong(state -> state.claim().generation())
                .max()
                .orElse(0);
    }

    // --- after an undo

    /** This appliance serves again, if nobody else claimed meanwhile; only then the operator is answered. */
    static void afterUndo(DecisionContext t, SagaState saga, String why) {
        t.act(new MemberEffect.Warn(saga.handOverWord() + " of " + t.me.group() + " failed: " + why));
        if (!t.named()) {
            t.finish(Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    "the " + saga.handOverWord() + " failed, and " + t.heldBy() + "; for details, run: sfo status "
                            + t.me.group()));
            return;
        }
        if (!saga.isOf(t.me.boot())) {
            return; // whoever booted since serves when that is confirmed, not before
        }
        if (LeaseRenewal.binds(t) || AutoFailoverFlow.delaysResume(t)) {
            // whoever waits for its lease knows of the former claim alone, and may have taken over by now
            t.operation = t.operation.map(o -> o.anew(t.now, new Operation.Stage.Confirming(why)));
            return;
        }
        t.carriedOutBy(resumed(t, new Operator(0, "agent", why)));
    }

    // --- resolve

    static void resolve(DecisionContext t, String wish, OperatorRequest.Resolve r) {
        String why = "resolved by " + r.by().user();
        Optional<String> open = t.state().openOperation();
        if (t.handOver.unknown()) {
            HandOverFlow.over(t, false, why);
            t.reply(
                    wish,
                    Answer.done(t.me.self() + " is resuming group " + t.me.group()
                            + "; to follow progress, run: sfo status"));
        } else if (t.state().conflict().isPresent() && !t.mayServe()) {
            t.reply(wish, MemberRules.onlyVotes(t, "resolve"));
        } else if (t.state().conflict().isPresent()) {
            t.claimMade(t.nextClaim(t.me.self()), why);
            // the other claim's holder may have made another one of the same version
            t.define(t.definition());
            t.reply(wish, Answer.done(t.me.self() + " now holds the claim for group " + t.me.group()));
        } else if (open.isPresent() && t.operation.isEmpty()) {
            t.act(new MemberEffect.AskSaga(wish, r, open.get()));
        } else if (t.state().abstains()) {
            PeerMessageRules.caughtUp(t, why);
            t.reply(wish, Answer.done(t.me.self() + " votes in group " + t.me.group() + " again"));
        } else if (t.state().overridden().isPresent()) {
            t.store(n -> new GroupEvent.OverrideSeen(n, why, t.now.wall()));
            t.reply(wish, Answer.done("the override of group " + t.me.group() + " is acknowledged"));
        } else {
            t.reply(wish, Answer.refused("there is nothing to resolve in group " + t.me.group(), List.of()));
        }
    }

    /** As if its inverses had all been carried out: the operator says so. */
    static void close(DecisionContext t, String wish, OperatorRequest.Resolve r, String saga, SagaState is) {
        // one that is done, and open here again, is about to go back
        boolean stuck =
                is.ended().filter(e -> e.outcome() == Outcome.NEEDS_ATTENTION).isPresent();
        if (is.opened().isPresent() && !stuck) {
            t.reply(wish, Answer.of(ExitCode.BUSY, saga + " is still in progress"));
            return;
        }
        String why = "resolved by " + r.by().user();
        if (t.state().servingSaga().equals(Optional.of(saga))) {
            t.store(n -> new GroupEvent.Released(n, why, t.now.wall()));
        }
        giveClaimBack(t, why);
        t.store(n -> new GroupEvent.OperationEnded(n, saga, why, t.now.wall()));
        t.reply(wish, Answer.done(saga + " is closed; clean up any remaining items manually"));
    }

    /** A failover that comes to nothing names the old holder, so that it may serve when it returns. */
    private static void giveClaimBack(DecisionContext t, String why) {
        t.state().returnsTo().filter(to -> t.named()).ifPresent(to -> {
            t.claimKnown(t.backTo(to, t.state().claim()), why);
            // by whatever way it hears of that, it is bound by then
            LeaseRenewal.bound(t);
        });
    }

    // --- what sagas tell

    static void sagaEnded(DecisionContext t, String id, SagaState saga) {
        Outcome outcome = saga.ended().orElseThrow().outcome();
        if (outcome != Outcome.DONE) {
            t.idleSince = t.now.nanos();
        }
        if (!t.state().openOperation().equals(Optional.of(id))) {
            if (outcome == Outcome.UNDONE && t.state().servingSaga().equals(Optional.of(id))) {
                // a higher claim that was heard while it ended well turned it back
                t.store(n -> new GroupEvent.Released(n, saga.why(), t.now.wall()));
            }
            return;
        }
        SagaEvent.Opened opened = saga.opened().orElseThrow();
        boolean served = t.state().servingSaga().isPresent();
        if (outcome == Outcome.DONE) {
            boolean tookOver = opened.kind() == SagaEvent.Kind.FAILOVER
                    && !t.state().servingSaga().equals(Optional.of(id));
            if (tookOver) {
                // not where it tells that an undo did not come about: the other one is back
                t.act(new MemberEffect.Down(saga.plan().from()));
            }
            // of the boot that it was made in: told again after a reboot, it holds no more
            t.store(n -> new GroupEvent.Serving(n, id, opened.boot(), t.now.wall()));
            if (tookOver) {
                StandbyChange.afterFailover(t);
                AutoFailoverFlow.tookOver(t, opened);
            }
        } else if (outcome == Outcome.UNDONE) {
            undone(t, saga);
        }
        if (outcome != Outcome.NEEDS_ATTENTION) {
            t.store(n -> new GroupEvent.OperationEnded(n, id, outcome.name(), t.now.wall()));
        }
        if (outcome == Outcome.UNDONE && opened.kind() == SagaEvent.Kind.START && !served) {
            // a group that never served is none: nobody is to confirm it
            t.store(n -> new GroupEvent.Destroyed(n, t.now.wall()));
        }
        HandOverFlow.sagaEnded(t, saga, served);
        MemberRules.sagaEnded(t, id, saga);
    }

    private static void undone(DecisionContext t, SagaState saga) {
        if (t.state().servingSaga().isPresent()) {
            t.store(n -> new GroupEvent.Released(n, saga.why(), t.now.wall()));
        }
        if (!saga.lostWhileOpen(t.me.boot())) {
            giveClaimBack(t, "rollback: " + saga.why());
        }
        saga.handOver().ifPresent(over -> {
            Claim offer = saga.permitted().map(SagaEvent.Permitted::claim).orElseGet(() -> t.nextClaim(t.me.self()));
            // another one that claimed meanwhile holds it: what was offered is not taken back from that one
            if (over.opened()) {
                t.givenUntil = t.in(GIVEN);
            }
            boolean superseded = !over.opened() && !t.named();
            String id = saga.opened().orElseThrow().saga();
            Claim claim = over.opened() ? offer : GroupRules.takenBack(t.state(), offer, t.me.self(), id);
            boolean bound = LeaseRenewal.binds(t);
            // Another appliance may have taken over, after the lease expired or while this one was down. A claim that
            // nobody voted for must not outrank it.
            boolean unvoted = (bound || !saga.isOf(t.me.boot()))
                    && !over.opened()
                    && saga.permitted().isEmpty();
            if (!superseded && !unvoted && claim.outranks(t.state().claim())) {
                t.claimMade(claim, over.opened() ? "handed over" : "taken back");
                if (bound && !over.opened()) {
                    LeaseRenewal.bound(t); // whoever waits for its lease knows of the former claim alone
                }
            }
        });
    }

    /** Its agent ended between the two journals: nothing was touched, and the claim goes back. */
    static void neverOpened(DecisionContext t, String saga) {
        if (!t.state().openOperation().equals(Optional.of(saga))) {
            return;
        }
        if (t.me.repaired().isPresent()) {
            t.act(new MemberEffect.Warn("the repaired journal has no record of operation " + saga));
            return;
        }
        giveClaimBack(t, "rollback: the operation never started");
        t.store(n -> new GroupEvent.OperationEnded(n, saga, "never started", t.now.wall()));
        if (t.operation.filter(o -> o.is(saga)).isPresent()) {
            t.finish(Answer.of(ExitCode.ROLLED_BACK, MemberRules.NOT_WRITTEN));
        }
    }
}
