package sfo.agent.rules.member.handover;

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
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests.Undo;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent.Kind;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.testing.Make;

/** The preconditions of an undo (the home responds and is up to date), and probes of served resources. */
@Timeout(20)
class UndoPreparationTest {
    private static final Claim B2 = claim(2, "b");
    private static final GroupDefinition GROUP = Sample.group();

    private static OperatorRequest.Undo undo(boolean acceptLoss, boolean dryRun) {
        return new OperatorRequest.Undo(new Undo("files", acceptLoss, dryRun, false), OneMember.ROOT);
    }

    private static final OperatorRequest.Undo UNDO = undo(false, false);

    private static MirrorState mine(Sync sync) {
        return new MirrorState("files", "tank", Role.PRIMARY, B2, sync, Optional.of(NOON), 5L << 20, "", "copies");
    }

    private static MirrorState home(Sync sync, String detail) {
        return new MirrorState("files", "tank", Role.SECONDARY, B2, sync, Optional.of(NOON), 0, "", detail);
    }

    private static Beat said(MirrorState... mirrors) {
        return Make.beat("a", "files", "boot-a", 3, B2, false, true, List.of(mirrors), List.of(), "m", Map.of(), false);
    }

    private static OneMember b(Sync sync) {
        return OneMember.serving("b", GROUP, B2).on(new Input.Mirrors(List.of(mine(sync))));
    }

    @Test
    void startsUndoImmediatelyWhenHomeIsUpToDate() {
        OneMember b =
                b(Sync.REPLICATING).hears(said(home(Sync.REPLICATING, ""))).wants(UNDO);
        assertThat(b.events()).containsExactly(new GroupEvent.OperationReopened(6, "files-2", "undo", NOON));
        assertThat(b.told("files-2")).containsExactly(MakeFacts.undo("a", "root", "typed by hand"));
        assertThat(b.shown()).containsExactly(new Progress("undo", "resync", "a is up to date", "done", 0, ""));
        assertThat(b.effects(MemberEffect.AcceptLoss.class)).isEmpty();
        assertThat(b.memory.operation().orElseThrow().saga()).contains("files-2");
    }

    @Test
    void waitsForResyncWithoutTimeLimit() {
        OneMember b = b(Sync.SYNCING).hears(said(home(Sync.INCONSISTENT, "1"))).wants(UNDO);
        String behind = "volume tank is SYNCING, 5 MiB behind";
        assertThat(b.shown()).containsExactly(new Progress("undo", "resync", "Resync a", "running", 0, behind));
        for (int seconds = 1; seconds < 100; seconds++) {
            b.at(seconds * 1_000L).hears(said(home(Sync.INCONSISTENT, "1")));
            assertThat(b.tick().answered()).isEmpty();
        }
        assertThat(b.shown()).containsExactly(new Progress("undo", "resync", "Resync a", "running", 0, behind));
        b.on(new Input.Mirrors(List.of(mine(Sync.REPLICATING))));
        assertThat(b.told("files-2")).as("the home has not confirmed it yet").isEmpty();
        b.hears(said(home(Sync.REPLICATING, ""))).at(101_000).tick();
        assertThat(b.told("files-2")).hasSize(1);
        assertThat(b.shown()).containsExactly(new Progress("undo", "resync", "a is up to date", "done", 101_000, ""));
        assertThat(b.at(101_500).tick().answered())
                .as("the undo now waits for its saga")
                .isEmpty();
    }

    @Test
    void abortsUndoAfterTwentySecondsWithoutProgress() {
        OneMember b = b(Sync.SOLO).hears(said(home(Sync.LOST, ""))).wants(undo(true, false));
        assertThat(b.effects()).startsWith(new MemberEffect.AcceptLoss(true));
        for (int seconds = 1; seconds <= 20; seconds++) {
            b.at(seconds * 1_000L).hears(said(home(Sync.LOST, ""))).tick();
            assertThat(b.answered()).isEmpty();
        }
        b.at(20_500).hears(said(home(Sync.LOST, ""))).tick();
        assertThat(b.answer())
                .satisfies(Says.answer(
                        ExitCode.REFUSED,
                        "resync to a",
                        "20 s",
                        "tank is SOLO, 5 MiB behind (copies)",
                        "b is still serving"));
        assertThat(b.effects(MemberEffect.AcceptLoss.class)).containsExactly(new MemberEffect.AcceptLoss(false));
        assertThat(b.memory.operation()).isEmpty();
        assertThat(b.events()).isEmpty();
    }

