package sfo.agent.rules.member;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.A1;
import static sfo.agent.rules.member.Voting.B2;
import static sfo.agent.rules.member.Voting.NONE;
import static sfo.agent.rules.member.Voting.after;
import static sfo.agent.rules.member.Voting.answer;
import static sfo.agent.rules.member.Voting.answers;
import static sfo.agent.rules.member.Voting.assessed;
import static sfo.agent.rules.member.Voting.at;
import static sfo.agent.rules.member.Voting.failover;
import static sfo.agent.rules.member.Voting.group;
import static sfo.agent.rules.member.Voting.heldByA;
import static sfo.agent.rules.member.Voting.member;
import static sfo.agent.rules.member.Voting.passes;
import static sfo.agent.rules.member.Voting.says;
import static sfo.agent.rules.member.Voting.sent;
import static sfo.agent.rules.member.Voting.servedByA;
import static sfo.agent.rules.member.Voting.witness;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Terms;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;

/** The lease and the witnesses of a served group change: the order in which that is safe. */
@Timeout(20)
class QuorumChangeTest {
    private static final Member A = member("a");
    private static final Member B = member("b");
    private static final Operator ROOT = new Operator(0, "root", "");

    /** a holds, has heard b, and is told to change; what it knows then. */
    private static final class Change {
        final GroupDefinition before;
        final GroupDefinition both;
        GroupState state;
        Decision last;

        Change(Terms from, Terms to) {
            before = group(from);
            both = before.towards(to);
            state = servedByA(before);
            last = MemberRules.on(A, state, Memory.fresh(0), at(10_000), confirms("b", before, 9_900));
            then(10_000, new Input.Wanted("op", new OperatorRequest.Change(d -> d.towards(to), "changed", ROOT)));
        }

        Change then(long millis, Input input) {
            state = after(state, last);
            last = MemberRules.on(A, state, last.memory(), at(millis), input);
            return this;
        }

        GroupDefinition now() {
            return after(state, last).definition().orElseThrow();
        }

        /** What is to be served from now on, if that is to change. */
        Optional<Plan> adjusts() {
            return last.acts().stream()
                    .filter(act -> act instanceof MemberEffect.Saga s && s.order() instanceof SagaRequest.Adjust)
                    .map(act -> ((SagaRequest.Adjust) ((MemberEffect.Saga) act).order()).plan())
                    .findFirst();
        }
    }

    private static Input confirms(String from, GroupDefinition knows, long millis) {
        return says(from, A1, knows.version(), Map.of("a", "run:" + millis * 1_000_000));
    }

    private static Terms lease(int seconds) {
        return Voting.terms(List.of(), seconds);
    }

    private static boolean gated(Plan plan) {
        return plan.steps().stream().anyMatch(step -> step.resource() instanceof Resource.IsolationLease);
    }

    private static Input adjusted(Memory memory, String error) {
        Operation operation = memory.operation().orElseThrow();
        return new Input.SagaAdjusted("files-1", ((Operation.Stage.Adjusting) operation.stage()).id(), error);
    }

    @Test
    void bothHoldUntilTheOtherOfAPairKnows() {
        Change c = new Change(NONE, witness(0));
        assertThat(c.now()).isEqualTo(c.both);
        assertThat(c.now().agreed()).containsExactly(NONE, witness(0));
        assertThat(sent(c.last, "w")).as("whoever is to vote is told").isNotEmpty();
        assertThat(c.last.acts())
                .contains(new MemberEffect.Show(
                        "op",
                        new Progress(
                                "change", "terms", "Confirm the quorum settings with the voters", "running", 0, "")));
        assertThat(c.adjusts()).isEmpty();
        // one that does not know it yet
        assertThat(c.then(11_000, confirms("b", c.before, 10_900)).adjusts()).isEmpty();
        // the new one is none of those who voted
        assertThat(c.then(11_100, confirms("w", c.both, 11_000)).adjusts()).isEmpty();
        assertThat(c.then(11_200, confirms("b", c.both, 11_100)).adjusts()).isPresent();
        c.then(11_300, adjusted(c.last.memory(), ""));
        assertThat(c.now()).isEqualTo(c.both.settled());
        assertThat(answer(c.last).exit()).isEqualTo(ExitCode.DONE);
    }

