package sfo.agent.rules.member.isolation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Isolation;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.progress.StoredProgress;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Terms;

class IsolationMachineTest {
    private static final Claim CLAIM = Sample.claim(1, "a");
    private static final Input NOTHING = new Input.ContactProbed(false, false, false);
    private static final Input TARGET = new Input.ContactProbed(true, false, false);
    private static final Input PEER = new Input.ContactProbed(false, true, false);
    private static final Input SUCCESSOR = new Input.ContactProbed(true, true, true);

    private final OneMember a = OneMember.serving("a", Sample.group(), CLAIM);

    @Test
    void pausesAfterOneProbeWhileAMirrorCouldContinueAlone() {
        a.on(new Input.Mirrors(List.of(Sample.side(MirrorState.Sync.REPLICATING))));
        probed(TARGET, 1);
        a.hears(a.standsBy("b"));
        long overdue = a.effects(MemberEffect.ExpectContact.class).get(0).millis();

        a.at(a.millis + overdue).on(new Input.ContactOverdue());
        assertThat(a.effects(MemberEffect.ProbeContact.class)).hasSize(1);
        a.on(NOTHING);

        assertThat(requested()).containsExactly(Isolation.PAUSED);
        assertThat(a.waitsFor())
                .startsWith("paused: a reaches neither")
                .endsWith("sfo resume files --override \"REASON\"");
    }

    @Test
    void mirrorThatCannotBeInspectedMayContinueAlone() {
        a.on(new Input.Mirrors(List.of(Sample.side(MirrorState.Sync.FAILED))));
        probed(TARGET, 1);

        assertThat(probed(NOTHING, 1)).isEqualTo(Isolation.PAUSED);
    }

    @Test
    void timerThatFindsRecentContactRunsForTheRestOfTheTime() {
        probed(TARGET, 1);
        a.hears(a.standsBy("b"));
        long overdue = a.effects(MemberEffect.ExpectContact.class).get(0).millis();

        a.at(a.millis + 500).on(new Input.ContactOverdue());

        assertThat(a.effects(MemberEffect.ExpectContact.class))
                .containsExactly(new MemberEffect.ExpectContact(overdue - 500));
    }

    @Test
    void oneLostProbePausesNothingWithoutAMirror() {
        probed(TARGET, 1);
        probed(NOTHING, 1);
        probed(TARGET, 1);

        assertThat(probed(NOTHING, 1)).isEqualTo(Isolation.WATCHED);
        assertThat(probed(NOTHING, 1)).isEqualTo(Isolation.PAUSED);
    }

    @Test
    void eitherAPingTargetOrThePeerIsEnough() {
        assertThat(probed(TARGET, 10)).isEqualTo(Isolation.WATCHED);
        assertThat(probed(PEER, 10)).isEqualTo(Isolation.WATCHED);
        a.hears(a.standsBy("b")).on(NOTHING).on(NOTHING);
        assertThat(a.waitsFor()).isEmpty();
    }

    @Test
    void pingTargetsThatNeverAnsweredDoNotCount() {
        probed(PEER, 1);

        assertThat(probed(NOTHING, 10)).isEqualTo(Isolation.UNWATCHED);
    }

    @Test
    void votersDecideInAGroupWithALeaseAndAThirdVote() {
        GroupDefinition group = Sample.group().on(new Terms(List.of("w"), Optional.of(new Lease(5))));

        assertThat(OneMember.serving("a", group, CLAIM).tick().effects(MemberEffect.ProbeContact.class))
                .isEmpty();
    }

    @Test
    void continuesOnceThePeerHasHeardItAgain() {
        var delayed = a.standsBy("b");
        pause();

        assertThat(a.hears(delayed).waitsFor()).startsWith("paused");
        a.at(a.millis + 10).hears(a.standsBy("b"));
        assertThat(requested()).containsExactly(Isolation.WATCHED);
    }

    @Test
    void asksForClaimsBeforeItContinuesWithAPingTargetAlone() {
        pause();

        a.on(TARGET);
        assertThat(a.effects(MemberEffect.SayHello.class)).hasSize(1);
        assertThat(probed(TARGET, 2)).isEqualTo(Isolation.PAUSED);
        assertThat(probed(TARGET, 1)).isEqualTo(Isolation.WATCHED);
    }

    @Test
    void staysPausedAfterATakeover() {
        pause();

        assertThat(probed(SUCCESSOR, 10)).isEqualTo(Isolation.PAUSED);
        assertThat(a.waitsFor()).contains("another host now answers");
        a.on(new Input.Hello("b", Sample.claim(2, "b")));
        assertThat(probed(TARGET, 10)).isEqualTo(Isolation.PAUSED);
    }

    @Test
    void nextAgentKeepsThePause() {
        a.memory = Memory.fresh(StoredProgress.NONE, Optional.of(Isolation.PAUSED), 0);

        a.tick();

        assertThat(requested()).containsExactly(Isolation.PAUSED);
        assertThat(a.waitsFor()).startsWith("paused");
    }

    @Test
    void resumeNeedsAnOverrideWhichLastsUntilAPingTargetAnswers() {
        pause();
        resume(Optional.empty()).at(a.millis + 60_000).tick();
        assertThat(a.answer().exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(a.answer().reasons().get(0).mend()).contains("--override");

        resume(Optional.of("b is off"));
        assertThat(requested()).containsExactly(Isolation.UNWATCHED);
        assertThat(a.tick().answered()).isEmpty();
        a.on(new Input.IsolationSet(Isolation.UNWATCHED, "")).tick();
        assertThat(a.answer().exit()).isEqualTo(ExitCode.DONE);
        assertThat(a.state.overridden()).contains("b is off");

        assertThat(probed(NOTHING, 10)).isEqualTo(Isolation.UNWATCHED);
        assertThat(probed(TARGET, 1)).isEqualTo(Isolation.WATCHED);
    }

    @Test
    void statusReportsAPauseThatCannotBeginOrEnd() {
        pause();
        a.hears(a.at(a.millis + 10).standsBy("b")).on(new Input.IsolationSet(Isolation.WATCHED, "tc failed"));
        assertThat(a.waitsFor()).contains("trying to end the pause: tc failed");
        assertThat(a.tick().effects(MemberEffect.SetIsolation.class)).hasSize(1);

        a.at(a.millis + 5_000).on(NOTHING).on(NOTHING).on(new Input.IsolationSet(Isolation.PAUSED, "tc failed"));
        assertThat(a.waitsFor()).contains("cannot pause its clients: tc failed");
    }

    private void pause() {
        probed(TARGET, 1);
        assertThat(probed(NOTHING, 2)).isEqualTo(Isolation.PAUSED);
    }

    private OneMember resume(Optional<String> override) {
        return a.wants(new OperatorRequest.Resume(OneMember.ROOT, List.of(), override, false))
                .on(new Input.PeerClaims("w", Map.of()));
    }

    /** Reports the same result once a second, and lets each requested change succeed. */
    private Isolation probed(Input result, int times) {
        for (int i = 0; i < times; i++) {
            a.at(a.millis + 1_000).on(result);
            requested().forEach(state -> a.on(new Input.IsolationSet(state, "")));
        }
        return a.memory.isolation().state();
    }

    private List<Isolation> requested() {
        return a.effects(MemberEffect.SetIsolation.class).stream()
                .map(MemberEffect.SetIsolation::state)
                .toList();
    }
}
