package sfo.agent.rules.member.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.after;
import static sfo.agent.rules.member.Voting.at;
import static sfo.agent.rules.member.Voting.failover;
import static sfo.agent.rules.member.Voting.member;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.MemberRules;
import sfo.agent.rules.member.MemberStatus;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.election.Vote;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.peer.Hello;
import sfo.testing.Make;

/** Lease rules on the active appliance and on the survivor, one decision at a time. */
@Timeout(20)
class LeaseMachineTest {
    private static final Instant NOON = Instant.parse("2026-05-04T12:00:00Z");
    private static final Claim A1 = Sample.claim(1, "a");
    private static final Member A = member("a");
    private static final Member B = member("b");

    private static GroupState knows(Optional<Lease> lease) {
        return GroupState.EMPTY
                .apply(new GroupEvent.Defined(1, Sample.group().withLease(lease), NOON))
                .apply(new GroupEvent.ClaimKnown(2, A1, "created", NOON));
    }

    private static GroupState leased() {
        return knows(Optional.of(new Lease(5)));
    }

    private static GroupState serving(GroupState state) {
        return state.apply(new GroupEvent.Serving(state.ordinal() + 1, "files-1", "boot", NOON));
    }

    private static Input beat(String from, Claim claim, Map<String, String> heard, boolean bound) {
        boolean serves = claim.appliance().equals(from);
        return new Input.Received(new Beat(
                from,
                "files",
                "boot-" + from,
                1,
                claim,
                serves,
                !serves,
                List.of(),
                List.of(),
                "m",
                heard,
                false,
                bound,
                "",
                "",
                Optional.empty(),
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                Optional.empty(),
                Optional.empty()));
    }

    private static List<MemberEffect.PassUntil> passes(Decision decision) {
        return decision.effects().stream()
                .filter(MemberEffect.PassUntil.class::isInstance)
                .map(MemberEffect.PassUntil.class::cast)
                .toList();
    }

