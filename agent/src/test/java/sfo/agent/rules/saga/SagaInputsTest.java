package sfo.agent.rules.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.NOON;
import static sfo.agent.rules.Sample.claim;
import static sfo.agent.rules.saga.SagaRulesTest.checkpointed;
import static sfo.agent.rules.saga.SagaRulesTest.opened;
import static sfo.agent.rules.saga.SagaRulesTest.step;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.MakeFacts;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.saga.SagaState.Mark;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Kind;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Target;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;
import sfo.testing.Make;

/** Tests I2 and I3: the events and effects for each input, and their order. */
@Timeout(20)
class SagaInputsTest {
    private static final Instant NOW = NOON.plusSeconds(90);
    private static final Step ONE = step("one");
    private static final Step TWO = step("two", "one");
    private static final Facts DOWN = Facts.of("link", "down");

    private static SagaDecision on(SagaState state, SagaInput input) {
        return SagaRules.on(state, input, true, false, NOW);
    }

    private static SagaState begun(Step... steps) {
        return checkpointed(opened(Kind.FAILOVER, steps));
    }

    /** The state of a saga that has completed these steps. */
    private static SagaState done(Kind kind, Step... steps) {
        SagaState state = checkpointed(opened(kind, steps));
        for (Step step : steps) {
            state = state.apply(new SagaEvent.StepIntended(state.ordinal() + 1, step.id(), Facts.NOTHING, NOON))
                    .apply(new SagaEvent.StepDone(state.ordinal() + 2, step.id(), 5, NOON));
        }
        return state.apply(new SagaEvent.Ended(state.ordinal() + 1, Outcome.DONE, List.of(), NOON));
    }

    private static SagaState intended(SagaState state, String step) {
        return state.apply(new SagaEvent.StepIntended(state.ordinal() + 1, step, Facts.NOTHING, NOON));
    }

    private static SagaState turned(SagaState state) {
        return state.apply(new SagaEvent.TurnedBack(state.ordinal() + 1, "undo", NOON));
    }

    private static SagaState undoing(SagaState state) {
        return turned(state.apply(Make.undoRequested(state.ordinal() + 1, "a", "root", "", NOON)));
    }

    private static void nothing(SagaDecision decision) {
        assertThat(decision.events()).isEmpty();
        assertThat(decision.effects()).isEmpty();
    }

    // --- forward

    @Test
    void anOpenedSagaTakesItsCheckpointFirst() {
        SagaEvent.Opened event = opened(Kind.START, ONE).opened().orElseThrow();
        SagaDecision decision = on(SagaState.EMPTY, new SagaInput.Open(event));
        assertThat(decision.events()).containsExactly(event);
        assertThat(decision.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.TakeCheckpoint());
        assertThat(decision.state()).isEqualTo(SagaState.EMPTY.apply(event));
        nothing(on(decision.state(), new SagaInput.Open(event)));
    }

    @Test
    void everyIntentIsStoredWithItsPreImageBeforeItsStepActs() {
        SagaState state = opened(Kind.FAILOVER, ONE, TWO);
        SagaDecision decision = on(state, new SagaInput.CheckpointTaken(Map.of("one", DOWN), ""));
        assertThat(decision.events())
                .containsExactly(
                        new SagaEvent.Checkpointed(2, Map.of("one", DOWN), NOW),
                        new SagaEvent.StepIntended(3, "one", DOWN, NOW));
        assertThat(decision.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.Apply(ONE));
        nothing(on(decision.state(), new SagaInput.CheckpointTaken(Map.of(), "")));
        nothing(on(SagaState.EMPTY, new SagaInput.CheckpointTaken(Map.of(), "")));
    }

