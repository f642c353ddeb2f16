package sfo.agent.rules.member;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.readiness.CheckVerdict;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.readiness.ReadinessRules;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.agent.rules.readiness.SpareRules;
import sfo.agent.rules.readiness.UndoRules;
import sfo.agent.rules.saga.Planner;
import sfo.agent.rules.saga.SagaViews;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.Terms;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Plan;

/** A failover on the surviving appliance: prove the peer down, validate, plan and claim. */
final class FailoverFlow {
    /** The proof's questions are out by then; before, anything else would only delay them. */
    private static final Duration PROOF_ASKS = Duration.ofMillis(100);

    private FailoverFlow() {}

    // --- check, plan

    /** Whom a failover is from: by default the holder. */
    private static String failed(DecisionContext t, Optional<String> from) {
        String holder = t.state().claim().appliance();
        return from.orElse(holder.equals(t.me.self()) ? t.otherMembers().get(0) : holder);
    }

    static void check(DecisionContext t, String wish, OperatorRequest.Check c) {
        String from = failed(t, Optional.empty());
        t.act(new MemberEffect.Assess(
                wish, c, t.definition(), from, t.said(from), death(t, from), given(t, from), false));
    }

    /** A holder says what it can tell of the others, and what would go wrong on itself when it comes back one day. */
    private static Answer checked(DecisionContext t, Assessment a) {
        if (!t.holds()) {
            List<Reason> against = findings(t, a);
            if (FencingFlow.device(t, a.from()).isEmpty()) {
                against.addAll(LeaseRenewal.against(t)); // one that is switched off first needs no lease
            }
            return checked(t, against, a.dossier());
        }
        List<Reason> reasons = new ArrayList<>(UndoRules.holderReadiness(
                t.definition(), t.me.self(), t.mirrors, List.copyOf(t.beats.keySet()), t.broken));
        a.reasons().stream()
                .filter(r -> r.code().equals(ReadinessRules.AT_BOOT))
                .forEach(reasons::add);
        return checked(t, reasons, Optional.empty());
    }

    /** What it serves is what this appliance gave it: nobody could have changed that unheard in so short a time. */
    private static boolean given(DecisionContext t, String to) {
        return !t.isPast(t.givenUntil) && t.state().claim().appliance().equals(to);
    }

    /** Nothing was heard of it since. */
    static Optional<Instant> death(DecisionContext t, String of) {
        return Optional.ofNullable(t.state().deaths().get(of))
                .filter(at -> t.lastSign(of)
                        .map(PeerResponse::at)
                        .filter(at::isBefore)
                        .isEmpty());
    }

    private static Answer checked(DecisionContext t, List<Reason> reasons, Optional<Views.DossierView> dossier) {
        return CheckVerdict.of(t.me.group(), t.me.self(), t.holds(), reasons, dossier);
    }

    static void showPlan(DecisionContext t, String wish, OperatorRequest.ShowPlan p) {
        if (p.undo()) {
            t.state()
                    .servingSaga()
                    .ifPresentOrElse(
                            saga -> t.act(new MemberEffect.AskSaga(wish, p, saga)),
                            () -> t.reply(wish, MemberRules.wrongAppliance(t, "plan --undo")));
        } else if (t.holds()) {
            t.reply(
                    wish,
                    Answer.refused(
                            "cannot plan a failover of " + t.me.group() + " here: " + t.me.self()
                                    + " is the active appliance. Run the command on "
                                    + String.join(" or ", t.otherMembers()) + ".",
                            List.of()));
        } else {
            String from = failed(t, Optional.empty());
            Plan plan = t.plan(t.definition(), from, t.nextClaim(t.me.self()), List.of(), Optional.empty());
            t.reply(wish, planned(plan, FencingFlow.device(t, from)));
        }
    }

    /** @param fence what switches the failed appliance off before */
    static Answer planned(Plan plan, Optional<String> fence) {
        return Answer.done(
                plan.steps().size() + " steps", new Views.PlanView(plan, plan.hash(), SagaViews.estimate(plan), fence));
    }

    // --- prove, validate, plan