    @Test
    void renewsOwnLeaseOnlyUntilFirstConfirmation() {
        GroupState state = serving(leased());
        Decision alone = MemberRules.on(A, state, Memory.fresh(0), at(1_000), new Input.Tick());
        assertThat(passes(alone)).extracting(MemberEffect.PassUntil::nanos).containsExactly(6_000_000_000L);

        Decision confirmed = MemberRules.on(
                A, state, alone.memory(), at(2_500), beat("b", A1, Map.of("a", "run:2000000000"), false));
        assertThat(confirmed.events()).contains(new GroupEvent.Leased(4, A1, NOON.plusMillis(2_500)));
        assertThat(passes(confirmed)).extracting(MemberEffect.PassUntil::nanos).containsExactly(7_000_000_000L);

        GroupState bound = after(state, confirmed);
        Decision tick = MemberRules.on(A, bound, confirmed.memory(), at(3_000), new Input.Tick());
        assertThat(passes(tick)).isEmpty();
        assertThat(MemberStatus.waitsFor(A, bound, tick.memory(), 6_999_999_999L))
                .isEmpty();
        assertThat(MemberStatus.waitsFor(A, bound, tick.memory(), 7_000_000_000L))
                .contains("paused");
        assertThat(passes(MemberRules.on(A, bound, Memory.fresh(0), at(9_000), new Input.Tick())))
                .as("after an agent restart")
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"2, true", "3, true", "4, false"})
    void aShortLeaseIsConfirmedTwiceASecondAndAtOnce(int seconds, boolean isShort) {
        GroupState known = knows(Optional.of(new Lease(seconds)));
        Decision tick = MemberRules.on(A, serving(known), Memory.fresh(0), at(1_000), new Input.Tick());
        assertThat(tick.effects().contains(new MemberEffect.WakeIn(500))).isEqualTo(isShort);
        assertThat(sends(MemberRules.on(A, serving(known), tick.memory(), at(1_500), new Input.Wake())))
                .isEqualTo(isShort);

        Decision first = MemberRules.on(B, known, Memory.fresh(0), at(1_000), beat("a", A1, Map.of(), false));
        assertThat(sends(MemberRules.on(
                        B, after(known, first), first.memory(), at(1_500), beat("a", A1, Map.of(), false))))
                .isEqualTo(isShort);
    }

    private static boolean sends(Decision decision) {
        return decision.effects().stream()
                .anyMatch(effect -> effect instanceof MemberEffect.Send send && send.message() instanceof Beat);
    }

    @Test
    void doesNothingWithoutLease() {
        GroupState state = serving(knows(Optional.empty()));
        Decision heard = MemberRules.on(A, state, Memory.fresh(0), at(100), beat("b", A1, Map.of("a", "run:0"), false));
        assertThat(passes(heard)).isEmpty();
        assertThat(heard.events()).isEmpty();
    }

    private static Decision assessed(GroupState state, Memory memory, long millis) {
        return MemberRules.on(B, state, memory, at(millis), assessed(state, failover()));
    }

    /** An assessment with no blocking reasons. */
    private static Input assessed(GroupState state, OperatorRequest what) {
        Assessment dead = new Assessment(state.definition().orElseThrow(), "a", List.of(), Optional.empty());
        return new Input.Assessed("w", what, Optional.of(dead), "");
    }

    private static boolean claims(Decision decision) {
        return decision.events().stream()
                .anyMatch(e -> e instanceof GroupEvent.ClaimKnown c
                        && c.claim().appliance().equals("b"));
    }

    @Test
    void delaysFailoverUntilLeaseHasExpired() {
        Decision heard = MemberRules.on(B, leased(), Memory.fresh(0), at(10_000), beat("a", A1, Map.of(), true));
        GroupState state = after(leased(), heard);
        assertThat(state.leased()).isEqualTo(A1);
        Decision begun = MemberRules.on(B, state, heard.memory(), at(11_000), new Input.Request("w", failover()));
        Decision waits = assessed(state, begun.memory(), 11_500);
        assertThat(claims(waits)).isFalse();
        // The wait is the 5 s lease plus 1.25 s for clock drift.
        Decision early = MemberRules.on(B, state, waits.memory(), at(16_249), new Input.Tick());
        assertThat(claims(early)).isFalse();
        assertThat(claims(MemberRules.on(B, after(state, early), early.memory(), at(16_250), new Input.Tick())))
                .isTrue();
    }

    @Test
    void refusesFailoverWhenLeaseStateIsUnknown() {
        Decision heard = MemberRules.on(B, leased(), Memory.fresh(0), at(10_000), beat("a", A1, Map.of(), false));
        Decision begun = MemberRules.on(B, leased(), heard.memory(), at(20_000), new Input.Request("w", failover()));
        Decision refused = assessed(leased(), begun.memory(), 20_500);
        Answer answer = refused.effects().stream()
                .filter(MemberEffect.Reply.class::isInstance)
                .map(act -> ((MemberEffect.Reply) act).answer())
                .findFirst()
                .orElseThrow();
        assertThat(answer.reasons()).extracting(Reason::code).containsExactly("LEASE-UNKNOWN");
        assertThat(claims(refused)).isFalse();
        // a check reports the same reason
        assertThat(checked(leased())).extracting(Reason::code).containsExactly("LEASE-UNKNOWN");
        Decision bound = MemberRules.on(B, leased(), Memory.fresh(0), at(10_000), beat("a", A1, Map.of(), true));
        assertThat(checked(after(leased(), bound))).isEmpty();
    }

    private static List<Reason> checked(GroupState state) {
        Input asked = assessed(state, new OperatorRequest.Check());
        return MemberRules.on(B, state, Memory.fresh(0), at(20_000), asked).effects().stream()
                .filter(MemberEffect.Reply.class::isInstance)
                .flatMap(act -> ((MemberEffect.Reply) act).answer().reasons().stream())
                .toList();
    }

    @Test
    void repeatsProposalWhileVoterWaitsForLease() {
        GroupDefinition two = Sample.group();
        GroupDefinition three = Make.groupDefinition(
                "files",
                1,
                "a",
                List.of("a", "b", "c"),
                two.interfaces(),
                List.of(),
                List.of(),
                Optional.of(new Lease(5)));
        GroupState state = GroupState.EMPTY
                .apply(new GroupEvent.Defined(1, three, NOON))
                .apply(new GroupEvent.ClaimKnown(2, A1, "created", NOON))
                .apply(new GroupEvent.Leased(3, A1, NOON));
        Decision begun = MemberRules.on(B, state, Memory.fresh(0), at(1_000), new Input.Request("w", failover()));
        Decision waits = assessed(state, begun.memory(), 1_500);
        Decision votes = MemberRules.on(B, state, waits.memory(), at(6_500), new Input.Tick());
        Decision again = MemberRules.on(B, state, votes.memory(), at(7_500), new Input.Tick());
        assertThat(again.effects())
                .as("the proposal is repeated, not abandoned")
                .anyMatch(act -> act instanceof MemberEffect.Send s && s.message() instanceof GroupMessage.Propose)
                .noneMatch(MemberEffect.Reply.class::isInstance);
    }

    @Test
    void preparesTheSagaOnceShortlyBeforeTheLeaseExpires() {
        OneMember b = OneMember.of("b", LEASED, A1).stored(n -> new GroupEvent.Leased(n, A1, NOON));
        b.at(1_000).wants(OneMember.failover()).proved(OneMember.failover(), "a");
        assertThat(b.at(4_000).tick().orders()).isEmpty();
        assertThat(b.at(5_500).tick().orders())
                .extracting(MemberEffect.Saga::order)
                .singleElement()
                .isInstanceOf(SagaRequest.Prepare.class);
        assertThat(b.at(6_000).tick().orders()).isEmpty();
        assertThat(b.at(6_500).tick().opened().order().claim().appliance()).isEqualTo("b");
    }

    @Test
    void withholdsVoteUntilConfirmedLeaseExpires() {
        Decision heard = MemberRules.on(B, leased(), Memory.fresh(0), at(10_000), beat("a", A1, Map.of(), true));
        GroupState state = after(leased(), heard);
        LongFunction<Input> proposal =
                millis -> new Input.Received(Voting.proposal(Sample.claim(2, "c"), state, millis));
        Decision early = MemberRules.on(B, state, heard.memory(), at(12_000), proposal.apply(12_000));
        assertThat(early.effects())
                .contains(new MemberEffect.Send(
                        "c", Voting.refusal(Vote.ACTIVE_MAY_SERVE, "b", Sample.claim(2, "c"), A1)));
        Decision late = MemberRules.on(B, state, early.memory(), at(17_000), proposal.apply(17_000));
        assertThat(after(state, late).claim()).isEqualTo(Sample.claim(2, "c"));
    }

    /**
     * Five members: c has just renewed a's lease, and d has not. So d votes for b, and c learns b's claim from d before
     * b asks c for its vote.
     */
    @Test
    void withholdsVoteForRelayedClaimUntilLeaseExpires() {
        GroupDefinition five = Sample.members("a", "b", "c", "d", "e").withLease(Optional.of(new Lease(5)));
        Claim b2 = Sample.claim(2, "b");
        OneMember c = OneMember.of("c", five, A1).at(10_000).on(beat("a", A1, Map.of(), true));
        c.at(11_000).on(beat("d", b2, Map.of(), false));
        assertThat(c.state.claim()).isEqualTo(b2);
        assertThat(c.at(12_000).isAskedFor(b2).effects(MemberEffect.Send.class))
                .contains(new MemberEffect.Send("b", Voting.refusal(Vote.ACTIVE_MAY_SERVE, "c", b2, Claim.NONE)));
        // The wait is the 5 s lease plus 1.25 s for clock drift.
        assertThat(c.at(16_249).isAskedFor(b2).effects(MemberEffect.Send.class))
                .contains(new MemberEffect.Send("b", Voting.refusal(Vote.ACTIVE_MAY_SERVE, "c", b2, Claim.NONE)));
        assertThat(c.at(16_250).isAskedFor(b2).effects(MemberEffect.Send.class))
                .contains(new MemberEffect.Send("b", Make.acknowledge("c", "files", b2, b2)));
    }

    /** If a voter confirmed a second appliance during the first one's lease, both could hold a valid lease at once. */
    @Test
    void confirmsNoOtherApplianceDuringLeaseButVotesForItsOwner() {
        GroupDefinition five = Sample.members("a", "b", "c", "d", "e").withLease(Optional.of(new Lease(5)));
        Claim b2 = Sample.claim(2, "b");
        OneMember c = OneMember.of("c", five, A1).at(10_000).on(beat("a", A1, Map.of(), true));
        assertThat(c.tick().beat("a").abstains()).isFalse();
        c.at(11_000).on(beat("b", b2, Map.of(), false));
        assertThat(c.state.claim()).isEqualTo(b2);
        // The wait is the 5 s lease plus 1.25 s for clock drift.
        assertThat(c.at(16_249).tick().beat("b").abstains()).isTrue();
        assertThat(c.at(17_250).tick().beat("b").abstains()).isFalse();

        OneMember again = OneMember.of("c", five, A1).at(10_000).on(beat("a", A1, Map.of(), true));
        Claim a3 = Sample.claim(3, "a");
        assertThat(again.at(11_000).isAskedFor(a3).effects(MemberEffect.Send.class))
                .as("the candidate's own lease is not waited for")
                .contains(new MemberEffect.Send("a", Make.acknowledge("c", "files", a3, a3)));
    }

    /** If b kept waiting, it would wait for the lease of the new active appliance, which is alive. */
    @Test
    void abortsLeaseWaitWhenAnotherMemberTakesOver() {
        GroupDefinition three = Sample.members("a", "b", "c").withLease(Optional.of(new Lease(5)));
        OneMember b = OneMember.of("b", three, A1).at(10_000).on(beat("a", A1, Map.of(), true));
        b.at(11_000).wants(OneMember.failover()).proved(OneMember.failover(), "a");
        assertThat(b.answered()).isEmpty();
        Claim c2 = Sample.claim(2, "c");
        b.at(12_000).on(beat("c", c2, Map.of(), true)).tick();
        assertThat(b.answer().exit()).isEqualTo(ExitCode.BUSY);
        assertThat(b.answer().text()).contains("another claim came first: " + c2.tag());
    }

    /** The journal stores the claim, but not the time of the last confirmation. */
    @Test
    void waitsFullLeaseAfterAgentRestart() {
        GroupDefinition five = Sample.members("a", "b", "c", "d", "e").withLease(Optional.of(new Lease(5)));
        OneMember c = OneMember.of("c", five, A1).at(10_000).restarted().on(new Input.JournalRead());
        c.at(11_000).on(beat("b", Sample.claim(2, "b"), Map.of(), false));
        assertThat(c.at(16_249).tick().beat("b").abstains()).isTrue();
        assertThat(c.at(17_250).tick().beat("b").abstains()).isFalse();
    }

    /** If appliance a voted now, b could open the address while a is still closing it. */
    @Test
    void withholdsVoteWhileReleasingGroup() {
        GroupDefinition five = Sample.members("a", "b", "c", "d", "e");
        Claim b2 = Sample.claim(2, "b");
        OneMember a = OneMember.serving("a", five, A1).at(1_000).on(beat("d", b2, Map.of(), false));
        assertThat(a.state.openOperation()).as("a is releasing the group").isPresent();
        assertThat(a.isAskedFor(b2).effects(MemberEffect.Send.class))
                .contains(new MemberEffect.Send("b", Voting.refusal(Vote.SERVING, "a", b2, Claim.NONE)));
    }

    // --- the active appliance

    private static final GroupDefinition LEASED = Sample.group().withLease(Optional.of(new Lease(5)));

    private static OneMember holder() {
        return OneMember.serving("a", LEASED, A1).stored(n -> new GroupEvent.Leased(n, A1, NOON));
    }

    /** A heartbeat from b that confirms the heartbeat that appliance a sent at {@code millis}. */
    private static Beat heardAt(long millis) {
        return Make.beat(
                "b",
                "files",
                "boot-b",
                3,
                A1,
                false,
                true,
                List.of(),
                List.of(),
                "m",
                Map.of("a", "run:" + millis * 1_000_000),
                false);
    }

    private static List<Long> until(OneMember member) {
        return member.effects(MemberEffect.PassUntil.class).stream()
                .map(act -> act.nanos() / 1_000_000)
                .toList();
    }

    @Test
    void passesTrafficOnlyWhileConfirmationIsValid() {
        OneMember a = holder();
        assertThat(until(a.at(1_000).tick()))
                .as("no renewal without a confirmation")
                .isEmpty();
        a.at(1_500).hears(heardAt(1_000));
        assertThat(a.effects(MemberEffect.PassUntil.class))
                .containsExactly(new MemberEffect.PassUntil(LEASED, 6_000_000_000L));
        assertThat(until(a.hears(heardAt(1_400))))
                .as("too small an extension to start a process")
                .isEmpty();
        assertThat(until(a.hears(heardAt(1_401)))).containsExactly(6_401L);
        OneMember late = holder();
        assertThat(until(late.at(6_000).hears(heardAt(1_000))))
                .as("the confirmation has already expired")
                .isEmpty();
        assertThat(until(late.at(5_999).hears(heardAt(1_000)))).containsExactly(6_000L);
    }

    @Test
    void doesNotRenewLeaseWhenIdleSupersededOrInConflict() {
        OneMember idle = OneMember.of("a", LEASED, A1);
        assertThat(until(idle.at(1_500).hears(heardAt(1_000)))).isEmpty();
        assertThat(idle.memory.lease().passUntil()).isEqualTo(1_500_000_000L);

        OneMember begins = OneMember.of("a", LEASED, A1)
                .stored(n -> new GroupEvent.OperationOpened(n, "files-1", Optional.empty(), NOON, false));
        assertThat(until(begins.at(1_500).hears(heardAt(1_000))))
                .as("renewed while the group starts")
                .containsExactly(6_000L);

        OneMember superseded = holder().stored(n -> new GroupEvent.ClaimKnown(n, Sample.claim(2, "b"), "", NOON));
        assertThat(until(superseded.at(1_500).tick())).isEmpty();
        assertThat(superseded.memory.lease().passUntil()).isEqualTo(1_500_000_000L);

        OneMember conflict = holder().at(1_500).hears(heardAt(1_000));
        conflict.stored(n -> new GroupEvent.ConflictFound(n, Sample.claim(1, "b"), NOON));
        assertThat(until(conflict.at(3_500).hears(heardAt(3_000)))).isEmpty();
        assertThat(conflict.memory.lease().passUntil())
                .as("the granted lease runs out")
                .isEqualTo(6_000_000_000L);

        OneMember gone = holder().stored(n -> new GroupEvent.Destroyed(n, NOON));
        assertThat(until(gone.at(1_500).tick())).isEmpty();
    }

    @Test
    void storesAndAnnouncesLeaseOnFirstConfirmation() {
        OneMember a = OneMember.serving("a", LEASED, A1);
        a.at(100).tick();
        assertThat(a.beat("b").leased()).isFalse();
        assertThat(until(a)).containsExactly(5_100L);
        a.at(1_500).hears(heardAt(1_000));
        assertThat(a.events()).containsExactly(new GroupEvent.Leased(6, A1, a.wall()));
        assertThat(a.at(2_000).tick().beat("b").leased()).isTrue();
        assertThat(a.hears(heardAt(1_900)).events()).as("stored once").isEmpty();
        assertThat(OneMember.of("a", LEASED, A1)
                        .stored(n -> new GroupEvent.Leased(n, A1, NOON))
                        .tick()
                        .beat("b")
                        .leased())
                .as("a is not serving")
                .isFalse();
    }

    @Test
    void bindsOnlyOwnerOfReturnedClaimToLease() {
        Claim given = Claim.givenBack(3, "a", "x");
        OneMember a = OneMember.of("a", LEASED, A1);
        a.hears(new GroupMessage.Definition("b", "files", LEASED, given));
        assertThat(a.state.leased()).isEqualTo(given);
        OneMember b = OneMember.of("b", LEASED, A1);
        b.hears(new GroupMessage.Definition("a", "files", LEASED, given));
        assertThat(b.state.leased()).isEqualTo(Claim.NONE);
        OneMember without = OneMember.of("a", Sample.group(), A1);
        without.hears(new GroupMessage.Definition("b", "files", Sample.group(), given));
        assertThat(without.state.leased()).isEqualTo(Claim.NONE);
    }

    @Test
    void learnsLeaseOnlyFromHeartbeatWithCurrentClaim() {
        OneMember b = OneMember.of("b", LEASED, Sample.claim(2, "a"));
        b.on(beat("a", A1, Map.of(), true));
        assertThat(b.state.leased()).as("of an earlier claim").isEqualTo(Claim.NONE);
        b.on(beat("a", Sample.claim(2, "a"), Map.of(), true));
        assertThat(b.state.leased()).isEqualTo(Sample.claim(2, "a"));
    }

    @Test
    void reportsPauseOnlyWhenOwnLeaseHasExpired() {
        OneMember a = holder().at(1_500).hears(heardAt(1_000));
        assertThat(a.at(5_999).waitsFor()).isEmpty();
        assertThat(a.at(6_000).waitsFor())
                .startsWith("paused")
                .contains("lease has expired", "sfo resume files --override");
        assertThat(OneMember.of("b", LEASED, A1).at(60_000).waitsFor()).isEmpty();
        assertThat(OneMember.serving("a", Sample.group(), A1).at(60_000).waitsFor())
                .isEmpty();
    }

    @Test
    void suggestsOverrideWhenLeaseStateIsUnknown() {
        OneMember b = OneMember.of("b", LEASED, A1).at(60_000).wants(OneMember.failover());
        b.proved(OneMember.failover(), "a");
        assertThat(b.answer().reasons())
                .satisfiesExactly(
                        Says.reason("LEASE-UNKNOWN", Reason.Weight.BLOCKS, A1.tag(), "sfo failover files --override"));
    }

    @Test
    void countsLeaseWaitFromActiveAppliancesHeartbeatOnly() {
        OneMember b = OneMember.of("b", Sample.members("a", "b", "c").withLease(Optional.of(new Lease(5))), A1)
                .stored(n -> new GroupEvent.Leased(n, A1, NOON));
        b.at(1_000).on(beat("a", A1, Map.of(), true));
        b.at(6_000).on(beat("c", A1, Map.of(), false));
        b.at(7_249).isAskedFor(Sample.claim(2, "c"));
        assertThat(b.state.claim()).isEqualTo(A1);
        b.at(7_250).isAskedFor(Sample.claim(2, "c"));
        assertThat(b.state.claim()).isEqualTo(Sample.claim(2, "c"));
    }

    private static OneMember pausedAndAsked(Optional<String> override, Map<String, Hello.GroupClaim> answers) {
        return holder().at(1_500)
                .hears(heardAt(1_000))
                .at(10_000)
                .tick()
                .wants(new OperatorRequest.Resume(OneMember.ROOT, List.of(), override, false))
                .on(new Input.PeerClaims("w", answers));
    }

    @Test
    void anOverrideRenewsTheLeaseAloneUntilAMajorityConfirmsIt() {
        OneMember a = pausedAndAsked(Optional.of("b is off"), Map.of());
        assertThat(a.effects(MemberEffect.PassUntil.class)).hasSize(1);
        assertThat(a.orders()).as("nothing is restarted").isEmpty();
        assertThat(a.at(11_000).tick().answer().exit()).isEqualTo(ExitCode.DONE);
        assertThat(a.at(20_000).restarted().tick().effects(MemberEffect.PassUntil.class))
                .hasSize(1);

        a.at(21_500).hears(heardAt(21_000));
        assertThat(a.at(30_000).tick().effects(MemberEffect.PassUntil.class)).isEmpty();
    }

    @Test
    void anExpiredLeaseIsNotRenewedAloneWithoutAnOverride() {
        OneMember a = pausedAndAsked(Optional.empty(), Map.of()).at(15_000).tick();
        assertThat(a.answer().reasons()).extracting(Reason::code).containsExactly("NO-MAJORITY");
        assertThat(a.state.leased()).isEqualTo(A1);
    }

    @Test
    void anOverrideIsRefusedIfAPeerHasTakenOver() {
        OneMember a = pausedAndAsked(
                Optional.of("b is off"), Map.of("b", new Hello.GroupClaim("files", 1, Sample.claim(2, "b"), true)));
        assertThat(a.answer().reasons()).extracting(Reason::code).containsExactly("HELD-ELSEWHERE");
        assertThat(a.state.leased()).isEqualTo(A1);
    }
}