    @Test
    void failedCheckpointEndsSagaWithoutChanges() {
        SagaDecision decision =
                on(opened(Kind.FAILOVER, ONE), new SagaInput.CheckpointTaken(Map.of(), "ip: no such file"));
        assertThat(decision.events())
                .containsExactly(
                        new SagaEvent.TurnedBack(2, "checkpoint: ip: no such file", NOW),
                        new SagaEvent.Ended(3, Outcome.UNDONE, List.of(), NOW));
        assertThat(decision.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.TellEnded());
    }

    @Test
    void storesAStepsSuccessAndStartsTheNext() {
        SagaDecision next = on(intended(begun(ONE, TWO), "one"), new SagaInput.Applied("one", "", 7));
        assertThat(next.events())
                .containsExactly(
                        new SagaEvent.StepDone(4, "one", 7, NOW),
                        new SagaEvent.StepIntended(5, "two", Facts.NOTHING, NOW));
        assertThat(next.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.Apply(TWO));
        nothing(on(next.state(), new SagaInput.Applied("one", "", 7)));
        nothing(on(next.state(), new SagaInput.Applied("three", "", 7)));
        SagaDecision last = on(next.state(), new SagaInput.Applied("two", "", 8));
        assertThat(last.events())
                .containsExactly(
                        new SagaEvent.StepDone(6, "two", 8, NOW), new SagaEvent.Ended(7, Outcome.DONE, List.of(), NOW));
        assertThat(last.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.TellEnded());
    }

    @Test
    void aFailedStepStartsTheRollbackAtOnce() {
        SagaDecision failed = on(intended(begun(ONE), "one"), new SagaInput.Applied("one", "no carrier", 7));
        assertThat(failed.events())
                .containsExactly(
                        new SagaEvent.StepFailed(4, "one", "no carrier", 7, NOW),
                        new SagaEvent.TurnedBack(5, "network namespace one: no carrier", NOW),
                        new SagaEvent.InverseIntended(6, "one", NOW));
        assertThat(failed.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.Revert(ONE, 0));
    }

    @Test
    void anOpenWithoutAPermitFailsWithoutActing() {
        Step open = new Step("open", Phase.OPEN, new Resource.GroupHost("open"), List.of("one"), 1000, true);
        SagaState state = intended(checkpointed(opened(Kind.HAND_OVER, ONE, open)), "one");
        SagaDecision late = SagaRules.on(state, new SagaInput.Applied("one", "", 7), false, false, NOW);
        assertThat(late.events())
                .containsSubsequence(
                        new SagaEvent.StepDone(4, "one", 7, NOW),
                        new SagaEvent.StepFailed(
                                5, "open", "the handover permit expired before the interface could be opened", 0, NOW));
        assertThat(late.effects()).doesNotContain(new SagaEffect.Apply(open));
        assertThat(late.state().back()).isTrue();
        SagaDecision inTime = SagaRules.on(state, new SagaInput.Applied("one", "", 7), true, false, NOW);
        assertThat(inTime.effects()).contains(new SagaEffect.Apply(open));
    }

    // --- rollback

    @Test
    void triesRevertThreeTimesAndCountsFailures() {
        SagaState state = stuck(turned(done(Kind.FAILOVER, ONE)));
        SagaDecision last = on(state, new SagaInput.Reverted("one", "busy", 3));
        assertThat(last.events())
                .containsExactly(
                        new SagaEvent.InverseFailed(last.state().ordinal() - 1, "one", "busy", 3, NOW, List.of()),
                        new SagaEvent.Ended(
                                last.state().ordinal(),
                                Outcome.NEEDS_ATTENTION,
                                List.of("network namespace one: busy"),
                                NOW));
        assertThat(last.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.TellEnded());
    }

