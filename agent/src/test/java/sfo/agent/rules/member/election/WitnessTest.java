package sfo.agent.rules.member.election;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.A1;
import static sfo.agent.rules.member.Voting.NOON;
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
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import sfo.agent.rules.MakeFacts;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.MemberRules;
import sfo.agent.rules.member.MemberStatus;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Terms;
import sfo.protocol.peer.GroupMessage;
import sfo.testing.Make;

/** A witness votes like a member, but never serves the group. */
@Timeout(20)
class WitnessTest {
    private static final Member A = member("a");
    private static final Member B = member("b");
    private static final Member W = member("w");
    private static final Operator ROOT = new Operator(0, "root", "");
    private static final Claim B1 = new Claim(1, "b", "another");
    private static final long VERSION = group(Voting.NONE).version();

    private static Decision on(Member me, GroupState state, Decision before, long millis, Input input) {
        return MemberRules.on(me, state, before.memory(), at(millis), input);
    }

    private static Decision first(Member me, GroupState state, long millis, Input input) {
        return MemberRules.on(me, state, Memory.fresh(0), at(millis), input);
    }

    @Test
    void requiresWitnessVoteForFailoverOfPair() {
        GroupState state = heldByA(group(witness(0)));
        Decision begun = first(B, state, 10_000, new Input.Request("w", failover()));
        Decision asks = on(B, state, begun, 10_500, assessed(state));
        assertThat(sent(asks, "w")).hasSize(1).allSatisfy(message -> {
            GroupMessage.Propose asked = (GroupMessage.Propose) message;
            assertThat(asked.claim())
                    .extracting(Claim::generation, Claim::appliance)
                    .containsExactly(2L, "b");
            assertThat(asked.definitionVersion()).isEqualTo(VERSION);
        });
        assertThat(asks.events()).isEmpty();
        Claim claim = ((GroupMessage.Propose) sent(asks, "w").get(0)).claim();

        Decision refused = on(B, state, asks, 18_100, new Input.Tick());
        assertThat(answer(refused).exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(answer(refused).reasons()).singleElement().satisfies(reason -> {
            assertThat(reason.code()).isEqualTo("NO-MAJORITY");
            assertThat(reason.text()).contains("1 of 3", "2 are required");
            assertThat(reason.mend()).contains("--override");
        });

        Decision claimed = on(B, state, asks, 11_000, new Input.Received(Make.acknowledge("w", "files", claim, claim)));
        assertThat(after(state, claimed).claim()).isEqualTo(claim);
        Decision stranger =
                on(B, state, asks, 11_000, new Input.Received(Make.acknowledge("z", "files", claim, claim)));
        assertThat(stranger.events()).isEmpty();
    }

    @Test
    void checkPredictsNoFailoverWithoutWitnessVote() {
        GroupState state = heldByA(group(witness(0)));
        Input checked = new Input.Assessed(
                "c", new OperatorRequest.Check(), ((Input.Assessed) assessed(state)).assessment(), "");

        assertThat(answer(first(B, state, 10_000, checked)).reasons())
                .extracting(Reason::code)
                .containsExactly("NO-MAJORITY");

        Decision heard = first(B, state, 9_900, says("w", A1, VERSION, Map.of("b", "run:9800000000")));
        assertThat(answer(on(B, state, heard, 10_000, checked)).exit()).isEqualTo(ExitCode.DONE);
    }

    @Test
    void renewsLeaseWithWitnessAloneWhilePeerIsDown() {
        GroupState state = servedByA(group(witness(5)));
        Decision heard = first(A, state, 2_500, says("w", A1, VERSION, Map.of("a", "run:2000000000")));
        assertThat(passes(heard)).containsExactly(7_000_000_000L);
        Decision later = on(A, state, heard, 7_100, new Input.Tick());
        assertThat(passes(later)).isEmpty();
        assertThat(MemberStatus.waitsFor(A, state, later.memory(), at(7_100).nanos()))
                .contains("paused", "majority of voters");
    }

    @Test
    void votesOnlyAfterConfirmedLeaseExpires() {
        GroupState state = heldByA(group(witness(5)));
        Decision heard = first(W, state, 10_000, says("a", A1, VERSION, Map.of()));
        Claim b2 = Voting.B2;
        Input asked = new Input.Received(
                new GroupMessage.Propose("b", "files", b2, VERSION, "run:16000000000", Optional.empty()));
        Decision early = on(W, state, heard, 16_249, asked);
        assertThat(sent(early, "b")).containsExactly(Voting.refusal(Vote.ACTIVE_MAY_SERVE, "w", b2, A1));
        // a stale proposal, for example one queued while this appliance was frozen
        assertThat(on(W, state, early, 21_000, asked).events()).isEmpty();
        Decision late = on(W, state, early, 16_250, asked);
        assertThat(after(state, late).claim()).isEqualTo(b2);
        assertThat(sent(late, "b")).contains(Make.acknowledge("w", "files", b2, b2));
    }

    @Test
    void confirmsRebootedActiveApplianceWhilePeerIsDown() {
        GroupState booted =
                heldByA(group(witness(0))).apply(new GroupEvent.Serving(3, "files-1", "the boot before", NOON));
        Decision heard = first(A, booted, 1_000, says("w", A1, VERSION, Map.of("a", "run:900000000")));
        assertThat(heard.effects())
                .anyMatch(act -> act instanceof MemberEffect.Saga s
                        && s.order() instanceof SagaRequest.Open o
                        && o.kind() == SagaEvent.Kind.RESUME);
        Decision other = first(A, booted, 1_000, says("w", Voting.B2, VERSION, Map.of("a", "run:900000000")));
        assertThat(after(booted, other).claim()).isEqualTo(Voting.B2);
        assertThat(other.effects())
                .noneMatch(act -> act instanceof MemberEffect.Saga s && s.order() instanceof SagaRequest.Open);
    }

    static Stream<OperatorRequest> memberOnlyRequests() {
        UnaryOperator<GroupDefinition> same = d -> d;
        return Stream.of(
                failover(),
                new OperatorRequest.Undo(new Requests.Undo("files", false, false, false), ROOT),
                MakeFacts.resume(ROOT),
                new OperatorRequest.Change(same, "", ROOT),
                new OperatorRequest.Destroy(ROOT),
                new OperatorRequest.Check(),
                new OperatorRequest.ShowPlan(false));
    }

    @ParameterizedTest
    @MethodSource("memberOnlyRequests")
    void refusesMemberOnlyRequests(OperatorRequest request) {
        Decision decision = first(W, heldByA(group(witness(0))), 0, new Input.Request("w", request));
        assertThat(answer(decision).exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(answer(decision).text()).contains("w is a witness", "on a or b");
        assertThat(answer(decision).reasons()).extracting(Reason::code).containsExactly("WITNESS");
        assertThat(decision.events()).isEmpty();
        assertThat(decision.memory().operation()).isEmpty();
    }

    @Test
    void refusesToResolveConflictingClaims() {
        GroupState state = heldByA(group(witness(0))).apply(new GroupEvent.ConflictFound(3, B1, NOON));
        Decision decision = first(W, state, 0, new Input.Request("w", new OperatorRequest.Resolve(ROOT)));
        assertThat(answer(decision).exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(decision.events()).isEmpty();
    }

    /**
     * After losing its journal, a witness waits for other voters. If one of them is gone permanently, the operator must
     * be able to end the wait.
     */
    @Test
    void votesAgainAfterResolveFollowingJournalLoss() {
        GroupState state = heldByA(group(witness(0))).apply(new GroupEvent.Abstained(3, "its journal was lost", NOON));
        Decision decision = first(W, state, 0, new Input.Request("w", new OperatorRequest.Resolve(ROOT)));
        assertThat(answer(decision).exit()).isEqualTo(ExitCode.DONE);
        assertThat(after(state, decision).abstains()).isFalse();
    }

    @Test
    void doesNotProbeActiveAppliance() {
        GroupState state = heldByA(group(witness(0)));
        assertThat(first(W, state, 0, says("a", A1, VERSION, Map.of())).effects())
                .noneMatch(MemberEffect.ExpectHeartbeat.class::isInstance);
        assertThat(first(W, state, 0, new Input.HeartbeatMissed("a")).effects())
                .noneMatch(MemberEffect.Probe.class::isInstance);
        assertThat(first(B, state, 0, says("a", A1, VERSION, Map.of())).effects())
                .anyMatch(MemberEffect.ExpectHeartbeat.class::isInstance);
    }

    private static Input told(GroupDefinition definition) {
        return new Input.Received(new GroupMessage.Definition("a", "files", definition, A1));
    }

    @Test
    void abstainsAfterJournalLossButNotWhenNewlyAdded() {
        Decision lost = first(W, GroupState.EMPTY, 0, told(group(witness(0))));
        assertThat(after(GroupState.EMPTY, lost).abstains()).isTrue();
        Decision fresh = first(W, GroupState.EMPTY, 0, told(group(Voting.NONE).towards(witness(0))));
        assertThat(after(GroupState.EMPTY, fresh).abstains()).isFalse();
        assertThat(after(GroupState.EMPTY, fresh).claim()).isEqualTo(A1);

        GroupState state = after(GroupState.EMPTY, lost);
        Decision a = on(W, state, lost, 1_000, says("a", A1, VERSION, Map.of("w", "run:900000000")));
        assertThat(a.events()).noneMatch(GroupEvent.CaughtUp.class::isInstance);
        Decision b = on(W, state, a, 1_100, says("b", A1, VERSION, Map.of("w", "run:900000000")));
        assertThat(b.events()).anyMatch(GroupEvent.CaughtUp.class::isInstance);
    }

    /**
     * A new witness must wait a full lease period before voting, because its heartbeats confirm the active appliance's
     * lease. For an existing witness, receiving a definition does not restart the wait, because a definition is not a
     * heartbeat.
     */
    @Test
    void waitsFullLeaseBeforeVotingOnlyWhenNewlyAdded() {
        GroupDefinition more =
                group(new Terms(List.of(), Optional.of(new Lease(5)))).towards(witness(5));
        Decision told = first(W, GroupState.EMPTY, 60_000, told(more));
        GroupState fresh = after(GroupState.EMPTY, told);
        Decision early = on(W, fresh, told, 66_249, asked(more, 66_200));
        assertThat(after(fresh, early).claim()).isEqualTo(A1);
        Decision late = on(W, fresh, early, 66_250, asked(more, 66_200));
        assertThat(after(fresh, late).claim()).isEqualTo(Voting.B2);

        GroupState voted = heldByA(group(witness(5)));
        GroupDefinition longer = group(witness(5)).towards(witness(20));
        Decision changed = first(W, voted, 60_000, told(longer));
        GroupState knows = after(voted, changed);
        Decision votes = on(W, knows, changed, 60_100, asked(longer, 60_000));
        assertThat(after(knows, votes).claim()).isEqualTo(Voting.B2);
    }

    /** A proposal from b, which recently received a heartbeat from the witness. */
    private static Input asked(GroupDefinition by, long heardMillis) {
        return new Input.Received(new GroupMessage.Propose(
                "b", "files", Voting.B2, by.version(), "run:" + heardMillis * 1_000_000, Optional.empty()));
    }

    @Test
    void stopsHeartbeatsWhenRemovedAndResumesWhenAddedAgain() {
        GroupState voted = heldByA(group(witness(0)));
        GroupDefinition without = group(witness(0)).towards(Voting.NONE).settled();
        Decision told = first(W, voted, 0, told(without));
        GroupState out = after(voted, told);
        assertThat(out.definition()).contains(without);
        Decision tick = on(W, out, told, 1_000, new Input.Tick());
        assertThat(tick.effects()).isEmpty();
        assertThat(on(W, out, told, 1_000, new Input.Mirrors(List.of())).effects())
                .isEmpty();
        assertThat(on(W, out, told, 1_000, says("a", A1, without.version(), Map.of()))
                        .effects())
                .as("the witness already has the current definition")
                .isEmpty();
        assertThat(answers(on(W, out, told, 1_000, new Input.Request("w", failover()))))
                .isTrue();

        Decision again = on(W, out, tick, 2_000, says("a", A1, without.version() + 1, Map.of()));
        assertThat(sent(again, "a")).containsExactly(new GroupMessage.AskDefinition("w", "files"));
        Decision back = on(W, out, again, 2_100, told(without.towards(witness(0))));
        assertThat(sent(back, "b")).anyMatch(GroupMessage.Beat.class::isInstance);
    }

    @Test
    void createsGroupOnlyAfterWitnessStoresDefinition() {
        GroupDefinition made = group(witness(0));
        OperatorRequest create = new OperatorRequest.Create(made, ROOT);
        Decision begun = first(A, GroupState.EMPTY, 0, new Input.Request("w", create));
        assertThat(List.of(sent(begun, "b").size(), sent(begun, "w").size())).containsExactly(1, 1);
        Decision one = on(A, GroupState.EMPTY, begun, 10, kept("b"));
        assertThat(one.events()).isEmpty();
        Decision both = on(A, GroupState.EMPTY, one, 20, kept("w"));
        assertThat(after(GroupState.EMPTY, both).definition()).contains(made);
    }

    private static Input kept(String by) {
        return new Input.Received(new GroupMessage.DefinitionKept(by, "files", VERSION, Optional.empty()));
    }
}