    static void begin(DecisionContext t, String wish, OperatorRequest.Failover f) {
        Standing standing = t.standing();
        String from = failed(t, f.request().from());
        Claim held = t.state().claim();
        Optional<Reason> spare = spare(t, t.definition(), from).filter(reason -> reason.weight() == Weight.BLOCKS);
        if (standing == Standing.HOLDS || standing == Standing.SUPERSEDED) {
            t.finish(Answer.refused(
                    "cannot fail over " + t.me.group() + ": " + t.me.self()
                            + " is already the active appliance. No changes were made.",
                    List.of(new Reason(
                            "ALREADY-HOLDS",
                            Weight.BLOCKS,
                            t.me.self() + " holds claim " + held.tag(),
                            "run: sfo status"))));
        } else if (t.named()) {
            // whoever took over from it may be silent now: its own replica is no proof that nobody did
            t.finish(Answer.refused(
                    "cannot fail over " + t.me.group() + ": " + t.me.self()
                            + " already holds the claim but is not serving the group. No changes were made.",
                    List.of(new Reason(
                            "HELD-HERE",
                            Weight.BLOCKS,
                            "the latest claim known to " + t.me.self() + " is its own (" + held.tag()
                                    + "); it resumes serving when another member confirms the claim",
                            "to resume without that confirmation, run: sfo resume " + t.me.group()))));
        } else if (!t.otherMembers().contains(from)) {
            t.finish(Answer.of(
                    ExitCode.USAGE,
                    "\"" + from + "\" is not another member of group " + t.me.group() + ": expected one of "
                            + String.join(", ", t.otherMembers())));
        } else if (isOfAnother(t, from)) {
            t.finish(Answer.refused(
                    "cannot fail over " + t.me.group() + " from " + from
                            + ", which is not the active appliance. No changes were made.",
                    List.of(new Reason(
                            "WRONG-HOLDER",
                            Weight.BLOCKS,
                            "the active appliance is " + held.appliance() + " (claim " + held.tag() + ")",
                            "run: sfo failover " + t.me.group() + " --from " + held.appliance()))));
        } else if (spare.isPresent()) {
            t.finish(Answer.refused(
                    "cannot fail over " + t.me.group() + " to " + t.me.self()
                            + ", which is a spare. No changes were made.",
                    List.of(spare.get())));
        } else if (f.request().fence() && FencingFlow.device(t, from).isEmpty()) {
            t.finish(FencingFlow.none(from));
        } else {
            t.show("prove", "Verify that " + from + " is down and run pre-flight checks", "running", 0, "");
            prove(t, f, from, List.of());
        }
    }

    /** @param evidence on its death that is there already */
    static void prove(DecisionContext t, OperatorRequest.Failover f, String from, List<Views.EvidenceView> evidence) {
        String wish = t.operation.orElseThrow().wish();
        t.act(new MemberEffect.Assess(
                wish, f, t.definition(), from, t.said(from), death(t, from), given(t, from), true, evidence));
        // what is looked at ahead would be old by the end of a fence agent
        if (!f.request().dryRun() && !FencingFlow.isDue(t, from)) {
            Claim next = t.nextClaim(t.me.self());
            t.prepare(
                    t.plan(
                            t.definition(),
                            from,
                            next,
                            List.of(),
                            f.request().mac(),
                            f.request().skip()),
                    next,
                    PROOF_ASKS);
        }
    }

    /** The assessment's findings, with those that depend on the other members' heartbeats. */
    private static List<Reason> findings(DecisionContext t, Assessment a) {
        List<Reason> found = new ArrayList<>(a.reasons());
        boolean missedHeartbeat =
                !t.lastNews(a.from()).equals(t.lastWord(a.from()).map(PeerResponse::nanos));
        if (missedHeartbeat && found.stream().noneMatch(reason -> reason.code().equals("MIRROR-BEHIND"))) {
            ReplicaRules.superseded(a.group(), t.state().claim(), t.mirrors).ifPresent(found::add);
        }
        if (t.replicationEnds.isClockSetBack(t.now)
                && death(t, a.from()).isEmpty()
                && found.stream().noneMatch(reason -> reason.code().equals("MIRROR-BEHIND"))) {
            found.add(ReplicaRules.clockSetBack(a.group().name(), a.from()));
        }
        return new ArrayList<>(SpareRules.with(spare(t, a.group(), a.from()), found));
    }

