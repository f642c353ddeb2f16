package sfo.agent.rules.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ResyncProgress;

class ResyncRulesTest {
    private static final Optional<ResyncProgress> HALF = Optional.of(ResyncProgress.copying(5, 10));
    private static final Map<String, List<MirrorState>> REPORTED = Map.of(
            "a", List.of(state("tank", Role.PRIMARY, Sync.SYNCING, "link").withResync(HALF)));

    private static MirrorState state(String volume, Role role, Sync sync, String link) {
        return new MirrorState("g1", volume, role, Claim.NONE, sync, Optional.empty(), 0, link, "");
    }

    @Test
    void aStandbyShowsTheProgressOnlyWhileThePrimaryResponds() {
        MirrorState replica = state("tank", Role.SECONDARY, Sync.INCONSISTENT, "link");
        assertThat(ResyncRules.withPrimaryProgress(List.of(replica), REPORTED))
                .containsExactly(replica.withResync(HALF));
        assertThat(ResyncRules.withPrimaryProgress(List.of(replica), Map.of())).containsExactly(replica);
    }

    @Test
    void otherVolumesOtherLinksAndFinishedReplicasShowNone() {
        List<MirrorState> local = List.of(
                state("other", Role.SECONDARY, Sync.INCONSISTENT, "link"),
                state("tank", Role.SECONDARY, Sync.INCONSISTENT, "earlier"),
                state("tank", Role.SECONDARY, Sync.REPLICATING, "link"));
        assertThat(ResyncRules.withPrimaryProgress(local, REPORTED)).isEqualTo(local);
    }
}