    @Test
    void reportsDetailsOfLaggingMirror() {
        MirrorState well = new MirrorState(
                "files", "pool", Role.PRIMARY, B2, Sync.REPLICATING, Optional.empty(), 0, "", "all is well");
        OneMember b = OneMember.serving("b", GROUP, B2).on(new Input.Mirrors(List.of(well, mine(Sync.SOLO))));
        b.hears(said(home(Sync.LOST, ""))).wants(undo(true, false));
        b.at(20_500).hears(said(home(Sync.LOST, ""))).tick();
        assertThat(b.answer().text()).contains(" (copies)");
    }

    @Test
    void countsProgressOnHomeAsResyncProgress() {
        OneMember b = b(Sync.SOLO).hears(said(home(Sync.LOST, "0"))).wants(undo(true, false));
        for (int seconds = 1; seconds <= 60; seconds++) {
            String at = String.valueOf(seconds / 15);
            b.at(seconds * 1_000L).hears(said(home(Sync.LOST, at))).tick();
            assertThat(b.answered()).isEmpty();
        }
    }

    @Test
    void checksPreconditionsBeforeAndDuringResync() {
        OneMember silent = b(Sync.REPLICATING).wants(UNDO);
        assertThat(silent.answer().text()).contains("cannot undo", "b is still serving");
        assertThat(silent.answer().reasons()).extracting(Reason::code).containsExactly("HOME-SILENT");
        assertThat(silent.memory.operation()).isEmpty();

        OneMember b = b(Sync.SYNCING).hears(said(home(Sync.INCONSISTENT, ""))).wants(UNDO);
        b.at(1_000).hears(said(home(Sync.FAILED, "disk full"))).tick();
        assertThat(b.answer().reasons()).extracting(Reason::code).containsExactly("MIRROR-FAILED");
        assertThat(b.effects(MemberEffect.AcceptLoss.class)).containsExactly(new MemberEffect.AcceptLoss(false));

        OneMember diverged = b(Sync.SYNCING).hears(said(home(Sync.SOLO, ""))).wants(UNDO);
        assertThat(diverged.answer().reasons()).extracting(Reason::code).containsExactly("MIRROR-DIVERGED");
        assertThat(diverged.wants(undo(true, false)).answered()).isEmpty();
        assertThat(diverged.at(1_000).tick().answered()).isEmpty();
    }

    /** In a real run, the home was silent for four seconds while its disk was busy with a split-brain copy. */
    @Test
    void toleratesBriefSilenceOfHomeDuringResync() {
        OneMember b = b(Sync.REPLICATING).hears(said(home(Sync.LOST, ""))).wants(UNDO);
        for (int seconds = 4; seconds <= 20; seconds++) {
            assertThat(b.at(seconds * 1_000L).tick().answered()).isEmpty();
        }
        assertThat(b.memory.liveness().heartbeats()).isEmpty();
        assertThat(b.shown()).extracting(Progress::detail).last().isEqualTo("a is not responding");
        assertThat(b.told("files-2")).noneMatch(SagaInput.Undo.class::isInstance);

        OneMember heardAgain =
                b.at(20_000).hears(said(home(Sync.REPLICATING, ""))).tick();
        assertThat(heardAgain.told("files-2")).hasSize(1);
    }

    @Test
    void abortsUndoWhenHomeStaysSilent() {
        OneMember b = b(Sync.REPLICATING).hears(said(home(Sync.LOST, ""))).wants(UNDO);
        b.at(4_000).tick();
        b.at(20_500).tick();
        assertThat(b.answer().reasons()).extracting(Reason::code).containsExactly("HOME-SILENT");
        assertThat(b.effects(MemberEffect.AcceptLoss.class)).containsExactly(new MemberEffect.AcceptLoss(false));
    }