    @Test
    void anUndoWhoseRevertKeepsFailingReappliesThePlan() {
        SagaState state = stuck(undoing(done(Kind.FAILOVER, ONE)));
        SagaDecision last = on(state, new SagaInput.Reverted("one", "busy", 3));
        long ordinal = last.state().ordinal();
        assertThat(last.events())
                .containsExactly(
                        new SagaEvent.InverseFailed(ordinal - 2, "one", "busy", 3, NOW, List.of()),
                        new SagaEvent.UndoGivenUp(
                                ordinal - 1, "failed to stop resources: network namespace one: busy", NOW),
                        new SagaEvent.StepIntended(ordinal, "one", Facts.NOTHING, NOW));
        assertThat(last.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.Apply(ONE));
    }

    /** After a release or a reboot, this appliance's claim is not confirmed. */
    @Test
    void aFailedUndoNeedsAttentionIfAnotherApplianceMayOwnTheGroup() {
        SagaState state = stuck(undoing(done(Kind.FAILOVER, ONE)));
        SagaDecision last = SagaRules.on(state, new SagaInput.Reverted("one", "busy", 3), true, true, NOW);
        assertThat(last.state().ended().orElseThrow().outcome()).isEqualTo(Outcome.NEEDS_ATTENTION);
        assertThat(last.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.TellEnded());
    }

    /** The state just before the last attempt to revert fails. */
    private static SagaState stuck(SagaState back) {
        SagaState state = back;
        for (int failures = 0; failures < 3; failures++) {
            SagaDecision again = failures == 0
                    ? on(state, new SagaInput.Release("told to"))
                    : on(state, new SagaInput.Reverted("one", "busy", 3));
            assertThat(again.effects()).contains(new SagaEffect.Revert(ONE, failures));
            state = again.state();
            assertThat(state.attempts().getOrDefault("one", 0)).isEqualTo(failures);
        }
        return state;
    }

    @Test
    void storesARevertsResultOnlyIfItWasIntended() {
        SagaState state = turned(done(Kind.FAILOVER, ONE));
        nothing(on(state, new SagaInput.Reverted("one", "", 3)));
        SagaState reverting = state.apply(new SagaEvent.InverseIntended(state.ordinal() + 1, "one", NOON));
        SagaDecision over = on(reverting, new SagaInput.Reverted("one", "", 3));
        assertThat(over.events())
                .containsExactly(
                        new SagaEvent.StepUndone(reverting.ordinal() + 1, "one", 3, NOW, List.of()),
                        new SagaEvent.Ended(reverting.ordinal() + 2, Outcome.UNDONE, List.of(), NOW));
        assertThat(over.state().millis()).containsEntry("one", 3L);
    }

    @Test
    void undoRecordsOperatorAndRevertsInReverseOrder() {
        SagaState served = done(Kind.FAILOVER, ONE, TWO);
        SagaDecision undo = on(served, MakeFacts.undo("a", "root", "it is back"));
        long n = served.ordinal();
        assertThat(undo.events())
                .containsExactly(
                        Make.undoRequested(n + 1, "a", "root", "it is back", NOW),
                        new SagaEvent.TurnedBack(n + 2, "undo", NOW),
                        new SagaEvent.InverseIntended(n + 3, "two", NOW));
        assertThat(undo.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.Revert(TWO, 0));
        assertThat(undo.state().ended()).as("it is under way again").isEmpty();
        nothing(on(undo.state(), MakeFacts.undo("a", "root", "again")));
        nothing(on(SagaState.EMPTY, MakeFacts.undo("a", "root", "")));

        SagaDecision one = on(undo.state(), new SagaInput.Reverted("two", "", 1));
        assertThat(one.effects()).contains(new SagaEffect.Revert(ONE, 0));
        SagaDecision released = on(one.state(), new SagaInput.Reverted("one", "", 1));
        assertThat(released.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.TellReleased());
        assertThat(released.state().ended()).isEmpty();
    }

