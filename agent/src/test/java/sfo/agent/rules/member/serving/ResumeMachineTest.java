package sfo.agent.rules.member.serving;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.NOON;
import static sfo.agent.rules.Sample.claim;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.MakeFacts;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Requests.Undo;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Kind;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.peer.Hello;
import sfo.protocol.plan.Facts;
import sfo.testing.Make;

/** Invariant I7: a group resumes after confirmation, on request, or after a failed undo. Also covers resolve. */
@Timeout(20)
class ResumeMachineTest {
    private static final Claim A1 = claim(1, "a");
    private static final Claim B2 = claim(2, "b");
    private static final GroupDefinition GROUP = Sample.group();
    private static final OperatorRequest RESUME = MakeFacts.resume(OneMember.ROOT);
    private static final OperatorRequest.Resolve RESOLVE = new OperatorRequest.Resolve(OneMember.ROOT);

    /** The active appliance after a reboot. */
    private static OneMember back() {
        return OneMember.serving("a", GROUP, A1).booted("next").at(1_000);
    }

    private static Input claims(Map<String, Hello.GroupClaim> said) {
        return new Input.PeerClaims("w", said);
    }

    // --- automatic resume

    @Test
    void resumesUnderSameClaimOnceConfirmed() {
        OneMember a = back();
        assertThat(a.waitsFor()).contains("another member to confirm", "sfo resume files");
        a.hears(a.standsBy("b"));
        assertThat(a.opened().saga()).as("a second saga of that generation").isEqualTo("files-1.2");
        SagaRequest.Open open = a.opened().order();
        assertThat(open.kind()).isEqualTo(Kind.RESUME);
        assertThat(open.claim()).isEqualTo(A1);
        assertThat(open.by()).isEqualTo(new Operator(0, "agent", "b confirmed the claim"));
        assertThat(open.plan().from()).isEqualTo("a");
        assertThat(a.state.claim()).isEqualTo(A1);
        assertThat(a.state.returnsTo())
                .as("there is no appliance to return the claim to")
                .isEmpty();
    }

    @Test
    void retriesFailedResumeWithExponentialBackoff() {
        OneMember a = back();
        long[] waits = {10, 20, 40, 80, 160, 320, 320};
        for (int i = 0; i < waits.length; i++) {
            String saga = "files-1." + (i + 2);
            a.hears(a.standsBy("b"));
            assertThat(a.opened().saga()).isEqualTo(saga);
            a.ended(saga, OneMember.over(a.saga(saga, Kind.RESUME, "a"), Outcome.UNDONE, "no disk"));
            assertThat(a.answered()).as("no request is pending").isEmpty();
            assertThat(a.waitsFor()).contains("failed resume: no disk", "sfo resume files");
            a.at(a.millis + waits[i] * 1_000 - 1).hears(a.standsBy("b"));
            assertThat(a.orders()).as("%d s have not elapsed", waits[i]).isEmpty();
            a.at(a.millis + 1);
        }
        a.hears(a.standsBy("b"));
        a.ended("files-1.9", Kind.RESUME, "a", Outcome.DONE, "");
        assertThat(a.memory.resume().lastFailure()).isEmpty();
        assertThat(a.memory.resume().failures()).isZero();
        assertThat(a.state.servingSaga()).contains("files-1.9");
        assertThat(a.memory.resume().retryAt()).as("the backoff is reset").isEqualTo(a.millis * 1_000_000);
        assertThat(a.waitsFor()).isEmpty();
    }

    private static Beat hasWritesOfItsOwn(Map<String, String> heard) {
        return Make.beat(
                "b",
                "files",
                "boot-b",
                3,
                A1,
                false,
                true,
                List.of(Sample.mirror(Sync.SOLO, Optional.of(NOON))),
                List.of(),
                "m",
                heard,
                false);
    }

