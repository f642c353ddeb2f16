package sfo.agent.rules.member.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.A1;
import static sfo.agent.rules.member.Voting.B2;
import static sfo.agent.rules.member.Voting.NOON;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.MakeFacts;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.peer.GroupMessage.Propose;
import sfo.protocol.peer.GroupMessage.Propose.Basis;

/** Members a and b and witness w exchange their real heartbeats. */
class ReplicaVoteTest {
    private static final GroupDefinition GROUP = Voting.group(Voting.witness(5));

    private final OneMember a = OneMember.serving("a", GROUP, A1);
    private final OneMember b = OneMember.of("b", GROUP, A1);
    private final OneMember w = OneMember.of("w", GROUP, A1);

    private static Input mirror(Role role, Sync sync, Hold hold, String link) {
        String volume = GROUP.volumes().get(0).name();
        return new Input.Mirrors(List.of(
                new MirrorState("files", volume, role, A1, sync, Optional.of(NOON), 0, link, "").withHold(hold)));
    }

    private static void tell(OneMember from, OneMember to) {
        to.hears(from.on(new Input.Tick()).beat(to.me.self()));
    }

    private void exchange() {
        for (int round = 0; round < 3; round++) {
            for (OneMember voter : List.of(b, w)) {
                tell(a, voter);
                tell(voter, a);
            }
        }
    }

    private void replicate(String link) {
        a.on(mirror(Role.PRIMARY, Sync.REPLICATING, Hold.ON, link));
        b.on(mirror(Role.SECONDARY, Sync.REPLICATING, Hold.ON, link));
        exchange();
    }

    private void loseLink() {
        a.on(mirror(Role.PRIMARY, Sync.BLOCKED, Hold.WAITING, "first"));
    }

    private List<MemberEffect.ReleaseWrites> releases() {
        return a.effects(MemberEffect.ReleaseWrites.class);
    }

    /** The witness's answer to a proposal from b, long after the witness last heard from appliance a. */
    private GroupMessage.Acknowledge vote(Optional<Basis> basis) {
        String mark = w.at(60_000).on(new Input.Tick()).beat("b").mark();
        w.hears(new Propose("b", "files", B2, GROUP.version(), mark, basis));
        return (GroupMessage.Acknowledge) w.sent().get(0).message();
    }

    @Test
    void namesTheStandbyOnlyWhenItHasConfirmedAHeldLink() {
        a.on(mirror(Role.PRIMARY, Sync.REPLICATING, Hold.ON, "first"));
        b.on(mirror(Role.SECONDARY, Sync.INCONSISTENT, Hold.ON, "first"));
        exchange();
        assertThat(w.state.replicas()).isEqualTo(new ReplicaRecord(A1, 1, "", true));
        replicate("first");
        assertThat(w.state.replicas()).isEqualTo(new ReplicaRecord(A1, 2, "b", true));
    }

    @Test
    void aFailedInspectionDoesNotEndTheVote() {
        replicate("first");
        a.on(new Input.Mirrors(List.of(new MirrorState(
                "files", GROUP.volumes().get(0).name(), Role.PRIMARY, A1, Sync.FAILED, Optional.of(NOON), 0, "", ""))));
        exchange();
        assertThat(w.state.replicas()).isEqualTo(new ReplicaRecord(A1, 2, "", true));
        replicate("first");
        assertThat(w.state.replicas()).isEqualTo(new ReplicaRecord(A1, 3, "b", true));
    }

    @Test
    void releasesWritesOnlyAfterAMajorityHasStoredTheRecord() {
        replicate("first");
        loseLink();
        assertThat(releases()).isEmpty();
        tell(w, a);
        assertThat(releases()).isEmpty();
        tell(a, w);
        tell(w, a);
        assertThat(releases())
                .containsExactly(new MemberEffect.ReleaseWrites(GROUP.volumes().get(0), "first", false));
    }