    @Test
    void storesAPermitBeforeSendingItAndEndsTheUndoWithItsOutcome() {
        SagaState released = released();
        List<Target> targets = List.of(new Target("tank", "10.78.0.12", 10_809, "x"));
        SagaDecision stored = on(released, new SagaInput.StorePermit(claim(3, "a"), targets, 15_000));
        SagaEvent.Permitted permit =
                new SagaEvent.Permitted(released.ordinal() + 1, claim(3, "a"), targets, 15_000, NOW);
        assertThat(stored.events()).containsExactly(permit);
        assertThat(stored.effects()).containsExactly(new SagaEffect.TellPermitStored(permit));
        assertThat(stored.state().permitted()).contains(permit);

        SagaDecision over = on(stored.state(), new SagaInput.HandedOver(true, "a has opened"));
        long n = stored.state().ordinal();
        assertThat(over.events())
                .containsExactly(
                        new SagaEvent.HandOverEnded(n + 1, true, "a has opened", NOW),
                        new SagaEvent.Ended(n + 2, Outcome.UNDONE, List.of(), NOW));
        assertThat(over.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.TellEnded());
        nothing(on(over.state(), new SagaInput.HandedOver(false, "late")));
        nothing(on(begun(ONE), new SagaInput.HandedOver(true, "")));
    }

    private static SagaState released() {
        SagaState state = undoing(done(Kind.FAILOVER, ONE));
        return state.apply(new SagaEvent.InverseIntended(state.ordinal() + 1, "one", NOON))
                .apply(new SagaEvent.StepUndone(state.ordinal() + 2, "one", 1, NOON, List.of()));
    }

    @Test
    void aReleaseRevertsTheSagaInAnyState() {
        SagaInput release = new SagaInput.Release("held by 3-c");
        SagaDecision forward = on(intended(begun(ONE, TWO), "one"), release);
        assertThat(forward.events()).containsExactly(new SagaEvent.TurnedBack(4, "held by 3-c", NOW));
        assertThat(forward.effects()).as("what acts is waited for").containsExactly(new SagaEffect.TellMoved());
        SagaDecision served = on(done(Kind.FAILOVER, ONE), release);
        assertThat(served.effects()).contains(new SagaEffect.Revert(ONE, 0));
        assertThat(served.state().undo()).isEmpty();

        nothing(on(served.state(), release));
        SagaDecision undone = on(served.state(), new SagaInput.Reverted("one", "", 1));
        assertThat(on(undone.state(), release).effects()).containsExactly(new SagaEffect.TellEnded());
        assertThat(on(undone.state(), release).events()).isEmpty();
        assertThat(on(SagaState.EMPTY, release).effects()).containsExactly(new SagaEffect.TellNeverOpened());
        nothing(on(adjusting(), release));
    }

    @Test
    void aReportRepeatsTheLastNotification() {
        SagaInput report = new SagaInput.Report();
        assertThat(on(SagaState.EMPTY, report).effects()).containsExactly(new SagaEffect.TellNeverOpened());
        nothing(on(begun(ONE), report));
        assertThat(on(done(Kind.START, ONE), report).effects()).containsExactly(new SagaEffect.TellEnded());
        assertThat(on(released(), report).effects()).containsExactly(new SagaEffect.TellReleased());
    }

    // --- a change of what is served

    private static final Plan WIDER = new Plan("files", "b", "a", List.of(ONE, TWO));

    private static SagaState adjusting() {
        SagaState served = done(Kind.START, ONE);
        return served.apply(new SagaEvent.AdjustIntended(served.ordinal() + 1, WIDER, Map.of("two", DOWN), NOON));
    }