    @Test
    void waitsForOperatorWhenPeerHasStandaloneWrites() {
        OneMember a = back();
        a.hears(a.standsBy("b"));
        a.ended("files-1.2", OneMember.over(a.saga("files-1.2", Kind.RESUME, "a"), Outcome.UNDONE, "no disk"));
        a.at(20_000).hears(hasWritesOfItsOwn(a.standsBy("b").heard()));
        assertThat(a.orders()).as("the resume is not retried").isEmpty();
        assertThat(a.waitsFor()).contains("b has writes that a never received", "sfo resume files");
        OneMember serves = OneMember.serving("a", GROUP, A1);
        serves.hears(hasWritesOfItsOwn(Map.of()));
        assertThat(serves.waitsFor()).as("a is already serving").isEmpty();
    }

    // --- manual resume

    @Test
    void queriesAllPeersBeforeManualResume() {
        OneMember a = back().wants(RESUME);
        assertThat(a.effects()).containsExactly(new MemberEffect.AskClaims("w", List.of("b")));
        a.on(claims(Map.of()));
        assertThat(a.opened().order().kind()).isEqualTo(Kind.RESUME);
        assertThat(a.opened().order().by()).isEqualTo(OneMember.ROOT);
        assertThat(a.state.claim()).isEqualTo(A1);
        a.ended("files-1.2", Kind.RESUME, "a", Outcome.DONE, "");
        assertThat(a.answer().exit()).isEqualTo(ExitCode.DONE);
    }

    @Test
    void refusesResumeWhenClaimedElsewhereOrAlreadyServing() {
        OneMember a = back().wants(RESUME).on(claims(Map.of("b", new Hello.GroupClaim("files", 3, B2, true))));
        assertThat(a.answer()).satisfies(Says.refusedFor("HELD-ELSEWHERE", "serving", "on b, run: sfo status files"));
        assertThat(a.orders()).isEmpty();
        OneMember higher = back().wants(RESUME).on(claims(Map.of("b", new Hello.GroupClaim("files", 3, B2, false))));
        assertThat(higher.answer()).satisfies(Says.refusedFor("HELD-ELSEWHERE", B2.tag(), A1.tag()));

        assertThat(OneMember.serving("a", GROUP, A1).wants(RESUME).answer())
                .satisfies(Says.answer(ExitCode.REFUSED, "a is already serving"));
        assertThat(OneMember.of("b", GROUP, A1).wants(RESUME).answer())
                .satisfies(Says.refusedFor("WRONG-APPLIANCE", "appliance a"));
    }

    @Test
    void doesNotResumeOnStaleClaimResponses() {
        assertThat(back().on(claims(Map.of())).effects()).isEmpty();
        OneMember other = back().wants(RESUME).on(new Input.PeerClaims("another", Map.of()));
        assertThat(other.effects()).isEmpty();
        OneMember failover =
                OneMember.of("b", GROUP, A1).wants(OneMember.failover()).on(claims(Map.of()));
        assertThat(failover.effects()).isEmpty();

        OneMember lost = back().wants(RESUME).hears(Sample.busy("b", B2)).on(claims(Map.of()));
        assertThat(lost.answer().reasons()).extracting(Reason::code).containsExactly("WRONG-APPLIANCE");
        OneMember busy = OneMember.of("a", GROUP, A1)
                .wants(RESUME)
                .stored(n -> new GroupEvent.OperationOpened(n, "files-1", Optional.empty(), NOON, false))
                .on(claims(Map.of()));
        assertThat(busy.answer().reasons()).extracting(Reason::code).containsExactly("WRONG-APPLIANCE");
        assertThat(busy.orders()).isEmpty();
    }

    @Test
    void resumesAboveHighestClaimOnVolumes() {
        OneMember a = back();
        a.on(new Input.Mirrors(List.of(met(claim(1, "a")), met(claim(4, "b")))));
        a.wants(RESUME).on(claims(Map.of()));
        assertThat(a.state.claim().generation()).isEqualTo(5);
        assertThat(a.state.claim().appliance()).isEqualTo("a");
        assertThat(a.events()).contains(new GroupEvent.ClaimKnown(6, a.state.claim(), "resumed by root", a.wall()));
        assertThat(a.opened().saga()).isEqualTo("files-5");
        OneMember same = back();
        same.on(new Input.Mirrors(List.of(met(A1)))).wants(RESUME).on(claims(Map.of()));
        assertThat(same.state.claim()).isEqualTo(A1);
    }