    private static Optional<Reason> spare(DecisionContext t, GroupDefinition group, String from) {
        return t.named() ? Optional.empty() : SpareRules.against(group, t.me.self(), from, t.mirrors, t.beats);
    }

    /** Whether another appliance than {@code from} is known to hold the group. */
    private static boolean isOfAnother(DecisionContext t, String from) {
        Claim held = t.state().claim();
        return !held.isNone() && !held.appliance().equals(from);
    }

    static void assessed(DecisionContext t, Input.Assessed in) {
        if (in.what() instanceof OperatorRequest.Check) {
            t.reply(
                    in.wish(),
                    in.assessment().map(a -> checked(t, a)).orElseGet(() -> unproved(t, "check", in.error())));
        } else if (in.what() instanceof OperatorRequest.Failover f
                && t.operation.filter(o -> o.wish().equals(in.wish())).isPresent()) {
            in.assessment()
                    .ifPresentOrElse(a -> assessed(t, f, a), () -> t.finish(unproved(t, "failover", in.error())));
        }
    }

    /** A busy host may have been too slow to look: what was not seen proves nothing. */
    private static Answer unproved(DecisionContext t, String verb, String error) {
        return Answer.refused(
                "pre-flight checks could not run. No changes were made on this appliance.",
                List.of(new Reason(
                        "LOOK-FAILED", Weight.BLOCKS, error, "to try again, run: sfo " + verb + " " + t.me.group())));
    }

    private static void assessed(DecisionContext t, OperatorRequest.Failover f, Assessment a) {
        Requests.Failover request = f.request();
        Operation operation = t.operation.orElseThrow();
        long proving = t.millisSince(operation.began());
        // it may be rolled back, and the next one comes too late to prove that the replica is in sync
        a.dossier()
                .ifPresent(d -> PeerMessageRules.lookedAt(
                        t, new Input.LookedAt(a.from(), d.verdict().equals("DEAD"), operation.beganAt())));
        if (isOfAnother(t, a.from())) {
            // nothing was proved of that one
            t.finish(anotherFirst(t));
            return;
        }
        List<Reason> found = findings(t, a);
        if (!FencingFlow.isOff(t)) {
            found.addAll(LeaseRenewal.against(t));
        }
        List<Reason> reasons = FencingFlow.against(t, f, a.from(), found);
        List<Reason> refusing = UndoRules.refusing(reasons, request.override(), request.acceptLoss());
        Claim next = t.nextClaim(t.me.self(), Optional.of(a.group()));
        Claim claim =
                FencingFlow.foundOff(a) || SpareRules.hasSpare(a.group()) ? GroupRules.aboveATakeBack(next) : next;
        Plan plan = t.plan(a.group(), a.from(), claim, List.of(), request.mac(), request.skip());
        if (!refusing.isEmpty()) {
            t.show(
                    "prove",
                    "Run pre-flight checks",
                    "failed",
                    proving,
                    refusing.get(0).code());
            Views.CheckView view = new Views.CheckView(t.me.group(), false, reasons.isEmpty(), reasons, a.dossier());
            t.finish(new Answer(ExitCode.REFUSED, refusal(a, summary(a, refusing)), refusing, Optional.of(view)));
            return;
        }
        if (request.plan().isPresent() && !request.plan().get().equals(plan.hash())) {
            t.finish(Answer.refused(
                    refusal(
                                    a,
                                    "the plan has changed (its hash is " + plan.hash() + ", not "
                                            + request.plan().get() + ")")
                            + " To review the plan, run: sfo plan " + t.me.group(),
                    List.of()));
            return;
        }
        if (AutoFailoverFlow.isCalledOff(t, a)) {
            t.finish(Answer.refused(refusal(a, "maintenance began or automatic failover was turned off"), List.of()));
            return;
        }
        boolean fences = FencingFlow.isDue(t, a.from());
        String proved = (fences ? "Backup" : a.from() + " is down; backup") + " and replicas are valid";
        String aside = reasons.stream()
                .filter(r -> r.weight() != Weight.WARNS)
                .map(Reason::code)
                .distinct()
                .collect(Collectors.joining(", "));
        t.show("prove", aside.isEmpty() ? proved : "Overridden by the operator: " + aside, "done", proving, "");
        if (request.dryRun()) {
            t.finish(planned(plan, FencingFlow.device(t, a.from())));
        } else if (fences) {
            FencingFlow.begin(t, f, a);
        } else {
            outwaiting(t, f, new Operation.Stage.Outwaiting(a, plan, claim));
        }
    }

