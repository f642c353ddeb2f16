package sfo.agent.rules.member;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.Operation.Stage;
import sfo.agent.rules.readiness.MoveRules;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.readiness.UndoRules;
import sfo.agent.rules.saga.Planner;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;
import sfo.agent.rules.saga.SagaViews;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.peer.GroupMessage;

/** Decides how a group member responds to each input. */
public final class MemberRules {
    /** Without a heartbeat for this long a member counts as silent. */
    public static final Duration SILENT = Duration.ofSeconds(3);

    static final Duration MEMBERS_ANSWER = Duration.ofSeconds(5);
    static final String NOT_WRITTEN = "the journal could not be written. No changes were made. See the agent's log.";

    private MemberRules() {}

    /**
     * Decides.
     *
     * @param state what the journal holds
     * @param memory of the decision before, or {@link Memory#fresh}
     */
    public static Decision on(Member me, GroupState state, Memory memory, Moment now, Input input) {
        DecisionContext t = new DecisionContext(me, state, memory, now);
        if (input instanceof Input.Heard in) {
            PeerMessageRules.heard(t, in.message());
        } else if (input instanceof Input.Tick) {
            tick(t);
        } else if (input instanceof Input.Wake) {
            FailoverFlow.proposeAgain(t);
            waiting(t);
            AutoFailoverFlow.wakeSoon(t);
        } else if (input instanceof Input.Wanted in) {
            wanted(t, in.wish(), in.what());
        } else if (input instanceof Input.MirrorWanted in) {
            MirrorSwitch.wanted(t, in);
        } else if (input instanceof Input.Assessed in) {
            FailoverFlow.assessed(t, in);
        } else if (input instanceof Input.Fenced in) {
            FencingFlow.fenced(t, in);
        } else if (input instanceof Input.Claims in) {
            ResumeFlow.claims(t, in.wish(), in.said());
        } else if (input instanceof Input.SagaIs in) {
            sagaIs(t, in);
        } else if (input instanceof Input.TargetsOpened in) {
            HandOverFlow.targetsOpened(t, in);
        } else if (input instanceof Input.MountsInspected in) {
            MoveFlow.inspected(t, in);
        } else if (input instanceof Input.Proved in) {
            HandOverFlow.proved(t, in);
        } else if (input instanceof Input.Mirrors in) {
            PeerMessageRules.mirrors(t, in.states());
            waiting(t);
        } else if (input instanceof Input.Hello in) {
            PeerMessageRules.hello(t, in.from(), in.claim());
        } else if (input instanceof Input.NoWord in) {
            PeerMessageRules.lookAt(t, in.appliance());
        } else if (input instanceof Input.LookedAt in) {
            PeerMessageRules.lookedAt(t, in);
        } else if (input instanceof Input.Connected in) {
            // the last look before it goes is told even then
            if (t.state().openOperation().isEmpty()) {
                t.clients.put(me.self(), in.connections());
            }
        } else if (input instanceof Input.SagaWantsHandOver in) {
            HandOverFlow.begin(t, in);
        } else if (input instanceof Input.PermitStored in) {
            HandOverFlow.permitStored(t, in.permit());
        } else if (input instanceof Input.SagaAdjusted in) {
            DefinitionChange.adjusted(t, in);
        } else if (input instanceof Input.ServerEnded) {
            ServiceMonitor.serverEnded(t);
        } else if (input instanceof Input.SagaLooked in) {
            ServiceMonitor.looked(t, in);
        } else if (input instanceof Input.SagaServes in) {
            InterruptedChange.reconcile(t, in.saga(), in.state());
        } else if (input instanceof Input.SagaEnded in) {
            ResumeFlow.sagaEnded(t, in.saga(), in.state());
        } else if (input instanceof Input.SagaNeverOpened in) {
            ResumeFlow.neverOpened(t, in.saga());
        } else if (input instanceof Input.JournalRead) {
            journalRead(t);
        } else if (input instanceof Input.Stopped) {
            // what is stored goes on with the next actor system, but nobody answers for it there
            t.finish(Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    "the agent restarted internally during the operation; to check the result, run: sfo status "
                            + me.group()));
        } else if (input instanceof Input.Broke in) {
            if (t.operation.filter(o -> o.saga().isEmpty()).isPresent()) {
                t.finish(Answer.of(
                        ExitCode.ROLLED_BACK, "the operation failed and no changes were made: " + in.error()));
            }
        }
        return t.end();
    }

    /**
     * For whoever would have been answered by a decision that could not be stored, or by whom that would have told, once the
     * journal is read again.
     */
    public static List<MemberEffect> unsaid(Member me, Decision lost) {
        Answer unknown = Answer.of(
                ExitCode.NEEDS_ATTENTION,
                "the journal could not be written; to check the result of the operation, run: sfo status "
                        + me.group());
        return lost.acts().stream()
                .flatMap(act -> act instanceof MemberEffect.Reply a
                        ? Stream.of(a.wish())
                        : act instanceof MemberEffect.KeepMirror a ? Stream.of(a.wish()) : Stream.empty())
                .<MemberEffect>map(wish -> new MemberEffect.Reply(wish, unknown))
                .toList();
    }

    /** What a member waits for, for people; empty if for nothing. */
    public static String waitsFor(Member me, GroupState state, Memory memory, long nanos) {
        if (state.conflict().isPresent()) {
            return "for an operator: there are two conflicting claims of generation "
                    + state.claim().generation() + " ("
                    + state.claim().tag() + " and " + state.conflict().get().tag()
                    + "); on the appliance that should be active, run: sfo resolve "
                    + me.group();
        }
        if (state.abstains()) {
            return "to hear from all other members: " + me.self()
                    + " may have lost claim records and does not vote until then; if a member is permanently lost, run: sfo resolve "
                    + me.group();
        }
        boolean unconfirmed = GroupRules.standing(state, me.self(), me.boot()) == Standing.UNCONFIRMED;
        Optional<String> alone = memory.beats().values().stream()
                .filter(beat -> unconfirmed && !GroupRules.hasNothingAlone(beat))
                .map(GroupMessage.Beat::from)
                .findFirst();
        if (alone.isPresent()) {
            return "for an operator: split brain, " + alone.get() + " has writes that " + me.self()
                    + " never received; to serve without those writes (they are saved as a split-brain copy), run: sfo resume "
                    + me.group();
        }
        if (unconfirmed && !memory.resumeFailure().isEmpty()) {
            return "to retry a failed resume: " + memory.resumeFailure()
                    + "; the agent retries at increasing intervals; to retry now, run: sfo resume " + me.group();
        }
        boolean holds = GroupRules.standing(state, me.self(), me.boot()) == Standing.HOLDS;
        if (LeaseRenewal.isPaused(holds, memory, state.definition(), nanos)) {
            return "paused: the lease has expired, and the failover interfaces pass no traffic until a majority of voters renews it; to check the voters, run: sfo members";
        }
        return unconfirmed
                ? "for another member to confirm that " + me.self()
                        + " is still the active appliance; if all other members are down, run: sfo resume " + me.group()
                : HandOverFlow.waiting(memory.handOver(), me.group());
    }

    static void wanted(DecisionContext t, String wish, OperatorRequest what) {
        if (!t.exists() && !(what instanceof OperatorRequest.Create) && !(what instanceof OperatorRequest.Restore)) {
            t.reply(wish, Answer.of(ExitCode.USAGE, "group \"" + t.me.group() + "\" does not exist on " + t.me.self()));
        } else if (t.exists() && !t.mayServe() && !(what instanceof OperatorRequest.Resolve)) {
            t.reply(wish, onlyVotes(t, what.word()));
        } else if (what instanceof OperatorRequest.Check c) {
            FailoverFlow.check(t, wish, c);
        } else if (what instanceof OperatorRequest.ShowPlan p) {
            FailoverFlow.showPlan(t, wish, p);
        } else if (what instanceof OperatorRequest.Resolve r) {
            ResumeFlow.resolve(t, wish, r);
        } else if (t.operation.isPresent() || t.state().openOperation().isPresent()) {
            String under = t.operation
                    .map(o -> o.what().word())
                    .orElse(t.state().openOperation().orElse(""));
            t.reply(wish, busy(t.me.group(), under));
        } else {
            t.operation = Optional.of(
                    new Operation(wish, what, t.now.nanos(), t.now.wall(), Optional.empty(), new Stage.Begun()));
            begin(t, wish, what);
        }
    }

    /** @param under what is under way, as its operator typed it */
    public static Answer busy(String group, String under) {
        return Answer.of(
                ExitCode.BUSY,
                "another operation is in progress for group " + group + ": " + under + "; for details, run: sfo status "
                        + group);
    }

    private static void begin(DecisionContext t, String wish, OperatorRequest what) {
        if (what instanceof OperatorRequest.Create c) {
            DefinitionChange.create(t, c);
        } else if (what instanceof OperatorRequest.Destroy d) {
            DefinitionChange.destroy(t, d);
        } else if (what instanceof OperatorRequest.Change c) {
            DefinitionChange.change(t, c);
        } else if (what instanceof OperatorRequest.Failover f) {
            FailoverFlow.begin(t, wish, f);
        } else if (what instanceof OperatorRequest.Undo u) {
            UndoFlow.begin(t, wish, u);
        } else if (what instanceof OperatorRequest.Planned p) {
            planned(t, wish, p);
        } else if (what instanceof OperatorRequest.Resume r) {
            ResumeFlow.begin(t, wish, r);
        } else if (what instanceof OperatorRequest.Restore r) {
            ResumeFlow.restore(t, r);
        }
    }

    private static void planned(DecisionContext t, String wish, OperatorRequest.Planned p) {
        if (!t.definition().members().contains(p.request().appliance())) {
            t.finish(MoveRules.notAMember(t.definition(), p.request().appliance()));
        } else if (!t.holds()) {
            Forwarding.begin(t, wish, p);
        } else if (p.isMove()) {
            MoveFlow.begin(t, wish, p);
        } else if (p.movesReplicas()) {
            StandbyChange.requested(t, p.request().appliance());
        } else {
            PlacementChange.make(t, p);
        }
    }

    private static void sagaIs(DecisionContext t, Input.SagaIs in) {
        if (in.what() instanceof OperatorRequest.Resolve r) {
            ResumeFlow.close(t, in.wish(), r, in.saga(), in.state());
        } else {
            t.reply(
                    in.wish(),
                    FailoverFlow.planned(
                            UndoRules.reversed(
                                    Planner.withoutMirrorSteps(in.state().plan())),
                            Optional.empty()));
        }
    }

    private static void tick(DecisionContext t) {
        PeerMessageRules.tick(t);
        HandOverFlow.tick(t);
        FailoverFlow.proposeAgain(t);
        ServiceMonitor.tick(t);
        MirrorSwitch.end(t);
        Forwarding.tick(t);
        StandbyChange.tick(t);
        AutoFailoverFlow.consider(t);
        waiting(t);
    }

    /** Whatever the operation under way waits for may have come, or be late. */
    private static void waiting(DecisionContext t) {
        StandbyChange.proceed(t);
        t.operation.ifPresent(o -> {
            if (o.stage() instanceof Stage.Collecting s) {
                DefinitionChange.collecting(t, s);
            } else if (o.stage() instanceof Stage.Confirming s) {
                ResumeFlow.confirming(t, s);
            } else if (o.stage() instanceof Stage.Delayed && !AutoFailoverFlow.delaysResume(t)) {
                t.stage(new Stage.Begun());
                t.act(new MemberEffect.AskClaims(o.wish(), t.others()));
            } else if (o.stage() instanceof Stage.Outwaiting s && o.what() instanceof OperatorRequest.Failover f) {
                FailoverFlow.outwaiting(t, f, s);
            } else if (o.stage() instanceof Stage.Voting s) {
                FailoverFlow.voting(t, s);
            } else if (o.stage() instanceof Stage.Settling) {
                QuorumChange.settling(t);
            } else if (o.stage() instanceof Stage.Mirroring s) {
                UndoFlow.mirroring(t, s);
            }
        });
    }

    static boolean isLate(DecisionContext t) {
        return t.isPast(t.operation.orElseThrow().began() + MEMBERS_ANSWER.toNanos());
    }

    static Answer wrongAppliance(DecisionContext t, String what) {
        String holder = t.state().claim().appliance();
        String where = holder.isEmpty() ? "the active appliance" : holder;
        return Answer.refused(
                what + " refused: " + t.me.self() + " is not serving group " + t.me.group()
                        + ". No changes were made. Run the command on " + where + ".",
                List.of(new Reason(
                        "WRONG-APPLIANCE",
                        Weight.BLOCKS,
                        holder.isEmpty()
                                ? "no appliance is known to hold the group's claim"
                                : "appliance " + holder + " holds the group's claim",
                        "run the command on " + where)));
    }

    static Answer onlyVotes(DecisionContext t, String what) {
        String where = String.join(" or ", t.definition().members());
        return Answer.refused(
                what + " refused: " + t.me.self() + " is a witness of group " + t.me.group()
                        + ". No changes were made. Run the command on " + where + ".",
                List.of(new Reason(
                        "WITNESS",
                        Weight.BLOCKS,
                        "a witness only votes and never serves the group",
                        "run the command on " + where)));
    }

    private static void journalRead(DecisionContext t) {
        t.operation
                .filter(o -> !(o.stage() instanceof Stage.Forwarded))
                .filter(o -> o.saga().isEmpty() || !o.saga().equals(t.state().openOperation()))
                .ifPresent(o -> t.finish(
                        o.stage() instanceof Stage.Adjusting || o.stage() instanceof Stage.Settling
                                ? Answer.of(
                                        ExitCode.NEEDS_ATTENTION,
                                        "the journal could not be written, and the change may already be partly in effect; run the command again")
                                : Answer.of(ExitCode.ROLLED_BACK, NOT_WRITTEN)));
        if (!t.exists()) {
            return;
        }
        // before this agent, whatever the clock says now
        t.state()
                .lastSigns()
                .forEach((from, at) -> t.lastSigns.put(from, new PeerResponse(at, t.now.nanos() - SILENT.toNanos())));
        t.act(new MemberEffect.TellStanding());
        t.state().servingSaga().ifPresent(saga -> t.saga(saga, new SagaRequest.Wake()));
        t.state().openOperation().ifPresent(saga -> t.saga(saga, new SagaInput.Report()));
        t.me.repaired()
                .filter(at -> !t.state().abstained().equals(Optional.of(at)))
                .ifPresent(at -> t.abstain("this appliance's journal was repaired", at));
        PeerMessageRules.beats(t).forEach(t::act);
        if (!t.named() && !t.state().claim().isNone()) {
            // it was confirmed from here a moment ago, as far as anybody knows
            t.holdersHeard.put(t.state().claim().appliance(), t.now.nanos());
        }
        // one that dies before its first heartbeat comes would be looked at too late
        PeerMessageRules.expectWord(t, t.state().claim().appliance());
    }

    /** The operator is answered, and what comes next is begun. */
    static void sagaEnded(DecisionContext t, String id, SagaState saga) {
        Optional<SagaEvent.HandOverEnded> notHandedOver = saga.handOver().filter(h -> !h.opened());
        if (notHandedOver.isPresent()) {
            ResumeFlow.afterUndo(t, saga, notHandedOver.get().why());
            return;
        }
        if (ServiceMonitor.takenDown(t, id)) {
            return;
        }
        boolean done = saga.ended().orElseThrow().outcome() == Outcome.DONE;
        SagaEvent.Kind kind = saga.opened().orElseThrow().kind();
        if (kind == SagaEvent.Kind.RESUME && saga.undo().isEmpty()) {
            ResumeFlow.ended(t, done, saga.why());
        }
        // The active appliance answers a forwarded move, once it knows the outcome too. It cannot know that of a stuck
        // saga.
        boolean stuck = saga.ended().orElseThrow().outcome() == Outcome.NEEDS_ATTENTION;
        t.operation
                .filter(o -> o.is(id) && (stuck || !(o.stage() instanceof Stage.Forwarded)))
                .ifPresent(o -> {
                    if (o.what() instanceof OperatorRequest.Destroy) {
                        t.store(n -> new GroupEvent.Destroyed(n, t.now.wall()));
                        t.finish(DefinitionChange.destroyed(t));
                        return;
                    }
                    boolean handsOver =
                            o.what() instanceof OperatorRequest.Undo || o.what() instanceof OperatorRequest.Planned;
                    t.finish(SagaViews.answer(
                            saga,
                            handsOver && saga.undo().isEmpty(),
                            t.millisSince(o.began()),
                            o.what().word()));
                });
    }
}