    private static MirrorState met(Claim claim) {
        return new MirrorState("files", "tank", Role.IDLE, claim, Sync.CLEAN, Optional.of(NOON), 0, "", "");
    }

    @Test
    void createsNewClaimOnManualResumeUnderLease() {
        OneMember a = OneMember.serving("a", GROUP.withLease(Optional.of(new Lease(5))), A1)
                .booted("next")
                .wants(RESUME)
                .on(claims(Map.of()));
        assertThat(a.state.claim().generation()).isEqualTo(2);
        assertThat(a.state.claim().appliance()).isEqualTo("a");
        assertThat(a.opened().order().claim()).isEqualTo(a.state.claim());
        assertThat(a.effects(MemberEffect.PassUntil.class))
                .as("a manual resume needs no confirmation")
                .extracting(MemberEffect.PassUntil::nanos)
                .containsExactly(5_000_000_000L);
    }

    // --- resolve

    @Test
    void refusesResolveWhenNothingIsWrong() {
        assertThat(OneMember.of("b", GROUP, A1).wants(RESOLVE).answer())
                .isEqualTo(Answer.refused("there is nothing to resolve in group files", List.of()));
    }

    @Test
    void votesAgainAfterResolveFollowingJournalLoss() {
        OneMember b = OneMember.of("b", GROUP, A1)
                .stored(n -> new GroupEvent.Abstained(n, "", NOON))
                .wants(RESOLVE);
        assertThat(b.events()).containsExactly(new GroupEvent.CaughtUp(4, "resolved by root", NOON));
        assertThat(b.answer()).isEqualTo(Answer.done("b votes in group files again"));
    }

    @Test
    void resolvesConflictWithNewLocalClaim() {
        OneMember b = OneMember.of("b", GROUP, A1)
                .stored(n -> new GroupEvent.ConflictFound(n, claim(1, "b"), NOON))
                .wants(RESOLVE);
        assertThat(b.state.claim().generation()).isEqualTo(2);
        assertThat(b.state.claim().appliance()).isEqualTo("b");
        assertThat(b.state.conflict()).isEmpty();
        assertThat(b.events())
                .containsExactly(
                        new GroupEvent.ClaimKnown(4, b.state.claim(), "resolved by root", NOON),
                        new GroupEvent.Defined(5, GROUP.under(2), NOON));
        assertThat(b.answer()).satisfies(Says.answer(ExitCode.DONE, "b now holds"));
    }

    @Test
    void closesStuckOperationOnlyAfterItEndsAndReturnsClaim() {
        OneMember b = OneMember.of("b", GROUP, B2)
                .stored(n -> new GroupEvent.OperationOpened(n, "files-2", Optional.of("a"), NOON, false));
        b.wants(RESOLVE);
        assertThat(b.effects()).containsExactly(new MemberEffect.ReadSaga("w", RESOLVE, "files-2"));
        SagaState running = b.saga("files-2", Kind.FAILOVER, "a");
        b.on(new Input.SagaRead("w", RESOLVE, "files-2", running));
        assertThat(b.answer()).satisfies(Says.answer(ExitCode.BUSY, "files-2"));
        assertThat(b.events()).isEmpty();

        b.on(new Input.SagaRead("w", RESOLVE, "files-2", OneMember.over(running, Outcome.DONE, "")));
        assertThat(b.answer().exit()).as("the saga is about to roll back").isEqualTo(ExitCode.BUSY);

        b.on(new Input.SagaRead("w", RESOLVE, "files-2", OneMember.over(running, Outcome.NEEDS_ATTENTION, "")));
        assertThat(b.answer()).satisfies(Says.answer(ExitCode.DONE, "files-2 is closed"));
        assertThat(b.state.openOperation()).isEmpty();
        assertThat(b.state.claim().generation()).isEqualTo(3);
        assertThat(b.state.claim().appliance()).isEqualTo("a");
        assertThat(b.events()).noneMatch(GroupEvent.Released.class::isInstance);
        assertThat(b.events())
                .contains(
                        new GroupEvent.ClaimKnown(4, b.state.claim(), "resolved by root", NOON),
                        new GroupEvent.OperationEnded(5, "files-2", "resolved by root", NOON));
    }

