package sfo.agent.rules.member;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import sfo.agent.rules.definition.InterfaceRules;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.saga.InterfaceRestart;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Plan;

/** Creates, changes and destroys a group's definition, and distributes it to the members. */
final class DefinitionChange {
    private DefinitionChange() {}

    // --- what peers say

    /** Not of one that is yet to be made: that is for its home to offer. */
    static void tell(DecisionContext t, String to) {
        t.state()
                .definition()
                .filter(d -> isHeld(t))
                .ifPresent(d -> t.send(
                        to,
                        new GroupMessage.Definition(
                                t.me.self(), t.me.group(), d, t.state().claim())));
    }

    static void told(DecisionContext t, GroupMessage.Definition m) {
        if (m.claim().isNone()) {
            offered(t, m);
            return;
        }
        GroupDefinition definition = m.definition();
        boolean votes = definition.hasVoter(t.me.self());
        boolean newer = definition.version() > t.state().version();
        // a group is told to those who vote before anyone holds it; and one that is only to vote has not voted yet
        boolean forgotten = t.state().definition().isEmpty()
                && definition.electorates().get(0).contains(t.me.self());
        boolean serves =
                t.named() && !t.standsBy() && !m.claim().outranks(t.state().claim());
        if (newer && serves) {
            keepOwn(t, m);
        } else if (newer && (votes || t.state().definition().isPresent())) {
            keep(t, definition); // one that votes no more is told so, too
        }
        if (forgotten) {
            t.abstain(
                    "this appliance had no record of the group, which is active on "
                            + m.claim().appliance(),
                    t.now.wall());
        }
        if ((votes || t.exists())
                && m.claim().outranks(t.state().claim())
                && !GroupRules.isOwnOffer(t.state(), m.claim())) {
            t.claimKnown(m.claim(), "received with the group definition");
        }
        if (!votes && !t.named() && t.state().servingSaga().isPresent()) {
            PeerMessageRules.release(t); // nobody sends it heartbeats any more
        }
        answer(
                t,
                m,
                t.state().version(),
                votes ? Optional.empty() : Optional.of(t.me.self() + " is not a member of the group"));
    }

    private static void keep(DecisionContext t, GroupDefinition definition) {
        boolean voted = t.exists();
        t.store(n -> new GroupEvent.Defined(n, definition, t.now.wall()));
        if (!voted) {
            t.holdersHeard.put("", t.now.nanos()); // what its heartbeats confirm from now on is to be waited for
        }
    }

    private static void answer(DecisionContext t, GroupMessage.Definition m, long version, Optional<String> refused) {
        t.send(m.from(), new GroupMessage.DefinitionKept(t.me.self(), t.me.group(), version, refused));
    }

    /**
     * The group is to be made; nobody holds it yet. Above what is remembered of one of that name, and of its claims, lest
     * those hold the new one.
     */
    private static void offered(DecisionContext t, GroupMessage.Definition m) {
        GroupDefinition offer = m.definition();
        boolean kept = t.exists() && offer.equals(t.definition());
        Optional<String> refused = Optional.empty();
        if (!offer.hasVoter(t.me.self())) {
            refused = Optional.of(t.me.self() + " is not a member of the group");
        } else if (t.exists() && isHeld(t) && !kept) {
            refused = Optional.of("a group with that name already exists; on " + t.me.self() + ", run: sfo group show "
                    + t.me.group());
        } else if (t.operation
                .filter(o -> o.what() instanceof OperatorRequest.Create)
                .isPresent()) {
            refused = Optional.of("a group with that name is also being created on " + t.me.self());
        }
        long generation = t.state().claim().generation();
        boolean above = offer.version() > t.state().version() && offer.generation() > generation;
        if (refused.isEmpty() && above && !kept) {
            keep(t, offer);
        }
        boolean fits = kept || above;
        GroupDefinition least = fits ? offer : offer.above(t.state().version()).under(generation + 1);
        answer(t, m, least.version(), refused);
    }

    /** Whether the claim that is known is of this group, and not of one of the same name that was destroyed. */
    private static boolean isHeld(DecisionContext t) {
        Claim claim = t.state().claim();
        return !claim.isNone() && claim.generation() >= t.definition().generation();
    }

    /**
     * What is served here was made by this appliance's own definition, its gate too; the other one was changed by one that
     * held the group before, and was cut off.
     */
    private static void keepOwn(DecisionContext t, GroupMessage.Definition other) {
        boolean older = other.definition().generation() <= t.state().claim().generation();
        if (t.operation.isEmpty() && older && !t.state().abstains()) {
            t.define(t.definition().above(other.definition().version()));
            tell(t, other.from());
        }
    }