    // --- lease

    static void outwaiting(DecisionContext t, OperatorRequest.Failover f, Operation.Stage.Outwaiting s) {
        if (isOfAnother(t, s.assessment().from())) {
            // whose lease does not run out
            t.finish(anotherFirst(t));
            return;
        }
        Duration left = FencingFlow.isOff(t) ? Duration.ZERO : LeaseRenewal.left(t);
        if (f.request().override().isEmpty() && !left.isZero()) {
            t.stage(s);
            if (heardSince(t, s.assessment().from())) {
                t.finish(justHeard(s.assessment()));
                return;
            }
            t.show("lease", "Wait for the lease to expire", "running", 0, (left.toSeconds() + 1) + " s left");
            return;
        }
        Assessment a = s.assessment();
        Plan plan = s.plan();
        Claim claim = s.claim();
        if (GroupRules.suffice(a.group(), Set.of(t.me.self()))
                || f.request().override().isPresent()) {
            claimed(t, f, a, plan, claim);
        } else {
            takeOver(t, a.group());
            t.stage(new Operation.Stage.Voting(a, plan, claim, Map.of()));
            t.others(a.group()).forEach(voter -> propose(t, voter, a.group(), claim));
        }
    }

    /** The failed one's backup may hold a newer definition than it had told anybody. */
    private static void takeOver(DecisionContext t, GroupDefinition group) {
        if (group.version() > t.state().version()) {
            t.store(n -> new GroupEvent.Defined(n, group, t.now.wall()));
        }
    }

    static void propose(DecisionContext t, String to, GroupDefinition group, Claim claim) {
        String heard = Optional.ofNullable(t.beats.get(to))
                .map(GroupMessage.Beat::mark)
                .orElse("");
        t.send(to, new GroupMessage.Propose(t.me.self(), t.me.group(), claim, group.version(), heard));
    }

    // --- claim

    /**
     * An appliance that serves, or is about to, acknowledges no other claim: it lives. Nor does one that hears the holder,
     * which the claimant may only be cut off from. Of two that ask for votes at once
     * the lower yields; the higher acknowledges nothing but its own. Nobody votes by another definition than his own: who
     * votes, and how long they wait, may differ. A proposal that waited for a frozen appliance to go on finds no vote: its
     * operator was told by then that nothing came of it.
     */
    static void proposed(DecisionContext t, GroupMessage.Propose m) {
        if (t.state().abstains()) {
            t.send(m.from(), new GroupMessage.Acknowledge(t.me.self(), t.me.group(), m.claim(), Claim.NONE));
            return;
        }
        long version = m.definitionVersion();
        if (version > t.state().version()) {
            t.send(m.from(), new GroupMessage.AskDefinition(t.me.self(), t.me.group()));
        } else if (version != 0 && version < t.state().version()) {
            DefinitionChange.tell(t, m.from());
        }
        // an older agent names no version, and knows of no terms
        boolean alike = version == 0
                ? t.definition()
                        .equals(t.definition()
                                .on(new Terms(List.of(), t.definition().lease())))
                : version == t.state().version() && PeerMessageRules.isFresh(t, Optional.of(m.heard()));
        Optional<Claim> mine = voting(t).map(Operation.Stage.Voting::claim);
        boolean yields = mine.map(c -> c.compareTo(m.claim()) < 0).orElse(true)
                && (t.me.self().equals(t.state().claim().appliance()) || LeaseRenewal.mayVote(t, m.from()));
        boolean votes = t.standsBy() && alike && yields;
        if (votes) {
            mine.ifPresent(lower -> t.finish(anotherFirst(t, m.claim())));
            if (m.claim().outranks(t.state().claim())) {
                t.claimKnown(m.claim(), "proposed by " + m.from());
            }
        }
        // heard from one who voted already, it is known here, and yet no vote: the lease confirmed here may still run
        boolean heardOnly = !votes && t.state().claim().equals(m.claim());
        Claim known = heardOnly ? Claim.NONE : t.state().claim();
        t.send(m.from(), new GroupMessage.Acknowledge(t.me.self(), t.me.group(), m.claim(), known));
    }