    @Test
    void releasesGroupWhenClosingItsStuckSaga() {
        OneMember b = OneMember.serving("b", GROUP, B2)
                .stored(n -> new GroupEvent.OperationReopened(n, "files-2", "undo", NOON));
        SagaState stuck = OneMember.over(b.saga("files-2", Kind.FAILOVER, "a"), Outcome.NEEDS_ATTENTION, "");
        b.on(new Input.SagaRead("w", RESOLVE, "files-2", stuck));
        assertThat(b.state.servingSaga()).isEmpty();
        assertThat(b.events()).contains(new GroupEvent.Released(7, "resolved by root", NOON));
        assertThat(b.state.claim())
                .as("there is no appliance to return the claim to")
                .isEqualTo(B2);

        OneMember other = OneMember.serving("b", GROUP, B2)
                .stored(n -> new GroupEvent.OperationOpened(n, "files-9", Optional.empty(), NOON, false));
        other.on(new Input.SagaRead("w", RESOLVE, "files-9", stuck));
        assertThat(other.state.servingSaga()).contains("files-2");
    }

    @Test
    void refusesResolveWhileRequestIsPending() {
        OneMember b = OneMember.of("b", GROUP, A1).wants(OneMember.failover());
        b.proved(OneMember.failover(), "a");
        b.wants(RESOLVE);
        assertThat(b.answer().exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(b.effects(MemberEffect.ReadSaga.class)).isEmpty();
    }

    @Test
    void doesNotReturnAnotherAppliancesClaim() {
        OneMember b = OneMember.of("b", GROUP, claim(4, "c"))
                .stored(n -> new GroupEvent.OperationOpened(n, "files-2", Optional.of("a"), NOON, false));
        b.on(new Input.SagaRead("w", RESOLVE, "files-2", SagaState.EMPTY));
        assertThat(b.state.claim()).isEqualTo(claim(4, "c"));
        assertThat(b.state.openOperation()).isEmpty();
    }

    @Test
    void bindsReturnedClaimToLease() {
        OneMember b = OneMember.of("b", GROUP.withLease(Optional.of(new Lease(5))), B2)
                .stored(n -> new GroupEvent.OperationOpened(n, "files-2", Optional.of("a"), NOON, false));
        b.ended("files-2", Kind.FAILOVER, "a", Outcome.UNDONE, "no");
        assertThat(b.state.leased()).isEqualTo(b.state.claim());
        assertThat(b.state.claim().appliance()).isEqualTo("a");
    }

    // --- operations that never started

    @Test
    void returnsClaimAndAnswersWhenOperationNeverStarted() {
        OneMember b = OneMember.of("b", GROUP, A1).wants(OneMember.failover());
        b.proved(OneMember.failover(), "a");
        b.on(new Input.SagaNeverOpened("files-9"));
        assertThat(b.effects()).isEmpty();
        b.on(new Input.SagaNeverOpened("files-2"));
        assertThat(b.state.claim().generation()).isEqualTo(3);
        assertThat(b.state.claim().appliance()).isEqualTo("a");
        assertThat(b.events())
                .contains(
                        new GroupEvent.ClaimKnown(5, b.state.claim(), "rollback: the operation never started", NOON),
                        new GroupEvent.OperationEnded(6, "files-2", "never started", NOON));
        assertThat(b.answer()).satisfies(Says.answer(ExitCode.ROLLED_BACK, "journal", "No changes were made"));
    }

    @Test
    void keepsOperationOpenWhenRepairedJournalLacksItsSaga() {
        OneMember b = OneMember.of("b", GROUP, B2)
                .stored(n -> new GroupEvent.OperationOpened(n, "files-2", Optional.of("a"), NOON, false))
                .repaired(NOON);
        b.on(new Input.SagaNeverOpened("files-2"));
        assertThat(b.events()).isEmpty();
        assertThat(b.effects())
                .singleElement()
                .isInstanceOf(MemberEffect.Warn.class)
                .asString()
                .contains("repaired journal", "files-2");
    }

    // --- concurrent requests and journal failures

    @Test
    void rejectsSecondOperationAndNamesRunningOne() {
        OneMember b = OneMember.of("b", GROUP, A1).wants(OneMember.failover());
        assertThat(b.wants(new OperatorRequest.Undo(new Undo("files", false, false, false), OneMember.ROOT))
                        .answer())
                .satisfies(Says.answer(ExitCode.BUSY, "files: failover", "sfo status files"));
        OneMember stuck = OneMember.of("b", GROUP, B2)
                .stored(n -> new GroupEvent.OperationOpened(n, "files-2", Optional.of("a"), NOON, false))
                .wants(RESUME);
        assertThat(stuck.answer()).satisfies(Says.answer(ExitCode.BUSY, "files: files-2", "sfo status files"));
    }

    @Test
    void answersPendingRequestAfterJournalWriteFails() {
        OneMember b = OneMember.of("b", GROUP, A1).wants(OneMember.failover()).on(new Input.JournalRead());
        assertThat(b.answer()).satisfies(Says.answer(ExitCode.ROLLED_BACK, "journal", "No changes were made"));
        assertThat(b.memory.operation()).isEmpty();

        OneMember carried = OneMember.of("b", GROUP, A1).wants(OneMember.failover());
        carried.proved(OneMember.failover(), "a");
        assertThat(carried.on(new Input.JournalRead()).answered())
                .as("the saga is stored and reports the result")
                .isEmpty();
        carried.state = OneMember.of("b", GROUP, A1).state;
        assertThat(carried.on(new Input.JournalRead()).answer().exit()).isEqualTo(ExitCode.ROLLED_BACK);

        OneMember changes = OneMember.serving("a", GROUP, A1)
                .wants(new OperatorRequest.Change(d -> d.withShares(List.of()), "", OneMember.ROOT))
                .on(new Input.JournalRead());
        assertThat(changes.answer()).satisfies(Says.answer(ExitCode.NEEDS_ATTENTION, "journal", "partly in effect"));
    }

    @Test
    void reportsNoChangesForErrorBeforeSagaStarts() {
        OneMember b = OneMember.of("b", GROUP, A1).wants(OneMember.failover()).on(new Input.EffectFailed("no memory"));
        assertThat(b.answer()).satisfies(Says.answer(ExitCode.ROLLED_BACK, "no changes", "no memory"));
        OneMember carried = OneMember.of("b", GROUP, A1).wants(OneMember.failover());
        carried.proved(OneMember.failover(), "a").on(new Input.EffectFailed("no memory"));
        assertThat(carried.effects()).isEmpty();
        OneMember changes = OneMember.serving("a", GROUP, A1)
                .wants(new OperatorRequest.Change(d -> d.withShares(List.of()), "", OneMember.ROOT))
                .on(new Input.EffectFailed("no memory"));
        assertThat(changes.effects()).as("the saga reports the result").isEmpty();
        assertThat(carried.on(new Input.Stopped()).answer())
                .satisfies(Says.answer(ExitCode.NEEDS_ATTENTION, "restarted", "sfo status files"));
        assertThat(OneMember.of("b", GROUP, A1).on(new Input.Stopped()).effects())
                .isEmpty();
    }

    // --- enabling and disabling mirrors

    @Test
    void storesMirrorSettingOnceBeforeApplyingIt() {
        Volume tank = Sample.volume("tank");
        OneMember a = OneMember.serving("a", GROUP, A1).on(new Input.MirrorRequest("w", tank, true));
        assertThat(a.events()).isEmpty();
        assertThat(a.effects()).containsExactly(new MemberEffect.SetMirroring("w", tank, true));
        a.on(new Input.MirrorRequest("w", tank, false));
        assertThat(a.events()).containsExactly(new GroupEvent.MirrorWanted(6, "tank", false, NOON));
        assertThat(a.effects()).contains(new MemberEffect.SetMirroring("w", tank, false));
        assertThat(a.on(new Input.MirrorRequest("w", tank, false)).events()).isEmpty();
        a.on(new Input.MirrorRequest("w", tank, true));
        assertThat(a.events()).containsExactly(new GroupEvent.MirrorWanted(7, "tank", true, NOON));
    }

    @Test
    void attributesSagaResultToBootThatStartedIt() {
        OneMember a = OneMember.of("a", GROUP, A1)
                .stored(n -> new GroupEvent.OperationOpened(n, "files-1", Optional.empty(), NOON, false));
        SagaState before = a.saga("files-1", Kind.RESUME, "a");
        a.booted("next").ended("files-1", OneMember.over(before, Outcome.DONE, ""));
        assertThat(a.state.servingBoot()).isEqualTo("boot");
        assertThat(a.waitsFor()).startsWith("for another member to confirm");
    }

    /** After an agent restart, each queried saga reports its result again. */
    @Test
    void ignoresRepeatedResultsOfFinishedSagas() {
        OneMember b = OneMember.serving("b", GROUP, B2);
        b.ended("files-2", Kind.FAILOVER, "a", Outcome.DONE, "");
        assertThat(b.events()).isEmpty();
        b.ended("files-1", Kind.FAILOVER, "a", Outcome.UNDONE, "no carrier");
        assertThat(b.events()).isEmpty();
        assertThat(b.standing()).isEqualTo(Standing.HOLDS);
    }

    @Test
    void doesNotDestroyPreviouslyServedGroupOnRollback() {
        OneMember taken = OneMember.serving("a", GROUP, A1).hears(Sample.serving("b", B2));
        taken.ended("files-1", Kind.START, "a", Outcome.UNDONE, "held by b");
        assertThat(taken.state.destroyed()).isFalse();
        assertThat(taken.state.servingSaga()).isEmpty();

        OneMember back = OneMember.of("b", GROUP, B2)
                .stored(n -> new GroupEvent.OperationOpened(n, "files-2", Optional.of("a"), NOON, false));
        back.ended("files-2", Kind.FAILOVER, "a", Outcome.UNDONE, "no carrier");
        assertThat(back.events())
                .containsExactly(
                        new GroupEvent.ClaimKnown(4, back.state.claim(), "rollback: no carrier", NOON),
                        new GroupEvent.OperationEnded(5, "files-2", "UNDONE", NOON));
    }

    @Test
    void keepsClaimOnRollbackWhenClientsMayHaveWritten() {
        OneMember b = OneMember.of("b", GROUP, B2)
                .stored(n -> new GroupEvent.OperationOpened(n, "files-2", Optional.of("a"), NOON, false));
        SagaState open = b.saga("files-2", Kind.FAILOVER, "a")
                .apply(new SagaEvent.StepIntended(2, "open.fo0", Facts.NOTHING, NOON));
        b.ended("files-2", OneMember.over(open, Outcome.UNDONE, "volume tank no longer holds"));
        assertThat(b.state.claim()).isEqualTo(B2);
        assertThat(b.standing()).isEqualTo(Standing.UNCONFIRMED);
    }

    @Test
    void stopsServingWhenHigherClaimRevertsCompletedSaga() {
        OneMember a = OneMember.of("a", GROUP, A1)
                .stored(n -> new GroupEvent.OperationOpened(n, "files-1", Optional.empty(), NOON, false));
        SagaState running = a.saga("files-1", Kind.RESUME, "a");
        a.hears(Sample.standingBy("b", B2));
        assertThat(a.told("files-1")).as("the saga is told to roll back").hasSize(1);
        a.hears(Sample.standingBy("b", Claim.givenBack(3, "a", "x")));
        a.ended("files-1", OneMember.over(running, Outcome.DONE, ""));
        assertThat(a.standing()).isEqualTo(Standing.HOLDS);
        a.ended("files-1", OneMember.over(running, Outcome.UNDONE, "held by b"));
        assertThat(a.standing()).as("a resumes only after confirmation").isEqualTo(Standing.UNCONFIRMED);
    }
}
