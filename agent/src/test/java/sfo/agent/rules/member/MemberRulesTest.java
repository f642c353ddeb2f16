package sfo.agent.rules.member;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.after;
import static sfo.agent.rules.member.Voting.answer;
import static sfo.agent.rules.member.Voting.at;
import static sfo.agent.rules.member.Voting.failover;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.MakeFacts;
import sfo.agent.rules.Sample;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.election.Vote;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Plan;
import sfo.testing.Make;

/** Tests single decisions. The simulation covers whole scenarios. */
@Timeout(20)
class MemberRulesTest {
    private static final Instant NOON = Instant.parse("2026-05-04T12:00:00Z");
    private static final Claim A1 = Sample.claim(1, "a");
    private static final Claim MINE = Sample.claim(2, "b");
    private static final Claim A2 = Sample.claim(2, "a");
    private static final Member B = Voting.member("b");

    private static GroupState heldBy(Claim claim) {
        return GroupState.EMPTY
                .apply(new GroupEvent.Defined(1, Sample.group(), NOON))
                .apply(new GroupEvent.ClaimKnown(2, claim, "created", NOON));
    }

    private static GroupMessage.Beat beat(Claim claim) {
        return Make.beat("a", "files", "boot-a", 1, claim, true, false, List.of(), List.of(), "mark", Map.of(), false);
    }

    private static Decision decide(GroupState state, Memory memory, long millis, Input input) {
        return MemberRules.on(B, state, memory, at(millis), input);
    }