    @Test
    void refusesUndoOnStandbyAndOnHome() {
        assertThat(OneMember.of("b", GROUP, claim(1, "a")).wants(UNDO).answer())
                .satisfies(Says.refusedFor("WRONG-APPLIANCE", "appliance a"));
        assertThat(OneMember.serving("a", GROUP, claim(1, "a")).wants(UNDO).answer())
                .isEqualTo(Answer.refused("there is nothing to undo: a is the home of group files", List.of()));
    }

    /** If the home resumed without a peer's writes, that peer cannot be resynced until its writes are discarded. */
    @Test
    void discardsPeersWritesOnHomeWithAcceptLoss() {
        OneMember a = OneMember.serving("a", GROUP, claim(1, "a"));
        assertThat(a.wants(undo(true, true)).answer().text()).contains("nothing to undo");
        assertThat(a.effects(MemberEffect.AcceptLoss.class)).isEmpty();
        assertThat(a.wants(undo(true, false)).answer().text()).contains("will be discarded");
        assertThat(a.effects(MemberEffect.AcceptLoss.class)).containsExactly(new MemberEffect.AcceptLoss(true));
    }

    @Test
    void onlyRequestsPlanOnDryRun() {
        OneMember b =
                b(Sync.REPLICATING).hears(said(home(Sync.REPLICATING, ""))).wants(undo(true, true));
        assertThat(b.effects())
                .containsExactly(new MemberEffect.ReadSaga("w", new OperatorRequest.ShowPlan(true), "files-2"));
        assertThat(b.memory.operation()).isEmpty();
        assertThat(b.events()).isEmpty();
    }

    @Test
    void abortsUndoWhenClaimIsLostDuringResync() {
        OneMember b = b(Sync.SYNCING).hears(said(home(Sync.INCONSISTENT, ""))).wants(UNDO);
        b.hears(Sample.busy("c", claim(3, "c")));
        b.hears(said(home(Sync.REPLICATING, ""))).on(new Input.Mirrors(List.of(mine(Sync.REPLICATING))));
        assertThat(b.answer().reasons()).extracting(Reason::code).containsExactly("WRONG-APPLIANCE");
        assertThat(b.told("files-2")).noneMatch(SagaInput.Undo.class::isInstance);
    }

    @Test
    void reportsRolledBackUndo() {
        OneMember b =
                b(Sync.REPLICATING).hears(said(home(Sync.REPLICATING, ""))).wants(UNDO);
        b.ended("files-2", Kind.FAILOVER, "a", Outcome.DONE, "");
        assertThat(b.answer().exit()).isEqualTo(ExitCode.ROLLED_BACK);
        assertThat(b.effects(MemberEffect.Down.class))
                .as("the home is alive and is not marked down")
                .isEmpty();
    }

    // --- resource probes

    private static final MemberEffect LOOK = new MemberEffect.Saga("files-2", new SagaRequest.Look());

    @Test
    void probesResourcesEveryMinuteWhileServingAndIdle() {
        OneMember b = OneMember.serving("b", GROUP, B2);
        assertThat(b.at(4_999).tick().effects()).doesNotContain(LOOK);
        assertThat(b.at(5_000).tick().effects()).contains(LOOK);
        assertThat(b.at(64_999).tick().effects()).doesNotContain(LOOK);
        assertThat(b.at(65_000).tick().effects()).contains(LOOK);
        OneMember busy = b(Sync.SYNCING)
                .hears(said(home(Sync.INCONSISTENT, "")))
                .wants(UNDO)
                .at(40_000)
                .hears(said(home(Sync.INCONSISTENT, "")))
                .tick();
        assertThat(busy.effects()).doesNotContain(LOOK);
        OneMember open = OneMember.serving("b", GROUP, B2)
                .stored(n -> new GroupEvent.OperationReopened(n, "files-2", "undo", NOON));
        assertThat(open.at(40_000).tick().effects()).doesNotContain(LOOK);
        OneMember gone = OneMember.serving("b", GROUP, B2).stored(n -> new GroupEvent.Destroyed(n, NOON));
        assertThat(gone.at(40_000).tick().orders()).isEmpty();
    }

