package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.protocol.control.Views.FoundView;
import sfo.protocol.control.Views.StorageView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.Feature;
import sfo.protocol.model.Reason;

class ExistingDataRulesTest {
    private static Optional<Reason> against(String replica, boolean blank) {
        StorageView mirrors = new StorageView(
                StorageView.MIRROR, List.of(new FoundView(StorageView.MIRROR + replica, 1, "ext4", "", "", blank)), "");
        SurveyView survey = new SurveyView(
                "b",
                List.of(),
                List.of(),
                false,
                List.of(),
                List.of(mirrors),
                Feature.supported(),
                List.of(),
                List.of());
        return ExistingDataRules.against("b", "g1", "tank", List.of(survey));
    }

    @Test
    void aReplicaOfAnEarlierVolumeIsRefusedUnlessItIsEmpty() {
        assertThat(against("g1/tank", true)).isEmpty();
        assertThat(against("g1/tank", false).map(Reason::text))
                .contains("b still has data of an earlier volume g1/tank");
    }

    @Test
    void aSilentPeerIsRefused() {
        assertThat(ExistingDataRules.against("b", "g1", "tank", List.of())).isPresent();
    }

    @Test
    void aBackingWithTheSameContentIsNotWiped() {
        assertThat(ExistingDataRules.sameDisk("b", "/dev/sdb", List.of(1L), List.of(1L)))
                .isPresent();
        assertThat(ExistingDataRules.sameDisk("b", "/dev/sdb", List.of(1L), List.of(2L)))
                .isEmpty();
    }
}