    static void destroyed(DecisionContext t, GroupMessage.Destroyed m) {
        if (!t.exists() || t.state().servingSaga().isPresent()) {
            return;
        }
        String holder =
                isHeld(t) ? t.state().claim().appliance() : t.definition().home();
        boolean may = m.offer() == 0 || (!isHeld(t) && m.offer() == t.state().version());
        if (may && m.from().equals(holder)) {
            t.store(n -> new GroupEvent.Destroyed(n, t.now.wall()));
        }
    }

    // --- create

    static void create(DecisionContext t, OperatorRequest.Create c) {
        GroupDefinition definition = c.definition();
        if (t.exists()) {
            t.finish(Answer.refused(
                    "group \"" + t.me.group()
                            + "\" already exists. No changes were made. To see it, run: sfo group show " + t.me.group(),
                    List.of()));
        } else if (!definition.home().equals(t.me.self())) {
            t.finish(Answer.refused(
                    "cannot create group " + t.me.group()
                            + ": a group must be created on its home appliance. No changes were made. Run the command on "
                            + definition.home() + ", or specify " + t.me.self() + " as the home.",
                    List.of()));
        } else {
            t.show("members", "Store the definition on every member", "running", 0, "");
            offer(t, definition.under(t.nextClaim(t.me.self()).generation()));
        }
    }

    private static void offer(DecisionContext t, GroupDefinition definition) {
        t.stage(new Operation.Stage.Collecting(definition, Set.of()));
        t.others(definition).forEach(m -> offer(t, m, definition));
    }

    private static void offer(DecisionContext t, String to, GroupDefinition definition) {
        t.send(to, new GroupMessage.Definition(t.me.self(), t.me.group(), definition, Claim.NONE));
    }

    static void kept(DecisionContext t, GroupMessage.DefinitionKept m) {
        if (InterfaceChange.isRunning(t)) {
            InterfaceChange.kept(t, m);
            return;
        }
        if (t.operation.isEmpty()
                || !(t.operation.get().stage() instanceof Operation.Stage.Collecting s)
                || !(t.operation.get().what() instanceof OperatorRequest.Create c)) {
            return;
        }
        if (m.refused().isPresent()) {
            abandon(t, s.offered(), m.from() + " rejected it: " + m.refused().get());
            return;
        }
        if (t.exists()) {
            t.finish(Answer.refused("group " + t.me.group() + " was not created: " + t.heldBy(), List.of()));
        } else if (m.version() > s.offered().version()) {
            offer(t, s.offered().above(m.version() - 1)); // there they remember one that was destroyed
        } else if (m.version() == s.offered().version()) {
            Set<String> kept = new HashSet<>(s.kept());
            kept.add(m.from());
            t.stage(new Operation.Stage.Collecting(s.offered(), Set.copyOf(kept)));
            if (kept.containsAll(t.others(s.offered()))) {
                start(t, s.offered(), c);
            }
        }
    }

    static void collecting(DecisionContext t, Operation.Stage.Collecting s) {
        if (InterfaceChange.isRunning(t)) {
            InterfaceChange.collecting(t, s);
            return;
        }
        List<String> missing = t.others(s.offered()).stream()
                .filter(m -> !s.kept().contains(m))
                .toList();
        if (!MemberRules.isLate(t)) {
            missing.forEach(m -> offer(t, m, s.offered()));
        } else {
            abandon(
                    t,
                    s.offered(),
                    "no response from " + String.join(", ", missing) + " within "
                            + MemberRules.MEMBERS_ANSWER.toSeconds() + " s; check that its agent is running");
        }
    }

    private static void abandon(DecisionContext t, GroupDefinition definition, String why) {
        for (String member : t.others(definition)) {
            t.send(member, new GroupMessage.Destroyed(t.me.self(), t.me.group(), definition.version()));
        }
        t.finish(Answer.refused("group " + t.me.group() + " was not created: " + why, List.of()));
    }

    private static void start(DecisionContext t, GroupDefinition definition, OperatorRequest.Create c) {
        long generation =
                Math.max(definition.generation(), t.nextClaim(t.me.self()).generation());
        Claim claim = new Claim(generation, t.me.self(), t.freshId());
        t.store(n -> new GroupEvent.Defined(n, definition, t.now.wall()));
        t.claimMade(claim, "created");
        Plan plan = t.plan(definition, t.me.self(), claim, List.of(), Optional.empty());
        t.stage(new Operation.Stage.Begun());
        t.carriedOutBy(t.open(SagaEvent.Kind.START, plan, claim, c.by(), Optional.empty(), OptionalLong.empty()));
    }

    // --- change, destroy