    private static Optional<Operation.Stage.Voting> voting(DecisionContext t) {
        return t.operation
                .map(Operation::stage)
                .filter(Operation.Stage.Voting.class::isInstance)
                .map(Operation.Stage.Voting.class::cast);
    }

    /** Whether it waits for votes for that claim. */
    static boolean asksFor(DecisionContext t, Claim claim) {
        return voting(t).filter(s -> s.claim().equals(claim)).isPresent();
    }

    private static Answer anotherFirst(DecisionContext t) {
        return anotherFirst(t, t.state().claim());
    }

    private static Answer anotherFirst(DecisionContext t, Claim other) {
        boolean given = other.appliance().equals(t.me.self());
        return Answer.of(
                ExitCode.BUSY,
                "cannot fail over " + t.me.group() + ": "
                        + (given
                                ? "the group was returned to this appliance in the meantime: "
                                : "another claim came first: ")
                        + other.tag() + "; for details, run: sfo status " + t.me.group());
    }

    static void acknowledged(DecisionContext t, GroupMessage.Acknowledge m) {
        voting(t).ifPresent(s -> {
            Map<String, Claim> all = new HashMap<>(s.acknowledged());
            all.put(m.from(), m.highest());
            Operation.Stage.Voting now =
                    new Operation.Stage.Voting(s.assessment(), s.plan(), s.claim(), Map.copyOf(all));
            t.stage(now);
            voting(t, now);
        });
    }

    /** One that waits for a lease, or has to learn first what the group is, does not acknowledge before. */
    static void proposeAgain(DecisionContext t) {
        voting(t)
                .ifPresent(s -> t.others(s.assessment().group()).stream()
                        .filter(voter -> !s.claim().equals(s.acknowledged().get(voter)))
                        .forEach(voter -> propose(t, voter, s.assessment().group(), s.claim())));
    }

    private static boolean heardSince(DecisionContext t, String from) {
        return t.lastSign(from)
                .filter(sign -> sign.isAfter(t.operation.orElseThrow().asks()))
                .isPresent();
    }

    private static Answer justHeard(Assessment a) {
        return Answer.refused(refusal(a, "appliance " + a.from() + " is still responding"), List.of());
    }

    static void voting(DecisionContext t, Operation.Stage.Voting s) {
        GroupDefinition group = s.assessment().group();
        Set<String> yes = new HashSet<>(t.state().abstains() ? Set.of() : Set.of(t.me.self()));
        s.acknowledged().forEach((voter, highest) -> {
            if (highest.equals(s.claim())) {
                yes.add(voter);
            }
        });
        Optional<Claim> higher = s.acknowledged().values().stream()
                .filter(c -> c.compareTo(s.claim()) > 0)
                .findFirst();
        if (GroupRules.suffice(group, yes)) {
            claimed(
                    t,
                    (OperatorRequest.Failover) t.operation.orElseThrow().what(),
                    s.assessment(),
                    s.plan(),
                    s.claim());
        } else if (higher.isPresent()) {
            t.finish(anotherFirst(t, higher.get()));
        } else if (heardSince(t, s.assessment().from())) {
            t.finish(justHeard(s.assessment()));
        } else if (t.isPast(t.operation.orElseThrow().asks()
                + MemberRules.MEMBERS_ANSWER.plus(LeaseRenewal.votersWait(t)).toNanos())) {
            t.finish(noMajority(
                    t, s.assessment(), yes.size() + " of " + group.voters().size() + " voters acknowledged the claim"));
        }
    }

