package sfo.agent.rules.member;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.LeaseRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Terms;

/**
 * Changes the quorum settings (members, voters and lease) while the group is served.
 *
 * <p>At first both the old and the new settings apply on every appliance that knows of the change: a majority of each
 * is required, the active appliance uses the shorter lease, waiting appliances use the longer one, and the lease's
 * traffic gate stays as it was. The active appliance drops the old settings once a majority of each knows of the
 * change. From then on no appliance can win a vote under the old settings alone, because a voter votes only if its
 * definition is the one named in the request.
 *
 * <p>A gate is created before anything relies on it, and removed only when nothing does. The next active appliance
 * continues an unfinished change.
 */
final class QuorumChange {
    private QuorumChange() {}

    /**
     * @param both the definition by which the former and the new terms hold; or the former alone again
     * @param override why those who are not heard need not know: they are gone for good, as an operator says
     */
    static void begin(DecisionContext t, GroupDefinition both, Optional<String> override) {
        Optional<Terms> former = both.former();
        Set<String> heard = known(t, 0);
        boolean may = former.isEmpty() || GroupRules.isMajority(both.on(former.get()), heard);
        if (!may && override.isEmpty()) {
            String silent = String.join(", ", missing(t, heard));
            t.finish(Answer.refused(
                    "cannot change the quorum settings of " + t.me.group()
                            + ": a majority of voters must confirm the change. No changes were made. To check the voters, run: sfo members",
                    List.of(new Reason(
                            "NO-MAJORITY",
                            Reason.Weight.BLOCKS,
                            "current voters that are not responding: " + silent,
                            "start their agents; or, to replace or remove an appliance that is permanently lost, add --override"
                                    + " \"REASON\""))));
        } else if (!may) {
            DefinitionChange.adjust(t, both.settled());
        } else if (former.isEmpty()) {
            DefinitionChange.adjust(t, both);
        } else {
            t.define(both);
            settle(t);
        }
    }

    /** Whether terms that are on their way are what is wished: it would change the former ones alone, too. */
    static boolean areTermsOf(OperatorRequest.Change c, GroupDefinition now) {
        return now.former()
                .map(now::towards)
                .filter(back -> !c.change().apply(back).agreed().equals(back.agreed()))
                .isPresent();
    }

    /** Waits until the former terms may go. */
    static void settle(DecisionContext t) {
        t.stage(new Operation.Stage.Settling());
        t.show("terms", "Confirm the quorum settings with the voters", "running", 0, "");
    }

    /** On the holder, at every word of the others: lets the former terms go as soon as it may. */
    static void end(DecisionContext t) {
        boolean free = t.operation.isEmpty() || t.operation.get().stage() instanceof Operation.Stage.Settling;
        boolean may = t.exists()
                && t.definition().former().isPresent()
                && t.holds()
                && !t.state().abstains()
                && t.state().openOperation().isEmpty()
                && free
                && GroupRules.isMajority(t.definition(), known(t, t.state().version()))
                && t.isPast(t.termsSince + longerLease(t.definition()).toNanos());
        if (!may) {
            return;
        }
        if (t.operation.isEmpty()) {
            OperatorRequest.Change itself =
                    new OperatorRequest.Change(GroupDefinition::settled, "", new Operator(0, "agent", ""));
            t.operation = Optional.of(new Operation(
                    "", itself, t.now.nanos(), t.now.wall(), Optional.empty(), new Operation.Stage.Settling()));
        }
        DefinitionChange.adjust(t, t.definition().settled());
    }

    static void settling(DecisionContext t) {
        if (!t.holds()) {
            t.finish(DefinitionChange.heldElsewhere(t));
            return;
        }
        Duration limit = MemberRules.MEMBERS_ANSWER.plus(longerLease(t.definition()));
        if (t.isPast(t.operation.orElseThrow().began() + limit.toNanos())) {
            List<String> missing = missing(t, known(t, t.state().version()));
            back(t);
            t.finish(Answer.of(
                    ExitCode.ROLLED_BACK,
                    "the change was rolled back and the old quorum settings still apply: " + String.join(", ", missing)
                            + " did not confirm the new settings within " + limit.toSeconds() + " s"));
        }
    }

    /** Whoever knows of both votes by the former terms too: they may always hold alone again. */
    static void back(DecisionContext t) {
        t.definition().former().ifPresent(former -> t.define(t.definition().towards(former)));
    }

    /** What was passed by a longer lease runs out before those who wait know only the shorter one. */
    private static Duration longerLease(GroupDefinition group) {
        Optional<Lease> former = group.former().flatMap(Terms::lease);
        boolean shortened = former.isPresent() && !LeaseRules.shortest(group).equals(former);
        return shortened ? LeaseRules.lasts(former.get()) : Duration.ZERO;
    }

    /** Who is heard and knows that definition, or a newer one. */
    private static Set<String> known(DecisionContext t, long version) {
        Set<String> all = new TreeSet<>(Set.of(t.me.self()));
        t.beats.values().stream()
                .filter(beat -> beat.definitionVersion() >= version)
                .forEach(beat -> all.add(beat.from()));
        return all;
    }

    private static List<String> missing(DecisionContext t, Set<String> known) {
        return t.others().stream().filter(voter -> !known.contains(voter)).toList();
    }
}