    static void change(DecisionContext t, OperatorRequest.Change c) {
        if (!t.holds() && !OfflineChange.isPossible(t)) {
            t.finish(MemberRules.wrongAppliance(t, "change"));
            return;
        }
        if (t.state().abstains()) {
            // of what it has forgotten to have made it would make another one of the same version
            t.finish(Answer.refused(
                    "cannot change group " + t.me.group() + ": " + t.me.self()
                            + " may have lost earlier changes and must first hear from all other members. No changes were made. If a member is permanently lost, run: sfo resolve "
                            + t.me.group(),
                    List.of()));
            return;
        }
        GroupDefinition changed;
        try {
            changed = c.change().apply(t.definition());
        } catch (IllegalArgumentException refused) {
            t.finish(Answer.of(ExitCode.USAGE, String.valueOf(refused.getMessage())));
            return;
        }
        boolean same = changed.equals(t.definition().above(t.definition().version()));
        if (!t.holds()) {
            OfflineChange.make(t, changed);
        } else if (same && QuorumChange.areTermsOf(c, t.definition())) {
            QuorumChange.settle(t); // it is on its way
        } else if (InterfaceChange.addsAddress(t.definition(), changed)) {
            InterfaceChange.begin(t, c, changed);
        } else if (changed.agreed().equals(t.definition().agreed())) {
            adjust(t, changed);
        } else {
            QuorumChange.begin(t, changed, c.override());
        }
    }

    static void adjust(DecisionContext t, GroupDefinition changed) {
        String saga = t.state().servingSaga().orElseThrow();
        String id = t.freshId();
        t.carriedOutBy(saga);
        t.stage(new Operation.Stage.Adjusting(id, changed));
        Plan plan = t.plan(changed, t.me.self(), t.state().claim(), List.of(), Optional.empty());
        t.saga(saga, new SagaRequest.Adjust(id, plan));
    }

    /** What is served has changed, or was changed back: the definition follows. */
    static void adjusted(DecisionContext t, Input.SagaAdjusted told) {
        if (t.operation.isEmpty()
                || !(t.operation.get().stage() instanceof Operation.Stage.Adjusting s)
                || !(t.operation.get().what() instanceof OperatorRequest.Change c)
                || !s.id().equals(told.id())) {
            return;
        }
        if (!t.named()) {
            t.finish(heldElsewhere(t));
        } else if (told.error().isEmpty()) {
            boolean agreed = t.definition().former().isPresent()
                    || t.definition().agreed().equals(s.to().agreed());
            t.define(s.to());
            c.override()
                    .filter(why -> !agreed)
                    .ifPresent(why -> t.store(n -> new GroupEvent.Overridden(n, why, t.now.wall())));
            t.finish(Answer.done(c.done()));
        } else if (told.error().contains(InterfaceRestart.ROLLBACK_FAILED) && restartsInterface(t, s.to())) {
            // A probe of the resources repairs the interface, and the definition then follows the saga.
            ServiceMonitor.serverEnded(t);
            t.finish(Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    "the change failed and clients may be unable to reach the group: " + told.error()
                            + ". The agent keeps trying to restore the previous interface. To check, run: sfo status "
                            + t.me.group()));
        } else {
            InterfaceChange.withdraw(t);
            if (s.to().former().isEmpty()) {
                QuorumChange.back(t);
            }
            t.finish(Answer.of(
                    ExitCode.ROLLED_BACK,
                    "the change was rolled back and the group is served as before: " + told.error()));
        }
    }

    private static boolean restartsInterface(DecisionContext t, GroupDefinition to) {
        return InterfaceChange.isRunning(t)
                || to.interfaces().stream()
                        .anyMatch(slot -> InterfaceRestart.differs(
                                InterfaceRules.slot(t.definition(), slot.slot()), slot, t.me.self()));
    }

    static Answer heldElsewhere(DecisionContext t) {
        return Answer.of(
                ExitCode.NEEDS_ATTENTION,
                "the active appliance changed during the operation: " + t.heldBy()
                        + ". That appliance determines whether the change takes effect. To check, run: sfo group show "
                        + t.me.group());
    }

    static void destroy(DecisionContext t, OperatorRequest.Destroy c) {
        boolean mine = t.holds() || (t.named() && t.standsBy());
        if (!mine) {
            t.finish(MemberRules.wrongAppliance(t, "destroy"));
        } else if (!t.definition().volumes().isEmpty()) {
            t.finish(Answer.refused(
                    "cannot destroy group " + t.me.group()
                            + ": it still has volumes. No changes were made. First run: sfo cdp destroy " + t.me.group()
                            + "/" + t.definition().volumes().get(0).name(),
                    List.of()));
        } else if (!t.holds()) {
            t.store(n -> new GroupEvent.Destroyed(n, t.now.wall()));
            t.finish(destroyed(t));
        } else {
            String saga = t.state().servingSaga().orElseThrow();
            t.carriedOutBy(saga);
            t.store(n -> new GroupEvent.OperationReopened(n, saga, "destroy", t.now.wall()));
            t.saga(saga, new SagaInput.Release("destroyed by " + c.by().user()));
        }
    }

    static Answer destroyed(DecisionContext t) {
        return Answer.done("group " + t.me.group() + " was destroyed");
    }
}