    /** One that was cut off as it settled has a newer definition than all others; whoever holds the group next, too. */
    @Test
    void whatIsChangedBackUnderTheNextClaimIsNewerThanWhatWasSettledUnderTheLast() {
        Change c = new Change(NONE, witness(0));
        GroupDefinition settled = c.both.settled();
        OneMember b = OneMember.serving("b", c.both, B2);
        b.wants(new OperatorRequest.Change(d -> d.towards(NONE), "changed", ROOT))
                .adjusted("files-2", "");
        GroupDefinition back = b.state.definition().orElseThrow();
        assertThat(back.terms()).isEqualTo(NONE);
        assertThat(back.version()).isGreaterThan(settled.version());
    }

    /** By then two would make another definition of the same version. */
    @Test
    void whoNoLongerHoldsTheGroupChangesNothing() {
        for (boolean settling : List.of(true, false)) {
            Change c = new Change(settling ? NONE : lease(5), settling ? witness(0) : NONE);
            if (!settling) {
                c.then(10_200, confirms("b", c.both, 10_100));
            }
            Memory ordered = c.last.memory();
            c.then(10_300, says("b", B2, c.both.version(), Map.of()));
            assertThat(after(c.state, c.last).claim()).isEqualTo(B2);
            c.then(16_000, settling ? new Input.Tick() : adjusted(ordered, ""));
            assertThat(c.now()).isEqualTo(c.both);
            assertThat(answer(c.last).exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
            assertThat(answer(c.last).text()).contains("is now claimed by 2-b");
        }
    }

    @Test
    void aGateIsMadeOnceItIsKnownAndBeforeItIsReliedOn() {
        Change c = new Change(NONE, lease(5));
        assertThat(passes(c.last)).as("so that it is open when it is made").isNotEmpty();
        assertThat(c.last.events()).noneMatch(e -> e instanceof sfo.protocol.events.GroupEvent.Leased);
        c.then(10_200, confirms("b", c.both, 10_100));
        assertThat(c.state.leased()).as("not bound by a gate that is not there").isNotEqualTo(A1);
        assertThat(c.adjusts())
                .hasValueSatisfying(plan -> assertThat(gated(plan)).isTrue());
        c.then(10_300, adjusted(c.last.memory(), ""));
        assertThat(after(c.state, c.last).leased()).isEqualTo(A1);
    }

    @Test
    void aGateGoesOnlyWhenNobodyReliesOnItAnyMore() {
        Change c = new Change(lease(5), NONE);
        assertThat(c.adjusts()).isEmpty();
        assertThat(c.now().gated()).isTrue();
        c.then(10_200, confirms("b", c.both, 10_100));
        assertThat(c.adjusts())
                .hasValueSatisfying(plan -> assertThat(gated(plan)).isFalse());
    }

    @Test
    void aShorterLeaseIsAgreedOnceWhatWasPassedByTheLongerOneHasRunOut() {
        Change c = new Change(lease(20), lease(5));
        c.then(11_000, confirms("b", c.both, 10_900));
        assertThat(passes(c.last)).as("20 s were passed at 9.9").isEmpty();
        assertThat(c.adjusts()).isEmpty();
        assertThat(c.then(29_999, confirms("b", c.both, 29_900)).adjusts()).isEmpty();
        assertThat(passes(c.last)).as("the shorter one").containsExactly(34_900_000_000L);
        assertThat(c.then(30_000, confirms("b", c.both, 29_950)).adjusts()).isPresent();
    }

    @Test
    void aLongerLeaseIsPassedOnceItIsWaitedFor() {
        Change c = new Change(lease(5), lease(20));
        c.then(11_000, confirms("b", c.before, 10_900));
        assertThat(passes(c.last)).containsExactly(15_900_000_000L);
        c.then(12_000, confirms("b", c.both, 11_900));
        c.then(12_100, adjusted(c.last.memory(), ""));
        assertThat(passes(c.last)).containsExactly(31_900_000_000L);
    }

    @Test
    void whoWaitsDoesSoForTheLongerOne() {
        for (GroupDefinition both :
                List.of(group(lease(5)).towards(lease(20)), group(lease(20)).towards(lease(5)))) {
            GroupState state = heldByA(both);
            Decision heard =
                    MemberRules.on(B, state, Memory.fresh(0), at(10_000), says("a", A1, both.version(), Map.of()));
            Decision begun = MemberRules.on(B, state, heard.memory(), at(10_100), new Input.Wanted("w", failover()));
            Decision waits = MemberRules.on(B, state, begun.memory(), at(10_600), assessed(state));
            Decision early = MemberRules.on(B, state, waits.memory(), at(31_999), new Input.Tick());
            assertThat(after(state, early).claim()).isEqualTo(A1);
            Decision late = MemberRules.on(B, after(state, early), early.memory(), at(32_000), new Input.Tick());
            assertThat(after(state, early).claim()).isEqualTo(A1);
            assertThat(after(after(state, early), late).claim().appliance()).isEqualTo("b");
        }
    }

    @Test
    void itIsRefusedWhereTheOtherIsNotHeardAndTakenBackWhereItDoesNotConfirm() {
        GroupState alone = servedByA(group(NONE));
        OperatorRequest change = new OperatorRequest.Change(d -> d.towards(witness(0)), "changed", ROOT);
        Decision refused = MemberRules.on(A, alone, Memory.fresh(0), at(0), new Input.Wanted("op", change));
        assertThat(answer(refused).exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(answer(refused)).satisfies(Says.refusedFor("NO-MAJORITY", "not responding: b", "--override"));
        assertThat(refused.events()).isEmpty();

        OneMember ofFive = OneMember.serving("a", Sample.members("a", "b", "c", "d", "e"), A1);
        ofFive.hears(ofFive.standsBy("b")).wants(change);
        assertThat(ofFive.answer()).satisfies(Says.refusedFor("NO-MAJORITY", "not responding: c, d, e"));

        Change c = new Change(NONE, witness(0));
        assertThat(answers(c.then(14_900, new Input.Tick()).last)).isFalse();
        c.then(15_100, new Input.Tick());
        assertThat(answer(c.last).exit()).isEqualTo(ExitCode.ROLLED_BACK);
        assertThat(answer(c.last).text()).contains("b, w did not confirm");
        assertThat(c.now().terms()).isEqualTo(NONE);
        assertThat(c.now().former()).isEmpty();
        assertThat(c.now().version()).isEqualTo(c.both.version() + 1);
    }

    private static OperatorRequest replaceA(Optional<String> override) {
        return new OperatorRequest.Change(
                d -> d.towards(d.terms().of("c", List.of("c", "b"))), "changed", ROOT, override);
    }

    /** b holds the group after a's death, which nobody but b knows of. */
    @Test
    void aMemberThatIsGoneForGoodIsReplacedAgainstAMajorityOnlyByAnOverrideThatIsKept() {
        OneMember b = OneMember.serving("b", group(NONE).under(2), B2);
        b.wants(replaceA(Optional.empty()));
        assertThat(b.noMajority()).contains("not responding: a");
        assertThat(b.answer().reasons().get(0).mend()).contains("--override");
        assertThat(b.events()).isEmpty();

        b.wants(replaceA(Optional.of("a burnt down")));
        b.adjusted("files-2", "");
        assertThat(b.answer().exit()).isEqualTo(ExitCode.DONE);
        assertThat(b.state.definition().orElseThrow().members()).containsExactly("c", "b");
        assertThat(b.state.definition().orElseThrow().former()).isEmpty();
        assertThat(b.state.overridden()).contains("a burnt down");
        assertThat(sentTo(b, "c")).isTrue();
        assertThat(sentTo(b, "a")).isFalse();
    }

    @Test
    void anOverrideThatWasNotNeededIsNotKept() {
        OneMember b = OneMember.serving("b", group(NONE).under(2), B2);
        b.hears(b.standsBy("a")).wants(replaceA(Optional.of("a burnt down")));
        GroupDefinition both = b.state.definition().orElseThrow();
        assertThat(both.agreed()).hasSize(2);
        b.at(100).hears(b.standsBy("a"));
        assertThat(b.state.definition()).as("c does not know it yet").contains(both);
        b.at(200).hears(b.standsBy("c")).adjusted("files-2", "");
        assertThat(b.answer().exit()).isEqualTo(ExitCode.DONE);
        assertThat(b.state.definition()).contains(both.settled());
        assertThat(b.state.overridden()).isEmpty();
    }

    /** It may have held the group before: what it remembers of that counts for nothing then. */
    @Test
    void whoWasReplacedWhileItWasAwayIsToldSoAndServesNothing() {
        GroupDefinition before = group(NONE);
        GroupDefinition after =
                before.under(2).towards(NONE.of("c", List.of("c", "b"))).settled();
        OneMember b = OneMember.serving("b", after, B2);
        OneMember a = OneMember.of("a", before, A1).booted("next");
        b.hears(a.fresh(Sample.standingBy("a", A1)));
        assertThat(b.sent()).contains(new MemberEffect.Send("a", new GroupMessage.Definition("b", "files", after, B2)));
        a.hears(new GroupMessage.Definition("b", "files", after, B2));
        assertThat(a.state.definition()).contains(after);
        assertThat(a.standing()).isEqualTo(GroupRules.Standing.STANDS_BY);
        assertThat(GroupRules.held(a.state, "a")).isEmpty();
        a.at(1_000).tick();
        assertThat(a.acts(MemberEffect.Send.class)).as("it votes no more").isEmpty();
        a.wants(OneMember.failover());
        assertThat(a.answer()).satisfies(Says.answer(ExitCode.USAGE, "\"files\" does not exist on a"));
    }

    /** The others may have lost their journals, or not have heard yet that it ended. */
    @Test
    void whoIsNoMemberAnyMoreSaysSoToThoseWhoCountOnIt() {
        GroupDefinition before = group(NONE);
        GroupDefinition after = before.towards(NONE.of("a", List.of("a", "c"))).settled();
        OneMember b = OneMember.of("b", after, A1);
        b.hears(new GroupMessage.Beat(
                "a", "files", "x", before.version(), A1, false, true, List.of(), List.of(), "m", Map.of(), false));
        assertThat(b.acts())
                .containsExactly(new MemberEffect.Send("a", new GroupMessage.Definition("b", "files", after, A1)));
        assertThat(b.hears(b.standsBy("a")).acts()).isEmpty();
        assertThat(b.stored(n -> new GroupEvent.Destroyed(n, Sample.NOON))
                        .hears(Sample.standingBy("a", A1))
                        .acts())
                .isEmpty();
    }

    /** It was to be one, was voted for, and then it was not to be one: nobody else would ever give that claim back. */
    @Test
    void whoIsTakenForTheHolderAndIsNoMemberGivesTheGroupBack() {
        GroupDefinition now = group(NONE);
        Claim voted = Sample.claim(2, "d");
        OneMember b = OneMember.of("b", now, voted).tick();
        assertThat(sentTo(b, "d")).as("it is told what it is taken for").isTrue();
        OneMember d = OneMember.of("d", now, A1).hears(b.beat("d"));
        assertThat(d.state.claim().appliance()).isEqualTo("a");
        assertThat(d.state.claim().outranks(voted)).isTrue();
        assertThat(d.sent())
                .containsExactly(
                        new MemberEffect.Send("b", new GroupMessage.Definition("d", "files", now, d.state.claim())));
        assertThat(d.hears(b.beat("d")).events()).as("once").isEmpty();
        assertThat(d.sent()).as("until that is known").hasSize(1);
        OneMember c = OneMember.of("d", now, Sample.claim(1, "c")).hears(b.beat("d"));
        assertThat(c.state.claim().appliance())
                .as("the home, where it was nobody's")
                .isEqualTo("a");
        OneMember replaced = OneMember.of("d", now, voted).hears(b.beat("d"));
        assertThat(replaced.state.claim().appliance()).isEqualTo("a");
    }

    /** It was cut off, and served on; what it hears first is that it is no member any more. */
    @Test
    void whoWasReplacedWhileItServedPutsDownWhatItServed() {
        for (String boot : List.of("boot", "next")) {
            putsDownWhatItServed(boot);
        }
    }

    private static void putsDownWhatItServed(String boot) {
        GroupDefinition before = group(NONE);
        GroupDefinition after =
                before.under(2).towards(NONE.of("c", List.of("c", "b"))).settled();
        OneMember a = OneMember.serving("a", before, A1).booted(boot);
        a.hears(new GroupMessage.Definition("b", "files", after, B2));
        assertThat(a.state.definition()).contains(after);
        assertThat(a.state.claim()).isEqualTo(B2);
        assertThat(a.told("files-1"))
                .containsExactly(new SagaInput.Release("group files is now claimed by " + B2.tag()));
        // its agent died before that was done
        a.restarted().on(new Input.JournalRead());
        assertThat(a.orders()).isNotEmpty();
        a.stored(n -> new GroupEvent.Released(n, "released", Sample.NOON))
                .stored(n -> new GroupEvent.OperationEnded(n, "files-1", "UNDONE", Sample.NOON));
        a.wants(OneMember.failover());
        assertThat(a.answer()).satisfies(Says.answer(ExitCode.USAGE, "\"files\" does not exist on a"));
    }

    private static boolean sentTo(OneMember from, String to) {
        return from.acts(MemberEffect.Send.class).stream()
                .anyMatch(send -> send.to().equals(to));
    }

    @Test
    void aGateThatCannotBeMadeLeavesTheFormerTerms() {
        Change c = new Change(NONE, lease(5));
        c.then(10_200, confirms("b", c.both, 10_100));
        c.then(10_300, adjusted(c.last.memory(), "no such hook"));
        assertThat(answer(c.last).exit()).isEqualTo(ExitCode.ROLLED_BACK);
        assertThat(c.now().terms()).isEqualTo(NONE);
        assertThat(c.now().former()).isEmpty();
    }

    @Test
    void backToTheFormerTermsGoesTheGateFirst() {
        GroupDefinition both = group(lease(5)).towards(NONE);
        GroupState state = servedByA(both);
        OperatorRequest back = new OperatorRequest.Change(d -> d.towards(lease(5)), "changed", ROOT);
        Decision begun = MemberRules.on(A, state, Memory.fresh(0), at(0), new Input.Wanted("op", back));
        assertThat(begun.events()).isEmpty();
        assertThat(begun.acts())
                .anyMatch(act -> act instanceof MemberEffect.Saga s
                        && s.order() instanceof SagaRequest.Adjust a
                        && gated(a.plan()));
        Decision done = MemberRules.on(A, state, begun.memory(), at(100), adjusted(begun.memory(), ""));
        GroupDefinition again = after(state, done).definition().orElseThrow();
        assertThat(again.former()).isEmpty();
        assertThat(again.terms()).isEqualTo(lease(5));
    }

    @Test
    void whoeverServesNextGoesOnWithIt() {
        GroupDefinition both = group(NONE).towards(witness(0));
        Decision heard = MemberRules.on(A, servedByA(both), Memory.fresh(0), at(1_000), confirms("b", both, 900));
        assertThat(heard.acts())
                .anyMatch(act -> act instanceof MemberEffect.Saga s && s.order() instanceof SagaRequest.Adjust);
        Decision done = MemberRules.on(A, servedByA(both), heard.memory(), at(1_100), adjusted(heard.memory(), ""));
        assertThat(after(servedByA(both), done).definition()).contains(both.settled());
    }

    @Test
    void theSameTypedOnceMoreWaitsForWhatIsOnItsWay() {
        GroupDefinition both = group(NONE).towards(witness(0));
        OperatorRequest again = new OperatorRequest.Change(d -> d.towards(witness(0)), "changed", ROOT);
        Decision asked = MemberRules.on(A, servedByA(both), Memory.fresh(0), at(1_000), new Input.Wanted("op", again));
        assertThat(asked.events()).isEmpty();
        assertThat(answers(asked)).isFalse();
        Decision heard = MemberRules.on(A, servedByA(both), asked.memory(), at(1_100), confirms("b", both, 1_000));
        assertThat(heard.acts())
                .anyMatch(act -> act instanceof MemberEffect.Saga s && s.order() instanceof SagaRequest.Adjust);

        // what is so may still be served otherwise, by a failover's own MAC: it is served again
        GroupState settled = servedByA(both.settled());
        Decision so = MemberRules.on(A, settled, Memory.fresh(0), at(1_000), new Input.Wanted("op", again));
        assertThat(so.acts())
                .anyMatch(act -> act instanceof MemberEffect.Saga s && s.order() instanceof SagaRequest.Adjust);
    }

    /** Else it would wait for them, and take them back in the end. */
    @Test
    void aShareThatIsSetToWhatItIsHasNothingToDoWithTermsOnTheirWay() {
        GroupDefinition both = group(NONE).towards(witness(0));
        OperatorRequest same = new OperatorRequest.Change(d -> d.withShares(d.shares()), "changed", ROOT);
        Decision asked = MemberRules.on(A, servedByA(both), Memory.fresh(0), at(1_000), new Input.Wanted("op", same));
        Decision done = MemberRules.on(A, servedByA(both), asked.memory(), at(1_100), adjusted(asked.memory(), ""));
        assertThat(answer(done).exit()).isEqualTo(ExitCode.DONE);
        assertThat(after(after(servedByA(both), asked), done).definition().orElseThrow())
                .isEqualTo(both.above(both.version()));
    }

    @Test
    void aFailedChangeOfSomethingElseLeavesTheTermsOnTheirWay() {
        GroupDefinition both = group(NONE).towards(witness(0));
        OperatorRequest shares = new OperatorRequest.Change(d -> d.withShares(List.of()), "changed", ROOT);
        Decision begun = MemberRules.on(A, servedByA(both), Memory.fresh(0), at(1_000), new Input.Wanted("op", shares));
        Decision failed =
                MemberRules.on(A, servedByA(both), begun.memory(), at(1_100), adjusted(begun.memory(), "no room"));
        assertThat(failed.events()).isEmpty();
        assertThat(answer(failed).exit()).isEqualTo(ExitCode.ROLLED_BACK);
    }

    @Test
    void anAgentThatNamesNoVersionFindsNoVoteWhereThereAreWitnesses() {
        GroupState state = heldByA(group(witness(0)));
        Input old = new Input.Heard(new GroupMessage.Propose("b", "files", B2, 0, ""));
        Decision asked = MemberRules.on(member("w"), state, Memory.fresh(0), at(0), old);
        assertThat(after(state, asked).claim()).isEqualTo(A1);
    }

    @Test
    void nobodyVotesByAnotherDefinitionThanHisOwn() {
        GroupDefinition mine = group(witness(0));
        GroupState state = heldByA(mine);
        Member w = member("w");
        Decision older = MemberRules.on(w, state, Memory.fresh(0), at(0), asks(mine.version() - 1));
        assertThat(older.events()).isEmpty();
        assertThat(sent(older, "b"))
                .contains(new GroupMessage.Definition("w", "files", mine, A1))
                .contains(new GroupMessage.Acknowledge("w", "files", B2, A1));
        Decision newer = MemberRules.on(w, state, Memory.fresh(0), at(0), asks(mine.version() + 1));
        assertThat(newer.events()).isEmpty();
        assertThat(sent(newer, "b")).contains(new GroupMessage.AskDefinition("w", "files"));
        Decision alike = MemberRules.on(w, state, Memory.fresh(0), at(0), asks(mine.version()));
        assertThat(after(state, alike).claim()).isEqualTo(B2);
    }

    private static Input asks(long version) {
        return new Input.Heard(new GroupMessage.Propose("b", "files", B2, version, "run:0"));
    }

    @Test
    void aFailoverThatWasBegunByAnOlderDefinitionIsGivenUp() {
        GroupState state = heldByA(group(NONE));
        Decision begun = MemberRules.on(B, state, Memory.fresh(0), at(0), new Input.Wanted("w", failover()));
        GroupDefinition both = group(NONE).towards(witness(0));
        Decision told = MemberRules.on(
                B,
                state,
                begun.memory(),
                at(100),
                new Input.Heard(new GroupMessage.Definition("w", "files", both, A1)));
        Decision refused = MemberRules.on(B, after(state, told), told.memory(), at(500), assessed(state));
        assertThat(answer(refused).exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(answer(refused)).satisfies(Says.refusal("definition changed"));
        assertThat(after(after(state, told), refused).claim()).isEqualTo(A1);
    }
}