    @Test
    void aChangeIsStoredBeforeItRunsAndRequiresAServedGroup() {
        SagaState served = done(Kind.START, ONE);
        SagaInput prepared = new SagaInput.AdjustPrepared(WIDER, Map.of("two", DOWN), "");
        SagaDecision decision = on(served, prepared);
        assertThat(decision.events())
                .containsExactly(new SagaEvent.AdjustIntended(served.ordinal() + 1, WIDER, Map.of("two", DOWN), NOW));
        assertThat(decision.effects()).containsExactly(new SagaEffect.Adjust());

        SagaEffect gone = new SagaEffect.TellAdjusted(AdjustResult.of("this appliance no longer serves the group"));
        for (SagaState not : List.of(SagaState.EMPTY, begun(ONE), turned(done(Kind.START, ONE)))) {
            assertThat(on(not, prepared).effects()).containsExactly(gone);
            assertThat(on(not, prepared).events()).isEmpty();
        }
        assertThat(SagaRules.on(served, prepared, true, true, NOW).effects())
                .as("another is known to hold it")
                .containsExactly(gone);
        SagaDecision failed = on(served, new SagaInput.AdjustPrepared(WIDER, Map.of(), "no smbd"));
        assertThat(failed.effects()).containsExactly(new SagaEffect.TellAdjusted(AdjustResult.of("no smbd")));
        assertThat(failed.events()).isEmpty();
        SagaDecision again = on(served, new SagaInput.AdjustPrepared(served.plan(), Map.of(), ""));
        assertThat(again.effects())
                .as("nothing that could fail")
                .containsExactly(new SagaEffect.TellAdjusted(AdjustResult.of("")));
        assertThat(again.events()).isEmpty();
    }

    @Test
    void aChangeEndsExactlyOnce() {
        SagaState state = adjusting();
        SagaDecision over = on(state, new SagaInput.AdjustOver(AdjustResult.of("")));
        assertThat(over.events()).containsExactly(new SagaEvent.AdjustEnded(state.ordinal() + 1, true, "", NOW));
        assertThat(over.effects()).containsExactly(new SagaEffect.TellAdjusted(AdjustResult.of("")));
        assertThat(over.state().plan()).isEqualTo(WIDER);
        SagaDecision back = on(state, new SagaInput.AdjustOver(AdjustResult.of("smbd: no")));
        assertThat(back.events())
                .containsExactly(new SagaEvent.AdjustEnded(state.ordinal() + 1, false, "smbd: no", NOW));
        assertThat(back.effects()).containsExactly(new SagaEffect.TellAdjusted(AdjustResult.of("smbd: no")));
        assertThat(back.state().plan().steps()).containsExactly(ONE);
        nothing(on(over.state(), new SagaInput.AdjustOver(AdjustResult.of(""))));
    }

    // --- after a restart

    private static SagaInput.JournalRead read(boolean again, boolean sameBoot) {
        return new SagaInput.JournalRead(again, sameBoot, Optional.empty(), Optional.empty());
    }

    @Test
    void verifiesCompletedStepsBeforeContinuingAfterARestart() {
        Step proof = new Step(
                "free",
                Phase.NETWORK,
                new Resource.FreeAddress("files", Sample.slot("fo0", "10.77.0.100/24"), "b"),
                List.of(),
                1000,
                true);
        SagaState state = begun(ONE, TWO, proof);
        for (String id : List.of("one", "free")) {
            state = intended(state, id).apply(new SagaEvent.StepDone(state.ordinal() + 2, id, 1, NOON));
        }
        state = intended(state, "two");
        SagaDecision read = on(state, read(false, true));
        assertThat(read.events()).isEmpty();
        assertThat(read.effects())
                .as("a proof leaves nothing to look at")
                .containsExactly(new SagaEffect.TellMoved(), new SagaEffect.Check(List.of(ONE)));

        SagaDecision holds = on(state, new SagaInput.Checked(""));
        assertThat(holds.events()).isEmpty();
        assertThat(holds.effects()).containsExactly(new SagaEffect.Settle(TWO));

        SagaDecision missing = on(state, new SagaInput.Checked("volume tank"));
        long n = state.ordinal();
        assertThat(missing.events())
                .startsWith(
                        new SagaEvent.TurnedBack(
                                n + 1, "volume tank was no longer in place after the agent restarted", NOW),
                        new SagaEvent.StepFailed(n + 2, "two", "interrupted by an agent restart", 0, NOW));
        assertThat(missing.effects())
                .contains(new SagaEffect.Revert(TWO, 0))
                .doesNotContain(new SagaEffect.Settle(TWO));
    }

