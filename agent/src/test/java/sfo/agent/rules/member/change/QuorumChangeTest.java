package sfo.agent.rules.member.change;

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
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.MemberRules;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Operation;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.election.Vote;
import sfo.agent.rules.saga.AdjustResult;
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
import sfo.testing.Make;

/** The safe order of steps for changing the lease and witnesses of a served group. */
@Timeout(20)
class QuorumChangeTest {
    private static final Member A = member("a");
    private static final Member B = member("b");
    private static final Operator ROOT = new Operator(0, "root", "");

    /** Appliance a is active, has a heartbeat from b, and receives a change request. */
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
            then(10_000, new Input.Request("op", new OperatorRequest.Change(d -> d.towards(to), "changed", ROOT)));
        }

        Change then(long millis, Input input) {
            state = after(state, last);
            last = MemberRules.on(A, state, last.memory(), at(millis), input);
            return this;
        }

        GroupDefinition now() {
            return after(state, last).definition().orElseThrow();
        }

        /** The plan of the requested adjustment, if any. */
        Optional<Plan> adjusts() {
            return last.effects().stream()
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
        return new Input.SagaAdjusted(
                "files-1", ((ChangeState.Adjusting) operation.stage()).id(), AdjustResult.of(error));
    }

    @Test
    void appliesOldAndNewSettingsUntilPeerConfirms() {
        Change c = new Change(NONE, witness(0));
        assertThat(c.now()).isEqualTo(c.both);
        assertThat(c.now().agreed()).containsExactly(NONE, witness(0));
        assertThat(sent(c.last, "w")).as("the new voter is notified").isNotEmpty();
        assertThat(c.last.effects())
                .contains(new MemberEffect.Show(
                        "op",
                        new Progress(
                                "change", "terms", "Confirm the quorum settings with the voters", "running", 0, "")));
        assertThat(c.adjusts()).isEmpty();
        // b does not have the new definition yet
        assertThat(c.then(11_000, confirms("b", c.before, 10_900)).adjusts()).isEmpty();
        // w is not a voter under the old settings
        assertThat(c.then(11_100, confirms("w", c.both, 11_000)).adjusts()).isEmpty();
        assertThat(c.then(11_200, confirms("b", c.both, 11_100)).adjusts()).isPresent();
        c.then(11_300, adjusted(c.last.memory(), ""));
        assertThat(c.now()).isEqualTo(c.both.settled());
        c.then(
                11_400,
                new Input.Received(
                        new GroupMessage.DefinitionKept("b", "files", c.now().version(), Optional.empty())));
        assertThat(answer(c.last).exit()).isEqualTo(ExitCode.DONE);
    }

    /**
     * An appliance that completed a change while partitioned has a newer definition than its peers. A change by the
     * next active appliance must get a higher version than that definition.
     */
    @Test
    void givesChangeUnderNewerClaimHigherVersion() {
        Change c = new Change(NONE, witness(0));
        GroupDefinition settled = c.both.settled();
        OneMember b = OneMember.serving("b", c.both, B2);
        b.wants(new OperatorRequest.Change(d -> d.towards(NONE), "changed", ROOT))
                .adjusted("files-2", "");
        GroupDefinition back = b.state.definition().orElseThrow();
        assertThat(back.terms()).isEqualTo(NONE);
        assertThat(back.version()).isGreaterThan(settled.version());
    }

    /** If the change continued, two appliances could create different definitions with the same version. */
    @Test
    void abortsChangeAfterLosingClaim() {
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
    void installsLeaseGateAfterConfirmationAndBeforeBinding() {
        Change c = new Change(NONE, lease(5));
        assertThat(passes(c.last))
                .as("the gate must be open when it is installed")
                .isNotEmpty();
        assertThat(c.last.events()).noneMatch(e -> e instanceof sfo.protocol.events.GroupEvent.Leased);
        c.then(10_200, confirms("b", c.both, 10_100));
        assertThat(c.state.leased()).as("not bound before the gate exists").isNotEqualTo(A1);
        assertThat(c.adjusts())
                .hasValueSatisfying(plan -> assertThat(gated(plan)).isTrue());
        c.then(10_300, adjusted(c.last.memory(), ""));
        assertThat(after(c.state, c.last).leased()).isEqualTo(A1);
    }

    @Test
    void removesLeaseGateOnlyAfterPeerConfirms() {
        Change c = new Change(lease(5), NONE);
        assertThat(c.adjusts()).isEmpty();
        assertThat(c.now().gated()).isTrue();
        c.then(10_200, confirms("b", c.both, 10_100));
        assertThat(c.adjusts())
                .hasValueSatisfying(plan -> assertThat(gated(plan)).isFalse());
    }

    @Test
    void completesShorterLeaseOnlyAfterLongerOneExpires() {
        Change c = new Change(lease(20), lease(5));
        c.then(11_000, confirms("b", c.both, 10_900));
        assertThat(passes(c.last)).as("a 20 s lease was granted at 9.9 s").isEmpty();
        assertThat(c.adjusts()).isEmpty();
        assertThat(c.then(29_999, confirms("b", c.both, 29_900)).adjusts()).isEmpty();
        assertThat(passes(c.last)).as("the shorter lease").containsExactly(34_900_000_000L);
        assertThat(c.then(30_000, confirms("b", c.both, 29_950)).adjusts()).isPresent();
    }

    @Test
    void usesLongerLeaseOnlyAfterPeerConfirms() {
        Change c = new Change(lease(5), lease(20));
        c.then(11_000, confirms("b", c.before, 10_900));
        assertThat(passes(c.last)).containsExactly(15_900_000_000L);
        c.then(12_000, confirms("b", c.both, 11_900));
        c.then(12_100, adjusted(c.last.memory(), ""));
        assertThat(passes(c.last)).containsExactly(31_900_000_000L);
    }

    @Test
    void waitsForLongerLeaseDuringChange() {
        for (GroupDefinition both :
                List.of(group(lease(5)).towards(lease(20)), group(lease(20)).towards(lease(5)))) {
            GroupState state = heldByA(both);
            Decision heard =
                    MemberRules.on(B, state, Memory.fresh(0), at(10_000), says("a", A1, both.version(), Map.of()));
            Decision begun = MemberRules.on(B, state, heard.memory(), at(10_100), new Input.Request("w", failover()));
            Decision waits = MemberRules.on(B, state, begun.memory(), at(10_600), assessed(state));
            Decision early = MemberRules.on(B, state, waits.memory(), at(31_999), new Input.Tick());
            assertThat(after(state, early).claim()).isEqualTo(A1);
            Decision late = MemberRules.on(B, after(state, early), early.memory(), at(32_000), new Input.Tick());
            assertThat(after(state, early).claim()).isEqualTo(A1);
            assertThat(after(after(state, early), late).claim().appliance()).isEqualTo("b");
        }
    }

    @Test
    void refusesChangeWithoutMajorityAndRollsBackIfUnconfirmed() {
        GroupState alone = servedByA(group(NONE));
        OperatorRequest change = new OperatorRequest.Change(d -> d.towards(witness(0)), "changed", ROOT);
        Decision refused = MemberRules.on(A, alone, Memory.fresh(0), at(0), new Input.Request("op", change));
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

    /** Appliance b is active after a's failure, and no other voter can confirm the change. */
    @Test
    void replacesMemberWithoutMajorityOnlyByRecordedOverride() {
        OneMember b = OneMember.serving("b", group(NONE).under(2), B2);
        b.wants(replaceA(Optional.empty()));
        assertThat(b.noMajority()).contains("not responding: a");
        assertThat(b.answer().reasons().get(0).mend()).contains("--override");
        assertThat(b.events()).isEmpty();

        b.wants(replaceA(Optional.of("a burnt down")));
        b.adjusted("files-2", "");
        assertThat(b.state.definition().orElseThrow().members()).containsExactly("c", "b");
        assertThat(b.state.definition().orElseThrow().former()).isEmpty();
        assertThat(b.state.overridden()).contains("a burnt down");
        assertThat(sentTo(b, "c")).isTrue();
        assertThat(sentTo(b, "a")).isFalse();
        assertThat(b.storedBy("c").answer().exit()).isEqualTo(ExitCode.DONE);
    }

    @Test
    void doesNotRecordUnneededOverride() {
        OneMember b = OneMember.serving("b", group(NONE).under(2), B2);
        b.hears(b.standsBy("a")).wants(replaceA(Optional.of("a burnt down")));
        GroupDefinition both = b.state.definition().orElseThrow();
        assertThat(both.agreed()).hasSize(2);
        b.at(100).hears(b.standsBy("a"));
        assertThat(b.state.definition())
                .as("c does not have the definition yet")
                .contains(both);
        b.at(200).hears(b.standsBy("c")).adjusted("files-2", "").storedBy("c");
        assertThat(b.answer().exit()).isEqualTo(ExitCode.DONE);
        assertThat(b.state.definition()).contains(both.settled());
        assertThat(b.state.overridden()).isEmpty();
    }

    /** The replaced member may have been active before. Its old claim no longer counts. */
    @Test
    void notifiesReplacedMemberWhichThenStaysIdle() {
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
        assertThat(a.effects(MemberEffect.Send.class)).as("a no longer votes").isEmpty();
        a.wants(OneMember.failover());
        assertThat(a.answer()).satisfies(Says.answer(ExitCode.USAGE, "\"files\" does not exist on a"));
    }

    /** Peers may not know that b was removed, because they lost their journals or missed the change. */
    @Test
    void sendsDefinitionToPeersUnawareOfItsRemoval() {
        GroupDefinition before = group(NONE);
        GroupDefinition after = before.towards(NONE.of("a", List.of("a", "c"))).settled();
        OneMember b = OneMember.of("b", after, A1);
        b.hears(Make.beat(
                "a", "files", "x", before.version(), A1, false, true, List.of(), List.of(), "m", Map.of(), false));
        assertThat(b.effects())
                .containsExactly(new MemberEffect.Send("a", new GroupMessage.Definition("b", "files", after, A1)));
        assertThat(b.hears(b.standsBy("a")).effects()).isEmpty();
        assertThat(b.stored(n -> new GroupEvent.Destroyed(n, Sample.NOON))
                        .hears(Sample.standingBy("a", A1))
                        .effects())
                .isEmpty();
    }

    /**
     * Appliance d won a claim while it was being added to the group, and the addition was then reverted. Although d is
     * not a member, only d can give the claim back.
     */
    @Test
    void returnsClaimOwnedByNonMember() {
        GroupDefinition now = group(NONE);
        Claim voted = Sample.claim(2, "d");
        OneMember b = OneMember.of("b", now, voted).tick();
        assertThat(sentTo(b, "d")).as("d is told that the claim names it").isTrue();
        OneMember d = OneMember.of("d", now, A1).hears(b.beat("d"));
        assertThat(d.state.claim().appliance()).isEqualTo("a");
        assertThat(d.state.claim().outranks(voted)).isTrue();
        assertThat(d.sent())
                .containsExactly(
                        new MemberEffect.Send("b", new GroupMessage.Definition("d", "files", now, d.state.claim())));
        assertThat(d.hears(b.beat("d")).events()).as("returned once").isEmpty();
        assertThat(d.sent()).as("resent until b knows the new claim").hasSize(1);
        OneMember c = OneMember.of("d", now, Sample.claim(1, "c")).hears(b.beat("d"));
        assertThat(c.state.claim().appliance())
                .as("returned to the home if no member had the claim")
                .isEqualTo("a");
        OneMember replaced = OneMember.of("d", now, voted).hears(b.beat("d"));
        assertThat(replaced.state.claim().appliance()).isEqualTo("a");
    }

    /** Appliance a kept serving while partitioned. The first message it receives says that it was removed. */
    @Test
    void releasesGroupWhenReplacedWhileServing() {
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
        // the agent crashes before the release finishes
        a.restarted().on(new Input.JournalRead());
        assertThat(a.orders()).isNotEmpty();
        a.stored(n -> new GroupEvent.Released(n, "released", Sample.NOON))
                .stored(n -> new GroupEvent.OperationEnded(n, "files-1", "UNDONE", Sample.NOON));
        a.wants(OneMember.failover());
        assertThat(a.answer()).satisfies(Says.answer(ExitCode.USAGE, "\"files\" does not exist on a"));
    }

    private static boolean sentTo(OneMember from, String to) {
        return from.effects(MemberEffect.Send.class).stream()
                .anyMatch(send -> send.to().equals(to));
    }

    @Test
    void keepsFormerSettingsWhenLeaseGateFails() {
        Change c = new Change(NONE, lease(5));
        c.then(10_200, confirms("b", c.both, 10_100));
        c.then(10_300, adjusted(c.last.memory(), "no such hook"));
        assertThat(answer(c.last).exit()).isEqualTo(ExitCode.ROLLED_BACK);
        assertThat(c.now().terms()).isEqualTo(NONE);
        assertThat(c.now().former()).isEmpty();
    }

    @Test
    void restoresLeaseGateBeforeRevertingSettings() {
        GroupDefinition both = group(lease(5)).towards(NONE);
        GroupState state = servedByA(both);
        OperatorRequest back = new OperatorRequest.Change(d -> d.towards(lease(5)), "changed", ROOT);
        Decision begun = MemberRules.on(A, state, Memory.fresh(0), at(0), new Input.Request("op", back));
        assertThat(begun.events()).isEmpty();
        assertThat(begun.effects())
                .anyMatch(act -> act instanceof MemberEffect.Saga s
                        && s.order() instanceof SagaRequest.Adjust a
                        && gated(a.plan()));
        Decision done = MemberRules.on(A, state, begun.memory(), at(100), adjusted(begun.memory(), ""));
        GroupDefinition again = after(state, done).definition().orElseThrow();
        assertThat(again.former()).isEmpty();
        assertThat(again.terms()).isEqualTo(lease(5));
    }

    @Test
    void continuesPendingChangeOnNextActiveAppliance() {
        GroupDefinition both = group(NONE).towards(witness(0));
        Decision heard = MemberRules.on(A, servedByA(both), Memory.fresh(0), at(1_000), confirms("b", both, 900));
        assertThat(heard.effects())
                .anyMatch(act -> act instanceof MemberEffect.Saga s && s.order() instanceof SagaRequest.Adjust);
        Decision done = MemberRules.on(A, servedByA(both), heard.memory(), at(1_100), adjusted(heard.memory(), ""));
        assertThat(after(servedByA(both), done).definition()).contains(both.settled());
    }

    @Test
    void waitsForPendingChangeWhenRequestIsRepeated() {
        GroupDefinition both = group(NONE).towards(witness(0));
        OperatorRequest again = new OperatorRequest.Change(d -> d.towards(witness(0)), "changed", ROOT);
        Decision asked = MemberRules.on(A, servedByA(both), Memory.fresh(0), at(1_000), new Input.Request("op", again));
        assertThat(asked.events()).isEmpty();
        assertThat(answers(asked)).isFalse();
        Decision heard = MemberRules.on(A, servedByA(both), asked.memory(), at(1_100), confirms("b", both, 1_000));
        assertThat(heard.effects())
                .anyMatch(act -> act instanceof MemberEffect.Saga s && s.order() instanceof SagaRequest.Adjust);

        // an unchanged definition is applied again, because a failover may have used a different MAC
        GroupState settled = servedByA(both.settled());
        Decision so = MemberRules.on(A, settled, Memory.fresh(0), at(1_000), new Input.Request("op", again));
        assertThat(so.effects())
                .anyMatch(act -> act instanceof MemberEffect.Saga s && s.order() instanceof SagaRequest.Adjust);
    }

    /**
     * The share change must not wait for the pending quorum change, because it would eventually roll that change back.
     */
    @Test
    void completesNoOpShareChangeDuringQuorumChange() {
        GroupDefinition both = group(NONE).towards(witness(0));
        OperatorRequest same = new OperatorRequest.Change(d -> d.withShares(d.shares()), "changed", ROOT);
        Decision asked = MemberRules.on(A, servedByA(both), Memory.fresh(0), at(1_000), new Input.Request("op", same));
        Decision done = MemberRules.on(A, servedByA(both), asked.memory(), at(1_100), adjusted(asked.memory(), ""));
        assertThat(answer(done).exit()).isEqualTo(ExitCode.DONE);
        assertThat(after(after(servedByA(both), asked), done).definition().orElseThrow())
                .isEqualTo(both.above(both.version()));
    }

    @Test
    void keepsPendingQuorumChangeWhenOtherChangeFails() {
        GroupDefinition both = group(NONE).towards(witness(0));
        OperatorRequest shares = new OperatorRequest.Change(d -> d.withShares(List.of()), "changed", ROOT);
        Decision begun =
                MemberRules.on(A, servedByA(both), Memory.fresh(0), at(1_000), new Input.Request("op", shares));
        Decision failed =
                MemberRules.on(A, servedByA(both), begun.memory(), at(1_100), adjusted(begun.memory(), "no room"));
        assertThat(failed.events()).isEmpty();
        assertThat(answer(failed).exit()).isEqualTo(ExitCode.ROLLED_BACK);
    }

    @Test
    void rejectsUnversionedProposalInGroupWithWitness() {
        GroupState state = heldByA(group(witness(0)));
        Input old = new Input.Received(new GroupMessage.Propose("b", "files", B2, 0, "", Optional.empty()));
        Decision asked = MemberRules.on(member("w"), state, Memory.fresh(0), at(0), old);
        assertThat(after(state, asked).claim()).isEqualTo(A1);
    }

    @Test
    void rejectsProposalWithDifferentDefinitionVersion() {
        GroupDefinition mine = group(witness(0));
        GroupState state = heldByA(mine);
        Member w = member("w");
        Decision older = MemberRules.on(w, state, Memory.fresh(0), at(0), asks(mine.version() - 1));
        assertThat(older.events()).isEmpty();
        assertThat(sent(older, "b"))
                .contains(new GroupMessage.Definition("w", "files", mine, A1))
                .contains(Voting.refusal(Vote.OTHER_DEFINITION, "w", B2, A1));
        Decision newer = MemberRules.on(w, state, Memory.fresh(0), at(0), asks(mine.version() + 1));
        assertThat(newer.events()).isEmpty();
        assertThat(sent(newer, "b")).contains(new GroupMessage.AskDefinition("w", "files"));
        Decision alike = MemberRules.on(w, state, Memory.fresh(0), at(0), asks(mine.version()));
        assertThat(after(state, alike).claim()).isEqualTo(B2);
    }

    private static Input asks(long version) {
        return new Input.Received(new GroupMessage.Propose("b", "files", B2, version, "run:0", Optional.empty()));
    }

    @Test
    void abortsFailoverStartedUnderOlderDefinition() {
        GroupState state = heldByA(group(NONE));
        Decision begun = MemberRules.on(B, state, OneMember.settledMemory(), at(0), new Input.Request("w", failover()));
        GroupDefinition both = group(NONE).towards(witness(0));
        Decision told = MemberRules.on(
                B,
                state,
                begun.memory(),
                at(100),
                new Input.Received(new GroupMessage.Definition("w", "files", both, A1)));
        Decision refused = MemberRules.on(B, after(state, told), told.memory(), at(500), assessed(state));
        assertThat(answer(refused).exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(answer(refused)).satisfies(Says.refusal("definition changed"));
        assertThat(after(after(state, told), refused).claim()).isEqualTo(A1);
    }
}
