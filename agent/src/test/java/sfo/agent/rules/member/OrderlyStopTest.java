package sfo.agent.rules.member;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.A1;
import static sfo.agent.rules.member.Voting.B2;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Stopping;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;

/** Members a and b and witness w exchange their real heartbeats. */
class OrderlyStopTest {
    private static final GroupDefinition GROUP = Voting.group(Voting.witness(5));
    private static final long SECOND = 1_000_000_000L;

    private final OneMember a = OneMember.serving("a", GROUP, A1);
    private final OneMember b = OneMember.of("b", GROUP, A1);
    private final OneMember w = OneMember.of("w", GROUP, A1);

    @BeforeEach
    void replicate() {
        a.on(mirror(Role.PRIMARY, Sync.REPLICATING));
        b.on(mirror(Role.SECONDARY, Sync.REPLICATING));
        for (int round = 0; round < 3; round++) {
            exchange(b);
            exchange(w);
        }
        List.of(a, b, w).forEach(voter -> voter.at(1_000));
    }

    private static Input mirror(Role role, Sync sync) {
        return new Input.Mirrors(List.of(new MirrorState(
                        "files", GROUP.volumes().get(0).name(), role, A1, sync, Optional.of(Voting.NOON), 0, "link", "")
                .withHold(Hold.ON)));
    }

    private static void tell(OneMember from, OneMember to) {
        to.hears(from.tick().beat(to.me.self()));
    }

    private void exchange(OneMember voter) {
        tell(a, voter);
        tell(voter, a);
    }

    private static void stop(OneMember member, Stopping what) {
        member.stopping = what;
        member.on(new Input.StopRequested());
    }

    private static boolean isReady(OneMember member) {
        return !member.effects(MemberEffect.ReadyToStop.class).isEmpty();
    }

    private List<Long> renewals() {
        return a.effects(MemberEffect.PassUntil.class).stream()
                .map(MemberEffect.PassUntil::nanos)
                .toList();
    }

    private void extend() {
        stop(a, Stopping.AGENT);
        exchange(b);
        exchange(w);
    }

    private void restartAgent() {
        a.stopping = Stopping.NOTHING;
        a.me = new Member("files", "a", a.me.boot(), Optional.empty(), "next:", a.me.mounts(), Map.of());
        a.restarted();
    }

    private boolean witnessVotesAt(long millis) {
        String mark = w.at(millis).tick().beat("b").mark();
        w.hears(new GroupMessage.Propose("b", "files", B2, GROUP.version(), mark, Optional.empty()));
        return w.state.claim().equals(B2);
    }

    @Test
    void stopsOnceAMajorityHasConsentedAndTheKernelHasTheLease() {
        stop(a, Stopping.AGENT);
        assertThat(renewals()).isEmpty();

        exchange(w);
        assertThat(renewals()).endsWith(61 * SECOND);
        assertThat(isReady(a)).isFalse();

        assertThat(isReady(a.on(new Input.LeaseWritten(61 * SECOND)))).isTrue();
    }

    @Test
    void olderVotersExtendNothingAndDoNotDelayTheStop() {
        stop(a, Stopping.AGENT);
        for (String voter : List.of("b", "w")) {
            a.hears(a.standsBy(voter));
        }

        assertThat(a.memory.lease().passUntil()).isEqualTo(6 * SECOND);
        assertThat(isReady(a)).isTrue();
    }

    @Test
    void aSystemShutdownDelaysNoFailover() {
        stop(a, Stopping.SYSTEM);
        assertThat(isReady(a)).isTrue();
        exchange(w);

        assertThat(witnessVotesAt(8_000)).isTrue();
    }

    @Test
    void aVoterWaitsAcrossItsOwnRestart() {
        extend();
        w.at(20_000).restarted();

        assertThat(witnessVotesAt(64_000)).isFalse();
        assertThat(witnessVotesAt(66_000)).isTrue();
    }

    @Test
    void aVoterWaitsAgainAfterItsReboot() {
        extend();
        w.at(100_000).booted("next").restarted().tick();

        assertThat(witnessVotesAt(163_000)).isFalse();
        assertThat(witnessVotesAt(165_000)).isTrue();
    }

    @Test
    void theShortLeaseReturnsOnlyOnceTheKernelHasIt() {
        extend();
        restartAgent();
        exchange(w);
        assertThat(renewals()).containsExactly(6 * SECOND);
        exchange(w);
        assertThat(w.state.extensions()).hasSize(1);

        a.on(new Input.LeaseWritten(6 * SECOND));
        exchange(w);
        assertThat(witnessVotesAt(8_000)).isTrue();
    }

    @Test
    void aDelayedEndDoesNotEndTheNextExtension() {
        extend();
        restartAgent();
        exchange(w);
        Beat delayed = a.on(new Input.LeaseWritten(6 * SECOND)).beat("w");
        extend();
        w.restarted().hears(delayed);

        assertThat(witnessVotesAt(60_000)).isFalse();
    }

    @Test
    void theStatusAndARefusedFailoverGiveTheTime() {
        extend();
        b.at(20_500).tick();

        assertThat(MemberStatus.known(b.me, b.state, b.memory, Voting.at(20_500), Optional.empty())
                        .notes())
                .singleElement()
                .satisfies(OrderlyStopTest::isExtension);
        b.wants(OneMember.failover()).proved(OneMember.failover(), "a");
        assertThat(b.answer().reasons()).anySatisfy(OrderlyStopTest::isExtension);
    }

    private static void isExtension(Reason reason) {
        assertThat(reason.code()).isEqualTo("LEASE-EXTENDED");
        assertThat(reason.text()).contains("45 s");
    }

    @Test
    void fencingEndsTheExtensionOnEveryVoter() {
        extend();
        tell(b.fences("a", "fence_dummy").at(10_000), w.at(10_000));
        tell(w, b);

        b.wants(OneMember.failover()).proved(OneMember.failover(), "a");
        b.on(new Input.Fenced("w", "a", true, "")).proved(OneMember.failover(), "a");
        tell(b, w);

        assertThat(witnessVotesAt(10_000)).isTrue();
    }

    @Test
    void aStandbyShutsDownAfterTheVoteAndTheEndOfItsLinks() {
        stop(b, Stopping.SYSTEM);
        tell(b, a);
        assertThat(a.effects(MemberEffect.EndLinks.class)).isEmpty();

        exchange(b);
        assertThat(b.state.replicas().isOutdated()).isTrue();
        assertThat(a.effects(MemberEffect.EndLinks.class)).hasSize(1);
        assertThat(isReady(b)).isFalse();

        tell(a.on(mirror(Role.PRIMARY, Sync.SOLO)), b);
        assertThat(isReady(b)).isTrue();
    }

    @Test
    void aStandbyKeepsItsLinksWhenOnlyItsAgentStops() {
        stop(b, Stopping.AGENT);
        assertThat(isReady(b)).isTrue();
        exchange(b);

        assertThat(a.state.replicas().current()).isEqualTo("b");
    }
}