    @Test
    void aLateCheckDoesNotResumeAReleasedOrEndedSaga() {
        SagaState back = turned(intended(begun(ONE), "one"));
        SagaDecision checked = on(back, new SagaInput.Checked(""));
        assertThat(checked.events())
                .containsExactly(
                        new SagaEvent.StepFailed(5, "one", "interrupted by an agent restart", 0, NOW),
                        new SagaEvent.InverseIntended(6, "one", NOW));
        nothing(on(done(Kind.START, ONE), new SagaInput.Checked("volume tank")));
    }

    @Test
    void startsReadyStepsAfterARestart() {
        SagaDecision checked = on(begun(ONE), new SagaInput.Checked(""));
        assertThat(checked.events()).containsExactly(new SagaEvent.StepIntended(3, "one", Facts.NOTHING, NOW));
        assertThat(checked.effects()).contains(new SagaEffect.Apply(ONE));
    }

    @Test
    void rollsBackAfterAReboot() {
        SagaState state = intended(begun(ONE, TWO), "one");
        SagaDecision booted = on(state, read(false, false));
        assertThat(booted.events())
                .containsExactly(
                        new SagaEvent.TurnedBack(4, "this appliance rebooted during the operation", NOW),
                        new SagaEvent.StepFailed(5, "one", "interrupted by an agent restart", 0, NOW),
                        new SagaEvent.InverseIntended(6, "one", NOW));
        assertThat(booted.effects())
                .contains(new SagaEffect.TellMoved(), new SagaEffect.Revert(ONE, 0))
                .noneMatch(SagaEffect.Check.class::isInstance);
    }

    /**
     * An interface can still be up after an operator has resolved an earlier operation. A rollback must take it down
     * instead of restoring it, or it would conflict with the next owner's interface.
     */
    @Test
    void removesPreexistingGroupResourcesOnceItWasOpen() {
        Resource fo0 = new Resource.OpenInterface("files", Sample.slot("fo0", "10.77.0.100/24"), "b", List.of());
        Step open = new Step("open.fo0", Phase.OPEN, fo0, List.of(), 1000, true);
        SagaState begun = on(
                        opened(Kind.RESUME, open),
                        new SagaInput.CheckpointTaken(Map.of("open.fo0", Facts.of("state", "up")), ""))
                .state();
        assertThat(begun.goesBackTo(open).get("state")).isEqualTo("up");
        SagaState back = begun.apply(new SagaEvent.TurnedBack(begun.ordinal() + 1, "", NOON));
        assertThat(back.goesBackTo(open)).isEqualTo(Facts.NOTHING);
    }

    /** A volume that clients may have written to cannot return to its state before the promotion. */
    @Test
    void marksVolumesAsServedIfAnInterfaceMayHaveOpened() {
        Resource fo0 = new Resource.OpenInterface("files", Sample.slot("fo0", "10.77.0.100/24"), "b", List.of());
        Step alone = new Step("open.fo0", Phase.OPEN, fo0, List.of(), 1000, true);
        Resource tank = new Resource.PrimaryVolume("files", Sample.volume("tank"), "b", claim(2, "b"));
        Step volume = new Step("storage.primary.tank", Phase.STORAGE, tank, List.of(), 1000, true);
        for (boolean opens : List.of(true, false)) {
            SagaState begun = begun(ONE, volume, alone);
            SagaState back = on(opens ? intended(begun, "open.fo0") : begun, read(false, false))
                    .state();
            assertThat(back.goesBackTo(volume).get("served")).isEqualTo(opens ? "yes" : "");
            assertThat(back.goesBackTo(ONE)).isEqualTo(back.before(ONE));
            assertThat(back.lostWhileOpen("another boot")).isEqualTo(opens);
            assertThat(back.lostWhileOpen(back.opened().orElseThrow().boot()))
                    .as("a step that no longer holds turns it back in the same boot too")
                    .isEqualTo(opens);
        }
        SagaState served = done(Kind.FAILOVER, volume, alone);
        assertThat(undoing(served).lostWhileOpen(served.opened().orElseThrow().boot()))
                .as("what an undo gives back is not lost")
                .isFalse();
        SagaState received = turned(done(Kind.HAND_OVER, volume, alone));
        assertThat(received.lostWhileOpen(received.opened().orElseThrow().boot()))
                .as("whoever gave it has every write")
                .isFalse();
    }