    @Test
    void refusesFailoverOnClaimOwnerAndSuggestsResume() {
        Decision decision =
                decide(heldBy(Sample.claim(1, "b")), Memory.fresh(0), 0, new Input.Request("w", failover()));
        assertThat(answer(decision).exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(answer(decision).reasons()).extracting(Reason::code).containsExactly("HELD-HERE");
        assertThat(answer(decision).reasons().get(0).mend()).endsWith("sfo resume files");
        assertThat(decision.events()).isEmpty();
        assertThat(decision.memory().operation()).isEmpty();
    }

    @Test
    void runsOneOperationAtATime() {
        Decision first = decide(heldBy(A1), Memory.fresh(0), 0, new Input.Request("w1", failover()));
        assertThat(first.effects()).anyMatch(act -> act instanceof MemberEffect.Assess a && a.prove());
        Decision second = decide(heldBy(A1), first.memory(), 10, new Input.Request("w2", failover()));
        assertThat(answer(second).exit()).isEqualTo(ExitCode.BUSY);
        assertThat(second.memory().operation().orElseThrow().requestId()).isEqualTo("w1");
    }

    @Test
    void refusesFailoverWhenPeerRespondsDuringProbe() {
        Decision begun = decide(heldBy(A1), OneMember.settledMemory(), 0, new Input.Request("w", failover()));
        Decision heard = decide(heldBy(A1), begun.memory(), 100, new Input.Received(beat(A1)));
        Assessment dead = new Assessment(Sample.group(), "a", List.of(), Optional.empty());
        Decision refused =
                decide(heldBy(A1), heard.memory(), 500, new Input.Assessed("w", failover(), Optional.of(dead), ""));
        assertThat(answer(refused).text()).contains("is still responding");
        assertThat(refused.events()).isEmpty();

        Decision claimed =
                decide(heldBy(A1), begun.memory(), 500, new Input.Assessed("w", failover(), Optional.of(dead), ""));
        assertThat(claimed.events()).hasSize(2);
        assertThat(((GroupEvent.ClaimKnown) claimed.events().get(0)).claim().appliance())
                .isEqualTo("b");
        assertThat(claimed.events().get(1)).isInstanceOf(GroupEvent.OperationOpened.class);
    }

    @Test
    void storesDeathProvedByFailover() {
        Decision begun = decide(heldBy(A1), OneMember.settledMemory(), 0, new Input.Request("w", failover()));
        Assessment dead =
                new Assessment(Sample.group(), "a", List.of(), Optional.of(new DossierView("a", "DEAD", List.of())));
        Decision claimed =
                decide(heldBy(A1), begun.memory(), 500, new Input.Assessed("w", failover(), Optional.of(dead), ""));
        assertThat(claimed.events()).hasSize(3).contains(new GroupEvent.LookedAt(3, "a", true, NOON));
    }

    @Test
    void refusesFailoverWhenAssessmentFails() {
        Decision begun = decide(heldBy(A1), OneMember.settledMemory(), 0, new Input.Request("w", failover()));
        Decision failed = decide(
                heldBy(A1), begun.memory(), 900, new Input.Assessed("w", failover(), Optional.empty(), "ip hangs"));
        assertThat(answer(failed).exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(answer(failed).reasons()).extracting(Reason::text).containsExactly("ip hangs");
        assertThat(failed.memory().operation()).isEmpty();
    }

    @Test
    void probesImmediatelyWhenReplicaLosesPrimary() {
        MirrorState lost =
                new MirrorState("files", "tank", Role.SECONDARY, A1, Sync.LOST, Optional.of(NOON), 0, "link", "");
        Decision decision = decide(heldBy(A1), Memory.fresh(0), 0, new Input.Mirrors(List.of(lost)));
        assertThat(decision.effects()).contains(new MemberEffect.Probe(Sample.group(), "a"));
        assertThat(decide(heldBy(A1), decision.memory(), 10, new Input.Mirrors(List.of(lost)))
                        .effects())
                .as("probed once")
                .noneMatch(MemberEffect.Probe.class::isInstance);
    }

    @Test
    void storesFirstProofOfDeathUnlessPeerRespondedAfterIt() {
        Decision dead = decide(heldBy(A1), OneMember.settledMemory(), 500, new Input.Probed("a", true, NOON));
        assertThat(dead.events()).containsExactly(new GroupEvent.LookedAt(3, "a", true, NOON));
        GroupState known = heldBy(A1).apply(dead.events().get(0));
        assertThat(decide(known, dead.memory(), 9_000, new Input.Probed("a", true, NOON.plusSeconds(9)))
                        .events())
                .isEmpty();
        Decision heard = decide(heldBy(A1), OneMember.settledMemory(), 100, new Input.Received(beat(A1)));
        Decision late = decide(heldBy(A1), heard.memory(), 500, new Input.Probed("a", true, NOON));
        assertThat(late.events()).isEmpty();
        assertThat(late.effects())
                .as("the last heartbeat may have been delayed, so the probe is repeated")
                .contains(new MemberEffect.ExpectHeartbeat("a", 1_300));
    }

    @Test
    void storesReturnOfDeadPeerOnce() {
        GroupState dead = heldBy(A1).apply(new GroupEvent.LookedAt(3, "a", true, NOON));
        Decision back = decide(dead, Memory.fresh(0), 60_000, new Input.Received(beat(A1)));
        assertThat(back.events()).containsExactly(new GroupEvent.LookedAt(4, "a", false, NOON.plusSeconds(60)));
        assertThat(decide(dead.apply(back.events().get(0)), back.memory(), 61_000, new Input.Received(beat(A1)))
                        .events())
                .isEmpty();
    }

    @Test
    void dropsHeartbeatOfSilentPeer() {
        Decision heard = decide(heldBy(A1), Memory.fresh(0), 0, new Input.Received(beat(A1)));
        long silent = Timings.SILENT.plus(Duration.ofMillis(1)).toMillis();
        Decision tick = decide(heldBy(A1), heard.memory(), silent, new Input.Tick());
        assertThat(tick.events()).containsExactly(new GroupEvent.FellSilent(3, "a", NOON));
        assertThat(tick.memory().liveness().heartbeats()).isEmpty();
    }

    @Test
    void probesSilentActiveApplianceUntilItRespondsOrIsDead() {
        Decision heard = decide(heldBy(A1), Memory.fresh(0), 0, new Input.Received(beat(A1)));
        assertThat(heard.effects()).anyMatch(MemberEffect.ExpectHeartbeat.class::isInstance);
        Decision missed = decide(heldBy(A1), heard.memory(), 1_300, new Input.HeartbeatMissed("a"));
        assertThat(missed.effects()).containsExactly(new MemberEffect.Probe(Sample.group(), "a"));
        Instant began = NOON.plusMillis(1_300);
        Decision alive = decide(heldBy(A1), missed.memory(), 1_800, new Input.Probed("a", false, began));
        assertThat(alive.effects()).hasSize(1).allMatch(MemberEffect.ExpectHeartbeat.class::isInstance);
        Decision dead = decide(heldBy(A1), missed.memory(), 1_800, new Input.Probed("a", true, began));
        assertThat(dead.events()).containsExactly(new GroupEvent.LookedAt(3, "a", true, began));
        assertThat(dead.effects())
                .as("a may still be alive but unable to receive")
                .contains(new MemberEffect.ExpectHeartbeat("a", 1_300));
        Decision later = decide(heldBy(A1), missed.memory(), 10_400, new Input.Probed("a", true, NOON.plusSeconds(10)));
        assertThat(later.effects()).noneMatch(MemberEffect.ExpectHeartbeat.class::isInstance);
    }

    @Test
    void expectsHeartbeatAsSoonAsClaimIsKnown() {
        Decision heard = decide(heldBy(Sample.claim(1, "b")), Memory.fresh(0), 0, new Input.Received(beat(A2)));
        assertThat(heard.effects()).contains(new MemberEffect.ExpectHeartbeat("a", 1_300));
    }

    @Test
    void waitsForHomesSplitBrainCopyOnlyWhileItProgresses() {
        Claim mine = Sample.claim(2, "b");
        GroupState serving = heldBy(mine).apply(new GroupEvent.Serving(3, "files-1", "boot", NOON));
        Requests.Undo request = new Requests.Undo("files", true, false, false);
        OperatorRequest undo = new OperatorRequest.Undo(request, new Requests.Operator(0, "root", ""));
        MirrorState alone = new MirrorState(
                "files", "tank", Role.PRIMARY, mine, Sync.SOLO, Optional.of(NOON), 0, "", "never mirrored");
        Memory memory = decide(serving, Memory.fresh(0), 0, new Input.Mirrors(List.of(alone)))
                .memory();
        memory = decide(serving, memory, 0, home(mine, 0)).memory();
        memory = decide(serving, memory, 0, new Input.Request("w", undo)).memory();
        Decision tick = decide(serving, memory, 0, new Input.Tick());
        // the copy stalls after a minute
        for (int seconds = 1; answers(tick) == 0 && seconds < 100; seconds++) {
            memory = decide(serving, tick.memory(), seconds * 1_000L, home(mine, Math.min(seconds, 60)))
                    .memory();
            tick = decide(serving, memory, seconds * 1_000L, new Input.Tick());
            assertThat(answers(tick)).as("after %d s", seconds).isEqualTo(seconds > 80 ? 1 : 0);
        }
        assertThat(answer(tick).text()).contains("resync to a", "for 21 s");
        assertThat(tick.effects()).contains(new MemberEffect.AcceptLoss(false));
    }

    @Test
    void probesResourcesAndRepeatsSoonerAfterFailure() {
        GroupState serving = heldBy(MINE).apply(new GroupEvent.Serving(3, "files-2", "boot", NOON));
        MemberEffect look = new MemberEffect.Saga("files-2", new SagaRequest.Look());
        Decision early = decide(serving, Memory.fresh(0), 4_900, new Input.Tick());
        assertThat(early.effects()).doesNotContain(look);
        Decision first = decide(serving, early.memory(), 5_100, new Input.Tick());
        assertThat(first.effects()).contains(look);
        assertThat(decide(serving, first.memory(), 20_000, new Input.Tick()).effects())
                .doesNotContain(look);
        assertThat(decide(heldBy(MINE), early.memory(), 40_000, new Input.Tick())
                        .effects())
                .as("not probed while not serving")
                .doesNotContain(look);

        Decision broken = decide(
                serving,
                first.memory(),
                20_000,
                new Input.ResourcesProbed("files-2", List.of(), List.of("1 NFS exports: gone")));
        assertThat(broken.effects()).containsExactly(new MemberEffect.Warn("group files: 1 NFS exports: gone"));
        assertThat(broken.memory().health().inspection().problems()).containsExactly("1 NFS exports: gone");
        Decision again = decide(serving, broken.memory(), 25_100, new Input.Tick());
        assertThat(again.effects()).contains(look);
        Decision well =
                decide(serving, again.memory(), 25_200, new Input.ResourcesProbed("files-2", List.of(), List.of()));
        assertThat(well.effects())
                .containsExactly(new MemberEffect.Warn("group files: all resources are online again"));
        assertThat(decide(
                                serving,
                                well.memory(),
                                26_000,
                                new Input.ResourcesProbed("files-1", List.of(), List.of("old")))
                        .memory()
                        .health()
                        .inspection()
                        .problems())
                .isEmpty();

        Decision atOnce = decide(serving, well.memory(), 30_000, new Input.ServerEnded());
        assertThat(atOnce.effects()).contains(look);
        Memory ended = atOnce.memory();
        assertThat(decide(serving, well.memory(), 30_100, new Input.Tick()).effects())
                .doesNotContain(look);
        assertThat(decide(serving, ended, 30_100, new Input.Tick()).effects()).contains(look);
    }

    @Test
    void restartsOnlyBrokenGroupOnResume() {
        GroupState serving = heldBy(MINE)
                .apply(new GroupEvent.OperationOpened(3, "files-2", Optional.empty(), NOON, false))
                .apply(new GroupEvent.OperationEnded(4, "files-2", "DONE", NOON))
                .apply(new GroupEvent.Serving(5, "files-2", "boot", NOON));
        OperatorRequest resume = MakeFacts.resume(new Requests.Operator(0, "root", ""));
        Decision well = decide(serving, Memory.fresh(0), 0, new Input.Request("w", resume));
        assertThat(answer(well).exit()).isEqualTo(ExitCode.REFUSED);

        Decision broken = decide(
                serving,
                Memory.fresh(0),
                0,
                new Input.ResourcesProbed("files-2", List.of(), List.of("volume tank: gone")));
        Decision down = decide(serving, broken.memory(), 10, new Input.Request("w", resume));
        assertThat(down.effects())
                .contains(new MemberEffect.Saga("files-2", new SagaInput.Release("stopped for a restart")));
        GroupState going = after(serving, down);
        assertThat(going.openOperation()).contains("files-2");

        Decision up = decide(going, down.memory(), 20, new Input.SagaEnded("files-2", undone("files-2")));
        assertThat(opened(up)).containsExactly("files-2.2");
        GroupState upAgain = after(going, up);
        assertThat(upAgain.claim()).isEqualTo(MINE);
        assertThat(upAgain.openOperation()).contains("files-2.2");

        Decision failed = decide(upAgain, up.memory(), 30, new Input.SagaEnded("files-2.2", undone("files-2.2")));
        assertThat(opened(failed)).as("the restart is not retried").isEmpty();
        assertThat(answer(failed).exit()).isEqualTo(ExitCode.ROLLED_BACK);
    }

    @Test
    void needsNoConfigBackupShortlyAfterHandover() {
        GroupState serving = heldBy(MINE)
                .apply(new GroupEvent.OperationOpened(3, "files-2", Optional.empty(), NOON, false))
                .apply(new GroupEvent.Serving(4, "files-2", "boot", NOON));
        Claim theirs = Sample.claim(3, "a");
        SagaState handedOver = begun("files-2", SagaEvent.Kind.FAILOVER, "a")
                .apply(Make.undoRequested(2, "a", "root", "", NOON))
                .apply(new SagaEvent.TurnedBack(3, "undo", NOON))
                .apply(new SagaEvent.Permitted(4, theirs, List.of(), 5_000, NOON))
                .apply(new SagaEvent.HandOverEnded(5, true, "", NOON))
                .apply(new SagaEvent.Ended(6, SagaEvent.Outcome.UNDONE, List.of(), NOON));
        Decision gave = decide(serving, Memory.fresh(0), 0, new Input.SagaEnded("files-2", handedOver));
        GroupState after = after(serving, gave);
        assertThat(after.claim()).isEqualTo(theirs);
        assertThat(isGiven(after, gave.memory(), 19_900)).isTrue();
        assertThat(isGiven(after, gave.memory(), 20_100)).isFalse();
        assertThat(isGiven(heldBy(A1), Memory.fresh(0), 100)).isFalse();
    }

    private static boolean isGiven(GroupState state, Memory memory, long millis) {
        return decide(state, memory, millis, new Input.Request("w", failover())).effects().stream()
                .filter(MemberEffect.Assess.class::isInstance)
                .map(act -> ((MemberEffect.Assess) act).justHandedOver())
                .findFirst()
                .orElseThrow();
    }

    private static SagaState begun(String id, SagaEvent.Kind kind, String from) {
        Plan plan = new Plan("files", "b", from, List.of());
        return SagaState.EMPTY.apply(
                new SagaEvent.Opened(1, id, kind, plan, MINE, "boot", "root", "", Optional.empty(), NOON));
    }

    private static List<String> opened(Decision decision) {
        return decision.effects().stream()
                .filter(a -> a instanceof MemberEffect.Saga s && s.order() instanceof SagaRequest.Open)
                .map(a -> ((MemberEffect.Saga) a).saga())
                .toList();
    }

    /** A rolled-back saga under this member's own claim. */
    private static SagaState undone(String id) {
        return begun(id, SagaEvent.Kind.RESUME, "b")
                .apply(new SagaEvent.TurnedBack(2, "taken down", NOON))
                .apply(new SagaEvent.Ended(3, SagaEvent.Outcome.UNDONE, List.of(), NOON));
    }

    private static long answers(Decision decision) {
        return decision.effects().stream()
                .filter(MemberEffect.Reply.class::isInstance)
                .count();
    }

    private static Input home(Claim claim, int copied) {
        MirrorState alone = new MirrorState(
                "files", "tank", Role.IDLE, A1, Sync.SOLO, Optional.of(NOON), 0, "", copied + " of 900 MiB");
        return new Input.Received(Make.beat(
                "a", "files", "boot-a", 1, claim, false, true, List.of(alone), List.of(), "mark", Map.of(), false));
    }

    @Test
    void expectsHeartbeatFromActiveApplianceAtStartup() {
        Decision started = decide(heldBy(A1), Memory.fresh(0), 0, new Input.JournalRead());
        assertThat(started.effects()).contains(new MemberEffect.ExpectHeartbeat("a", 1_300));
    }

    @Test
    void storesHigherClaimBeforeActingOnIt() {
        Decision decision = decide(heldBy(A1), Memory.fresh(0), 0, new Input.Received(beat(A2)));
        assertThat(decision.events()).hasSize(1);
        assertThat(decision.effects().get(0)).isInstanceOf(MemberEffect.PublishStanding.class);
    }

    @Test
    void abstainsInUnknownActiveGroupUntilAllPeersRespond() {
        Decision heard = decide(GroupState.EMPTY, Memory.fresh(0), 0, new Input.Received(beat(A2)));
        assertThat(heard.effects())
                .containsExactly(new MemberEffect.Send("a", new GroupMessage.AskDefinition("b", "files")));
        GroupMessage told = new GroupMessage.Definition("a", "files", Sample.group(), A2);
        Decision again = decide(GroupState.EMPTY, heard.memory(), 10, new Input.Received(told));
        GroupState knows = after(GroupState.EMPTY, again);
        assertThat(knows.claim()).isEqualTo(A2);
        assertThat(knows.abstains()).isTrue();

        Claim next = Sample.claim(3, "a");
        Decision asked = decide(knows, again.memory(), 20, new Input.Received(Voting.proposal(next, knows, 20)));
        assertThat(asked.events()).isEmpty();
        assertThat(asked.effects())
                .filteredOn(MemberEffect.Send.class::isInstance)
                .containsExactly(new MemberEffect.Send("a", Voting.refusal(Vote.ABSTAINING, "b", next, Claim.NONE)));

        GroupMessage fresh = Make.beat(
                "a",
                "files",
                "boot-a",
                3,
                A2,
                true,
                false,
                List.of(),
                List.of(),
                "mark",
                Map.of("b", B.incarnation() + 30_000_000),
                false);
        Decision caught = decide(knows, asked.memory(), 40, new Input.Received(fresh));
        assertThat(after(knows, caught).abstains()).isFalse();
    }

    @Test
    void abstainsOncePerJournalRepair() {
        Member repaired = new Member(
                "files", "b", "boot", Optional.of(NOON), "run:", (group, volume) -> "/srv/" + volume, Map.of());
        Decision started = MemberRules.on(repaired, heldBy(A1), Memory.fresh(0), at(0), new Input.JournalRead());
        GroupState abstains = after(heldBy(A1), started);
        assertThat(abstains.abstains()).isTrue();
        OperatorRequest resolve = new OperatorRequest.Resolve(new Requests.Operator(0, "root", ""));
        Decision resolved = decide(abstains, started.memory(), 10, new Input.Request("w", resolve));
        assertThat(answer(resolved).exit()).isEqualTo(ExitCode.DONE);
        GroupState votes = after(abstains, resolved);
        assertThat(votes.abstains()).isFalse();
        assertThat(MemberRules.on(repaired, votes, Memory.fresh(0), at(20), new Input.JournalRead())
                        .events())
                .isEmpty();
    }

    @Test
    void leavesOperationMissingFromRepairedJournalToOperator() {
        GroupState claimed = heldBy(Sample.claim(2, "b"));
        GroupState open = claimed.apply(
                new GroupEvent.OperationOpened(claimed.ordinal() + 1, "files-2", Optional.of("a"), NOON, false));
        Member repaired = new Member(
                "files", "b", "boot", Optional.of(NOON), "run:", (group, volume) -> "/srv/" + volume, Map.of());
        Input never = new Input.SagaNeverOpened("files-2");
        assertThat(after(open, decide(open, Memory.fresh(0), 0, never)).openOperation())
                .isEmpty();
        Decision kept = MemberRules.on(repaired, open, Memory.fresh(0), at(0), never);
        assertThat(kept.events()).isEmpty();

        OperatorRequest.Resolve resolve = new OperatorRequest.Resolve(new Requests.Operator(0, "root", ""));
        Decision closed =
                decide(open, Memory.fresh(0), 10, new Input.SagaRead("w", resolve, "files-2", SagaState.EMPTY));
        assertThat(answer(closed).exit()).isEqualTo(ExitCode.DONE);
        GroupState after = after(open, closed);
        assertThat(after.openOperation()).isEmpty();
        assertThat(after.claim().appliance()).isEqualTo("a");
    }

    @Test
    void abstainsWhenJournalHasGap() {
        GroupState knows = heldBy(A1);
        GroupState gap = knows.apply(new GroupEvent.ClaimKnown(knows.ordinal() + 5, A2, "", NOON));
        assertThat(gap.abstains()).isTrue();
        assertThat(gap.claim()).isEqualTo(A2);
        assertThat(gap.apply(new GroupEvent.CaughtUp(gap.ordinal() + 1, "", NOON))
                        .abstains())
                .isFalse();
    }

    @Test
    void ignoresOwnHeartbeat() {
        GroupMessage.Beat own =
                Make.beat("b", "files", "boot", 1, A2, true, false, List.of(), List.of(), "mark", Map.of(), false);
        Decision decision = decide(heldBy(A1), Memory.fresh(0), 0, new Input.Received(own));
        assertThat(decision.events()).isEmpty();
        assertThat(decision.effects()).isEmpty();
    }

    @Test
    void pointsToStatusWhenJournalWriteFails() {
        MemberEffect.Reply done = new MemberEffect.Reply("w", Answer.of(ExitCode.DONE, "b serves"));
        MemberEffect.SetMirroring mirror = new MemberEffect.SetMirroring("m", Sample.volume("tank"), true);
        Decision lost =
                new Decision(Memory.fresh(0), List.of(), List.of(done, new MemberEffect.PublishStanding(), mirror));
        Member b = OneMember.of("b", Sample.group(), Sample.claim(1, "a")).me;
        Answer where = Answer.of(
                ExitCode.NEEDS_ATTENTION,
                "the journal could not be written; to check the result of the operation, run: sfo status files");
        assertThat(lost.repliesIfLost(b.group()))
                .containsExactly(new MemberEffect.Reply("w", where), new MemberEffect.Reply("m", where));
    }
}
