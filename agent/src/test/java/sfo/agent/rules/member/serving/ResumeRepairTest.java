package sfo.agent.rules.member.serving;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.plan.Resource.CheckedFileSystem;
import sfo.protocol.plan.Step;

/** The group is down after a refused file system repair, so the suggested commands must work while it is down. */
class ResumeRepairTest {
    private static final GroupDefinition GROUP = Sample.group();

    private static List<CheckedFileSystem> plannedChecks(boolean acceptLoss, List<String> skip) {
        OneMember a = OneMember.of("a", GROUP, new Claim(1, "a", "0123456789"));
        a.wants(new OperatorRequest.Resume(OneMember.ROOT, skip, Optional.empty(), false, acceptLoss));
        a.on(new Input.PeerClaims(a.effects(MemberEffect.AskClaims.class).get(0).requestId(), Map.of()));
        return a.opened().order().plan().steps().stream()
                .map(Step::resource)
                .filter(CheckedFileSystem.class::isInstance)
                .map(CheckedFileSystem.class::cast)
                .toList();
    }

    @Test
    void onlyAcceptLossPlansARepairThatMayDiscardTheLog() {
        assertThat(plannedChecks(false, List.of())).isEmpty();
        assertThat(plannedChecks(true, List.of())).isNotEmpty().allMatch(CheckedFileSystem::lossAccepted);
    }

    @Test
    void skippedVolumesAreNotRepaired() {
        assertThat(plannedChecks(
                        true,
                        GROUP.volumes().stream()
                                .map(ResourceNames::fileSystemCheck)
                                .toList()))
                .isEmpty();
    }
}