    @Test
    void neverNamesTheStandbyAgainOnALinkThatAskedForItsRelease() {
        replicate("first");
        loseLink();
        replicate("first");
        assertThat(a.state.replicas().isOutdated()).isTrue();
        replicate("second");
        assertThat(a.state.replicas().current()).isEqualTo("b");
    }

    @Test
    void aVoterThatStoredTheRecordFirstRefusesTheVote() {
        replicate("first");
        loseLink();
        tell(a, w);
        for (Basis basis : List.of(Basis.RECORD, Basis.TIMING)) {
            GroupMessage.Acknowledge answer = vote(Optional.of(basis));
            assertThat(answer.highest()).isEqualTo(A1);
            assertThat(answer.replicas()).contains(a.state.replicas());
        }
        assertThat(vote(Optional.empty()).highest()).as("with --accept-loss").isEqualTo(B2);
    }

    @Test
    void aVoterThatVotedFirstIgnoresTheRecord() {
        replicate("first");
        loseLink();
        assertThat(vote(Optional.of(Basis.RECORD)).highest()).isEqualTo(B2);
        tell(a, w);
        assertThat(w.state.replicas().current()).isEqualTo("b");
        tell(w, a);
        assertThat(releases()).isEmpty();
    }

    @Test
    void anApplianceWhoseLeaseHadExpiredDiscardsItsHeldWrites() {
        replicate("first");
        loseLink();
        vote(Optional.of(Basis.RECORD));
        tell(w, a.at(60_000));
        assertThat(releases())
                .extracting(MemberEffect.ReleaseWrites::discardable)
                .containsExactly(true);
    }

    @Test
    void aVoterThatLostItsJournalAcknowledgesNothing() {
        replicate("first");
        loseLink();
        tell(a, w.forgetful());
        tell(w, a);
        assertThat(releases()).isEmpty();
    }

    @Test
    void anOlderVoterKeepsTheTimingRule() {
        a.on(mirror(Role.PRIMARY, Sync.REPLICATING, Hold.OFF, "first"));
        tell(b, a);
        Beat older = a.standsBy("w");
        a.hears(older);
        assertThat(a.state.replicas()).isEqualTo(ReplicaRecord.NONE);
        tell(w, a);
        assertThat(a.state.replicas().enforced()).isTrue();
        a.hears(older);
        assertThat(a.state.replicas().enforced()).isFalse();
    }

    @Test
    void onlyAnOverrideReleasesWritesWithoutAMajority() {
        replicate("first");
        loseLink();
        a.wants(MakeFacts.resume(OneMember.ROOT)).on(new Input.PeerClaims("w", Map.of()));
        a.at(30_000).on(new Input.Tick());
        assertThat(a.answer().exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(a.answer().reasons()).extracting(Reason::code).containsExactly("WRITES-HELD");
        assertThat(releases()).isEmpty();

        a.wants(new OperatorRequest.Resume(OneMember.ROOT, List.of(), Optional.of("both are off"), false))
                .on(new Input.PeerClaims("w", Map.of()));
        assertThat(releases()).hasSize(1);
        assertThat(a.answered()).as("the writes are still held").isEmpty();
        a.on(mirror(Role.PRIMARY, Sync.SOLO, Hold.STALE, ""));
        assertThat(a.answer().exit()).isEqualTo(ExitCode.DONE);
        assertThat(a.state.overridden()).contains("both are off");
    }

    @Test
    void aRebootedApplianceOutdatesTheStandbyBeforeItResumes() {
        replicate("first");
        a.booted("next").restarted().stored(n -> new GroupEvent.Released(n, "rebooted", NOON));
        a.on(mirror(Role.IDLE, Sync.LOST, Hold.ON, ""));
        tell(a, w);
        tell(w, a);
        assertThat(a.orders()).isEmpty();
        tell(a, w);
        tell(w, a);
        assertThat(w.state.replicas().isOutdated()).isTrue();
        assertThat(a.opened().order().kind()).isEqualTo(SagaEvent.Kind.RESUME);
    }
}