    @Test
    void repeatsInterruptedRevert() {
        SagaState served = turned(done(Kind.FAILOVER, ONE));
        SagaState reverting = served.apply(new SagaEvent.InverseIntended(served.ordinal() + 1, "one", NOON));
        SagaDecision read = on(reverting, read(false, true));
        assertThat(read.events()).isEmpty();
        assertThat(read.effects()).containsExactly(new SagaEffect.TellMoved(), new SagaEffect.Revert(ONE, 0));
    }

    @Test
    void recoveryDoesNotChangeAnEndedOrUnopenedSaga() {
        assertThat(on(done(Kind.START, ONE), read(false, false)).effects()).containsExactly(new SagaEffect.TellMoved());
        assertThat(on(done(Kind.START, ONE), read(false, false)).events()).isEmpty();
        nothing(on(SagaState.EMPTY, read(false, true)));
    }

    @Test
    void answersPendingRequestsAfterAJournalFailure() {
        assertThat(on(SagaState.EMPTY, read(true, true)).effects()).containsExactly(new SagaEffect.TellNeverOpened());
        assertThat(on(done(Kind.START, ONE), read(true, true)).effects())
                .containsExactly(
                        new SagaEffect.TellEnded(),
                        new SagaEffect.TellAdjusted(AdjustResult.of("the journal could not be written")),
                        new SagaEffect.TellMoved());
        assertThat(on(adjusting(), read(true, true)).effects())
                .doesNotContain(new SagaEffect.TellAdjusted(AdjustResult.of("the journal could not be written")));
        assertThat(on(begun(ONE), read(true, true)).effects()).doesNotContain(new SagaEffect.TellEnded());
    }

    /**
     * If the change were reported as failed, the member would restore its previous quorum settings, and the new lease
     * filter would block all traffic.
     */
    @Test
    void aChangeSucceedsIfItWasStoredDespiteAJournalError() {
        SagaState served = done(Kind.START, ONE);
        assertThat(on(served, new SagaInput.JournalRead(true, true, Optional.empty(), Optional.of(served.plan())))
                        .effects())
                .contains(new SagaEffect.TellAdjusted(AdjustResult.of("")));
    }

    @Test
    void anInterruptedChangeIsRolledBackOrDroppedAfterAReboot() {
        SagaDecision same = on(adjusting(), read(false, true));
        assertThat(same.events()).isEmpty();
        assertThat(same.effects())
                .containsExactly(new SagaEffect.AdjustBack("the agent was restarted"), new SagaEffect.TellMoved());
        SagaDecision booted = on(adjusting(), read(false, false));
        assertThat(booted.events())
                .containsExactly(
                        new SagaEvent.AdjustEnded(adjusting().ordinal() + 1, false, "this appliance rebooted", NOW));
        assertThat(booted.effects()).containsExactly(new SagaEffect.TellMoved());
        assertThat(booted.state().adjusting()).isEmpty();
    }