    static Answer noMajority(DecisionContext t, Assessment a, String votes) {
        return Answer.refused(
                refusal(a, "no majority of voters"),
                List.of(new Reason(
                        "NO-MAJORITY",
                        Weight.BLOCKS,
                        votes + "; " + GroupRules.needed(a.group().voters().size()) + " are required",
                        "start the agents on the other voters; or, if you have verified that no other appliance is serving the group, run: sfo failover "
                                + t.me.group() + " --override \"REASON\"")));
    }

    private static String refusal(Assessment a, String why) {
        return "cannot fail over " + a.group().name() + ": " + why + ". " + FencingFlow.untouched(a);
    }

    private static Answer changedMeanwhile(DecisionContext t, Assessment a) {
        return Answer.refused(
                refusal(a, "the group's definition changed during the checks") + " To review it, run: sfo group show "
                        + t.me.group(),
                List.of());
    }

    /** Else those who voted confirm it to this appliance, which serves by that, beside one that may live. */
    private static void giveBack(DecisionContext t, Operation.Stage.Voting s, String why) {
        t.claimKnown(t.backTo(s.assessment().from(), s.claim()), "rollback: " + why);
        LeaseRenewal.bound(t);
    }

    private static void claimed(DecisionContext t, OperatorRequest.Failover f, Assessment a, Plan plan, Claim claim) {
        boolean sign = f.request().override().isEmpty() && heardSince(t, a.from());
        boolean free = claim.outranks(t.state().claim()) && !isOfAnother(t, a.from());
        if (t.state().openOperation().isPresent() || !free) {
            Optional<Answer> busy = t.state().openOperation().map(open -> MemberRules.busy(t.me.group(), open));
            t.finish(sign ? justHeard(a) : busy.orElseGet(() -> anotherFirst(t)));
            return;
        }
        // the plan, who votes and the lease are those of the definition that was assessed
        boolean changed = t.state().version() > a.group().version();
        if (sign || changed) {
            String why = sign ? a.from() + " responded" : "the group's definition changed";
            voting(t).ifPresent(s -> giveBack(t, s, why));
            t.finish(sign ? justHeard(a) : changedMeanwhile(t, a));
            return;
        }
        Optional<Reason> late = AutoFailoverFlow.tooLate(t, a);
        if (late.isPresent()) {
            voting(t).ifPresent(s -> giveBack(t, s, "the automatic failover came too late"));
            t.finish(Answer.refused(refusal(a, "writes may be missing"), List.of(late.get())));
            return;
        }
        takeOver(t, a.group());
        AutoFailoverFlow.claiming(t);
        // what it said last is what it said when it was alive
        t.beats.remove(a.from());
        Optional<String> override = f.request().override();
        t.claimMade(
                claim,
                "failover from " + a.from()
                        + override.map(o -> ", override: " + o).orElse(""));
        override.ifPresent(o -> t.store(n -> new GroupEvent.Overridden(n, o, t.now.wall())));
        t.skip(f.request().skip());
        Requests.Operator by = override.map(
                        o -> new Requests.Operator(f.by().uid(), f.by().user(), f.by().reason() + " override: " + o))
                .orElse(f.by());
        t.stage(new Operation.Stage.Begun());
        Plan carriedOut = override.isPresent() || FencingFlow.foundOff(a) ? plan : Planner.guarded(plan);
        t.carriedOutBy(t.open(SagaEvent.Kind.FAILOVER, carriedOut, claim, by, a.dossier(), OptionalLong.empty()));
    }

    private static String summary(Assessment a, List<Reason> refusing) {
        return refusing.stream().anyMatch(reason -> reason.code().equals("PEER-ALIVE"))
                ? "appliance " + a.from() + " is still responding"
                : "pre-flight checks failed";
    }
}
