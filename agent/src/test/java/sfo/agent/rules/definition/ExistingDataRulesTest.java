package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.protocol.control.ExistingData;
import sfo.protocol.control.Views.FoundView;
import sfo.protocol.control.Views.StorageView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.Feature;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;

class ExistingDataRulesTest {
    private static final ExistingData EXT4 = new ExistingData(1L << 30, Volume.FileSystem.EXT4, Optional.empty());

    private static ExistingData pool(boolean onDevice) {
        return new ExistingData(1L << 30, Volume.FileSystem.ZFS, Optional.of(new ExistingData.Pool("old", onDevice)));
    }

    private static Optional<Reason> against(ExistingData data, List<String> features, String replica, String state) {
        StorageView mirrors = new StorageView(
                StorageView.MIRROR, List.of(new FoundView(StorageView.MIRROR + replica, 1, "ext4", state, "")), "");
        SurveyView survey = new SurveyView(
                "b", List.of(), List.of(), false, List.of(), List.of(mirrors), features, List.of(), List.of());
        return ExistingDataRules.against("b", "g1", "tank", data, List.of(survey));
    }

    @Test
    void onlyAPoolFromABlockDeviceNeedsAnUpgradedPeer() {
        assertThat(against(EXT4, List.of(), "g1/x", "idle, clean")).isEmpty();
        assertThat(against(pool(false), List.of(), "g1/x", "idle, clean")).isEmpty();
        assertThat(against(pool(true), Feature.supported(), "g1/x", "idle, clean"))
                .isEmpty();
        assertThat(against(pool(true), List.of(), "g1/x", "idle, clean").map(Reason::code))
                .contains("UPGRADE-NEEDED");
    }

    @Test
    void aReplicaOfAnEarlierVolumeIsRefusedUnlessItIsEmpty() {
        assertThat(against(EXT4, List.of(), "g1/tank", "idle, new")).isEmpty();
        assertThat(against(EXT4, List.of(), "g1/tank", "secondary, lost").map(Reason::text))
                .contains("b still has data of an earlier volume g1/tank");
    }

    @Test
    void aSilentPeerIsRefused() {
        assertThat(ExistingDataRules.against("b", "g1", "tank", EXT4, List.of()))
                .isPresent();
    }

    @Test
    void aBackingWithTheSameContentIsNotWiped() {
        assertThat(ExistingDataRules.sameDisk("b", "/dev/sdb", List.of(1L), List.of(1L)))
                .isPresent();
        assertThat(ExistingDataRules.sameDisk("b", "/dev/sdb", List.of(1L), List.of(2L)))
                .isEmpty();
    }
}