    @Test
    void revertedStepsAndChecksAreNotOpenItemsAfterAJournalRepair() {
        SagaState state = turned(done(Kind.FAILOVER, ONE, TWO));
        state = state.apply(new SagaEvent.InverseIntended(state.ordinal() + 1, "two", NOON))
                .apply(new SagaEvent.StepUndone(state.ordinal() + 2, "two", 1, NOON, List.of()));
        SagaDecision repaired =
                on(state, new SagaInput.JournalRead(false, true, Optional.of(NOON.plusSeconds(60)), Optional.empty()));
        assertThat(repaired.state().ended().orElseThrow().openItems())
                .satisfiesExactly(Says.text("journal was repaired", "reboot"), Says.text("one: done"));
    }

    // --- state from events

    @Test
    void stepMarksHaveReadableNames() {
        assertThat(List.of(Mark.values()))
                .extracting(Mark::word)
                .containsExactly("waiting", "running", "done", "failed", "undoing", "undone");
    }

    @Test
    void keepsStepErrorDuringAndAfterRevert() {
        SagaState failed =
                turned(intended(begun(ONE), "one").apply(new SagaEvent.StepFailed(4, "one", "no carrier", 9, NOON)));
        assertThat(failed.why()).isEqualTo("undo");
        assertThat(failed.millis()).containsEntry("one", 9L);
        SagaState undoing = failed.apply(new SagaEvent.InverseIntended(6, "one", NOON));
        assertThat(undoing.notes()).containsEntry("one", "no carrier");
        SagaState undone = undoing.apply(new SagaEvent.StepUndone(7, "one", 2, NOON, List.of()));
        assertThat(undone.notes()).containsEntry("one", "no carrier");
        assertThat(undone.mark(ONE)).isEqualTo(Mark.UNDONE);
        assertThat(undone.attempts()).containsEntry("one", 0);
        SagaState served = done(Kind.START, ONE);
        assertThat(turned(served)
                        .apply(new SagaEvent.InverseIntended(served.ordinal() + 2, "one", NOON))
                        .notes())
                .containsEntry("one", "");
    }

    @Test
    void aJournalGapMarksStepsWithoutAResultAsFailed() {
        SagaState state = intended(intended(begun(ONE, step("two"), step("three"), step("four")), "one"), "two")
                .apply(new SagaEvent.StepDone(5, "one", 1, NOON));
        SagaState gap = state.apply(new SagaEvent.StepDone(9, "three", 4, NOON));
        assertThat(gap.ordinal()).isEqualTo(9);
        assertThat(gap.marks())
                .isEqualTo(Map.of("one", Mark.DONE, "two", Mark.FAILED, "three", Mark.DONE, "four", Mark.FAILED));
        assertThat(gap.notes()).containsEntry("two", "the journal has no record of this step's result");
        SagaState late = SagaState.EMPTY.apply(opened(Kind.START, ONE).opened().orElseThrow());
        assertThat(late.ordinal()).isEqualTo(1);
    }

    @Test
    void aChangeThatEndsWithoutAnIntentChangesNothing() {
        SagaState served = done(Kind.START, ONE);
        SagaState after = served.apply(new SagaEvent.AdjustEnded(served.ordinal() + 1, true, "", NOON));
        assertThat(after.plan().steps()).containsExactly(ONE);
        assertThat(after.before(ONE)).isEqualTo(Facts.NOTHING);
        assertThat(adjusting().adjusting()).isPresent();
        assertThat(adjusting().plan().steps()).as("not before it holds").containsExactly(ONE);
    }

    @Test
    void newUndoDiscardsPreviousPermit() {
        SagaState state = released()
                .apply(new SagaEvent.Permitted(released().ordinal() + 1, claim(3, "a"), List.of(), 1, NOON))
                .apply(new SagaEvent.HandOverEnded(released().ordinal() + 2, false, "", NOON));
        SagaState again = state.apply(Make.undoRequested(state.ordinal() + 1, "c", "root", "", NOON));
        assertThat(again.permitted()).isEmpty();
        assertThat(again.handOver()).isEmpty();
        assertThat(again.undo().orElseThrow().to()).isEqualTo("c");
    }
}
