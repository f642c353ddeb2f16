package sfo.agent.rules.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Volume;

class ReplicaRulesTest {
    private static MirrorState state(MirrorState.Role role, String link) {
        return new MirrorState(
                "files",
                "tank",
                role,
                Sample.claim(2, "c"),
                MirrorState.Sync.REPLICATING,
                Optional.empty(),
                false,
                0,
                link,
                "");
    }

    @Test
    void oneMembersConfirmationDoesNotCountForAnother() {
        Map<String, List<MirrorState>> reported = Map.of(
                "a",
                List.of(state(MirrorState.Role.SECONDARY, "old")),
                "b",
                List.of(state(MirrorState.Role.SECONDARY, "new")));
        String disk = Volume.SHARED + "/dev/disk/by-id/lun";
        Volume shared = new Volume(
                "tank",
                1L << 30,
                Volume.FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                10811,
                Map.of("a", disk, "b", disk, "c", disk, "d", disk));
        assertThat(ReplicaRules.unconfirmed(
                        Sample.members("a", "b", "c", "d").withVolumes(List.of(shared)),
                        "c",
                        state(MirrorState.Role.PRIMARY, "new"),
                        reported))
                .containsExactly("a", "d");
    }
}