    @Test
    void warnsOnceOfBrokenResourcesAndProbesThemSooner() {
        OneMember b = OneMember.serving("b", GROUP, B2).at(5_000).tick();
        b.on(new Input.ResourcesProbed("files-2", List.of(), List.of("x", "y")));
        assertThat(b.effects()).containsExactly(new MemberEffect.Warn("group files: x; y"));
        assertThat(b.brokenResources()).containsExactly("x", "y");
        assertThat(b.on(new Input.ResourcesProbed("files-2", List.of(), List.of("x", "y")))
                        .effects())
                .isEmpty();
        assertThat(b.at(9_999).tick().effects()).doesNotContain(LOOK);
        assertThat(b.at(10_000).tick().effects()).contains(LOOK);
        b.on(new Input.ResourcesProbed("files-1", List.of(), List.of("z")));
        assertThat(b.brokenResources()).as("another saga's result is ignored").containsExactly("x", "y");
        b.on(new Input.ResourcesProbed("files-2", List.of(), List.of()));
        assertThat(b.effects()).containsExactly(new MemberEffect.Warn("group files: all resources are online again"));
        assertThat(b.at(39_999).tick().effects()).as("healthy again").doesNotContain(LOOK);
        b.on(new Input.ResourcesProbed("files-2", List.of(), List.of("x")));
        b.booted("next").tick();
        assertThat(b.brokenResources()).isEmpty();
    }

    @Test
    void restartsBrokenGroupUnderSameClaimOnResume() {
        OneMember b =
                OneMember.serving("b", GROUP, B2).on(new Input.ResourcesProbed("files-2", List.of(), List.of("x")));
        b.wants(MakeFacts.resume(OneMember.ROOT));
        assertThat(b.events()).containsExactly(new GroupEvent.OperationReopened(6, "files-2", "resume", NOON));
        assertThat(b.told("files-2")).containsExactly(new SagaInput.Release("stopped for a restart"));
        b.ended("files-2", Kind.FAILOVER, "a", Outcome.UNDONE, "taken down");
        assertThat(b.opened().saga()).isEqualTo("files-2.2");
        assertThat(b.opened().order().by()).isEqualTo(OneMember.ROOT);
        assertThat(b.brokenResources()).isEmpty();
        assertThat(b.answered()).isEmpty();
        assertThat(b.state.claim()).isEqualTo(B2);
        b.ended("files-2.2", Kind.RESUME, "b", Outcome.DONE, "");
        assertThat(b.answer().exit()).isEqualTo(ExitCode.DONE);
    }

    /** Counting the restart as a failure would lengthen the backoff of automatic resumes, and show in the status. */
    @Test
    void doesNotCountRestartAsFailedResume() {
        OneMember b =
                OneMember.serving("b", GROUP, B2).on(new Input.ResourcesProbed("files-2", List.of(), List.of("x")));
        b.wants(MakeFacts.resume(OneMember.ROOT));
        b.ended("files-2", Kind.RESUME, "b", Outcome.UNDONE, "taken down");
        assertThat(b.memory.resume().failures()).isZero();
        assertThat(b.memory.resume().lastFailure()).isEmpty();
    }

    @Test
    void doesNotRestartGroupClaimedByAnotherMember() {
        OneMember b =
                OneMember.serving("b", GROUP, B2).on(new Input.ResourcesProbed("files-2", List.of(), List.of("x")));
        b.wants(MakeFacts.resume(OneMember.ROOT));
        b.hears(Sample.busy("a", claim(3, "a")));
        b.ended("files-2", Kind.FAILOVER, "a", Outcome.UNDONE, "taken down");
        assertThat(b.orders()).isEmpty();
        assertThat(b.answer().exit()).isEqualTo(ExitCode.ROLLED_BACK);
    }
}
