package sfo.agent.rules.member.change;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.GroupDefinition;

class OfflineChangeTest {
    private static final OperatorRequest REMOVE_SHARES =
            new OperatorRequest.Change(group -> group.withShares(List.of()), "removed", OneMember.ROOT);

    private static OneMember survivor(GroupDefinition group) {
        return OneMember.of("b", group, Sample.claim(1, "a"))
                .stored(n -> new GroupEvent.LookedAt(n, "a", true, Sample.NOON));
    }

    @Test
    void storesDifferentVersionsOnWaitingApplianceAndSurvivor() {
        OneMember a = OneMember.serving("a", Sample.group(), Sample.claim(1, "a"))
                .booted("next")
                .wants(REMOVE_SHARES);
        OneMember b = survivor(Sample.group()).wants(REMOVE_SHARES);
        assertThat(List.of(a, b)).allSatisfy(member -> {
            assertThat(member.answer().exit()).isEqualTo(ExitCode.DONE);
            assertThat(member.state.definition().orElseThrow().shares()).isEmpty();
            assertThat(member.orders()).isEmpty();
        });
        assertThat(b.state.version()).isGreaterThan(a.state.version());
    }

    @Test
    void requiresProofOfDeathAndMajorityOnStandby() {
        assertThat(List.of(
                        OneMember.of("b", Sample.group(), Sample.claim(1, "a")),
                        survivor(Sample.members("a", "b", "c"))))
                .allSatisfy(member -> {
                    assertThat(member.wants(REMOVE_SHARES).answer().exit()).isEqualTo(ExitCode.REFUSED);
                    assertThat(member.events()).isEmpty();
                });
    }

    @Test
    void refusesToRemoveVolumes() {
        OperatorRequest removeVolumes =
                new OperatorRequest.Change(group -> group.withVolumes(List.of()), "removed", OneMember.ROOT);
        assertThat(survivor(Sample.group()).wants(removeVolumes).answer().exit())
                .isEqualTo(ExitCode.REFUSED);
    }
}
