package sfo.agent.rules.member.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.A1;
import static sfo.agent.rules.member.Voting.NOON;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.member.MemberStatus;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReplicaRecord;

/** Standby b has proved appliance a down, and witness w responds. */
class AutomaticFailoverTest {
    private static final GroupDefinition MIRRORED =
            Voting.group(Voting.witness(5)).withAutoFailover(Optional.of(AutoFailover.on(NOON)));

    private static OneMember standingBy(GroupDefinition group, ReplicaRecord record) {
        return OneMember.of("b", group, A1)
                .stored(n -> new GroupEvent.Leased(n, A1, NOON))
                .stored(n -> new GroupEvent.ReplicaRecorded(n, record, false, NOON))
                .on(new Input.Mirrors(group.volumes().stream()
                        .map(volume -> new MirrorState(
                                "files", volume.name(), Role.SECONDARY, A1, Sync.LOST, Optional.of(NOON), 0, "", ""))
                        .toList()))
                .on(Voting.says("a", A1, group.version(), Map.of()));
    }

    private static OneMember afterPowerCut(GroupDefinition group, ReplicaRecord record) {
        OneMember b = standingBy(group, record);
        b.at(2_000).on(new Input.Probed("a", true, b.wall()));
        return b.hears(b.standsBy("w"));
    }

    private static List<String> findings(OneMember member) {
        return MemberStatus.automaticFailover(member.me, member.state, member.memory).stream()
                .map(Reason::code)
                .toList();
    }

    @Test
    void startsUnderTheReplicaVote() {
        OneMember b = afterPowerCut(MIRRORED, new ReplicaRecord(A1, 1, "b", true));

        assertThat(b.effects(MemberEffect.Assess.class)).hasSize(1);
        assertThat(findings(b)).isEmpty();
    }

    /** The lease of 5 s counts as expired after 6.25 s. */
    @ParameterizedTest
    @CsvSource({
        "true, true, 9000, 0",
        "true, true, 9500, 1",
        "false, true, 31000, 0",
        "true, false, 31000, 0",
        "false, true, 31500, 1"
    })
    void waitsLongerForAnAgentThatHasEndedThanForOneThatHangs(
            boolean listened, boolean listens, int millis, int started) {
        OneMember b = standingBy(MIRRORED, new ReplicaRecord(A1, 1, "b", true));
        b.at(2_000).on(new Input.AgentProbed("a", listened));
        b.at(4_000).on(new Input.AgentProbed("a", listens));

        b.at(millis).hears(b.standsBy("w"));

        assertThat(b.effects(MemberEffect.Assess.class)).hasSize(started);
    }

    @ParameterizedTest
    @CsvSource({"15000, 0", "65000, 1"})
    void aNewAgentThatStallsAfterAHeartbeatStillCountsAsStarting(int lastHeartbeat, int started) {
        OneMember b = standingBy(MIRRORED, new ReplicaRecord(A1, 1, "b", true));
        b.at(2_000).on(new Input.AgentProbed("a", false));
        b.at(lastHeartbeat).on(Voting.says("a", A1, MIRRORED.version(), Map.of()));
        b.at(lastHeartbeat + 2_000).on(new Input.AgentProbed("a", true));

        b.at(lastHeartbeat + 9_500).hears(b.standsBy("w"));

        assertThat(b.effects(MemberEffect.Assess.class)).hasSize(started);
    }

    @Test
    void doesNotStartWithoutTheReplicaVoteAndSaysSo() {
        OneMember b = afterPowerCut(MIRRORED, ReplicaRecord.NONE);

        assertThat(b.effects(MemberEffect.Assess.class)).isEmpty();
        assertThat(findings(b)).containsExactly("AUTO-FAILOVER-UNAVAILABLE");
    }

    @Test
    void aGroupWithoutMirrorsNeedsNoReplicaVote() {
        OneMember b = afterPowerCut(MIRRORED.withShares(List.of()).withVolumes(List.of()), ReplicaRecord.NONE);

        assertThat(b.effects(MemberEffect.Assess.class)).hasSize(1);
        assertThat(findings(b)).isEmpty();
    }
}
