package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.protocol.control.Views;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lun;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;

class GrowthRulesTest {
    private static final long GIB = 1L << 30;
    private final Volume tank = Sample.volume("tank").withBytes(GIB);
    private final GroupDefinition group = Sample.group()
            .withVolumes(List.of(tank, Sample.subvolume("home")))
            .withTargets(List.of(Sample.target("vm", 1)));

    @Test
    void onlyTheNamedVolumeGrows() {
        assertThat(GrowthRules.withVolumeSize(group, "tank", 2 * GIB).volumes())
                .containsExactly(tank.withBytes(2 * GIB), Sample.subvolume("home"));
        assertThat(GrowthRules.grown(group, "tank", GIB)).isEqualTo(tank);
    }

    @Test
    void shrinkingOddSizesAndVolumesWithoutASizeAreRefused() {
        assertThatThrownBy(() -> GrowthRules.grown(group, "tank", GIB / 2))
                .hasMessageContainingAll("512M", "1G", "cannot shrink");
        assertThatThrownBy(() -> GrowthRules.grown(group, "tank", GIB + 1)).hasMessageContaining("1025M");
        assertThatThrownBy(() -> GrowthRules.grown(group, "home", GIB)).hasMessageContaining("enlarge the pool");
        assertThatThrownBy(() -> GrowthRules.grown(group, "tnak", GIB)).hasMessageContaining("tank");
    }

    @Test
    void aLunKeepsItsIdentityAndNeverShrinks() {
        Lun lun = GrowthRules.lun(group, "vm", 1);
        GroupDefinition grown = GrowthRules.withLunSize(group, "vm", 1, lun.bytes() + GIB);
        assertThat(GrowthRules.lun(grown, "vm", 1))
                .isEqualTo(new Lun(1, lun.volume(), lun.path(), lun.bytes() + GIB, lun.serial()));
        assertThatThrownBy(() -> GrowthRules.withLunSize(grown, "vm", 1, lun.bytes()))
                .hasMessageContaining("cannot shrink");
        assertThatThrownBy(() -> GrowthRules.lun(group, "vm", 9)).hasMessageContaining("one of 1");
    }

    @Test
    void devicesArePreparedInPartsAndFilesAtOnce() {
        Volume onDevice = tank.on(Map.of("a", "", "b", "/dev/sdb"));
        assertThat(GrowthRules.nextSize(onDevice, 300L << 20)).isEqualTo(512L << 20);
        assertThat(GrowthRules.nextSize(onDevice, 900L << 20)).isEqualTo(GIB);
        assertThat(GrowthRules.nextSize(tank.on(Map.of("a", "", "b", "")), 300L << 20))
                .isEqualTo(GIB);
    }

    @Test
    void everyMemberMustBeReachableAndCurrentAndTheReplicaUpToDate() {
        List<MirrorState> replicating = List.of(Sample.side(MirrorState.Sync.REPLICATING));
        Views.SurveyView a = survey("a", Feature.supported());
        List<Views.SurveyView> both = List.of(a, survey("b", Feature.supported()));
        assertThat(codes(replicating, both)).isEmpty();
        assertThat(codes(List.of(Sample.side(MirrorState.Sync.SOLO)), both)).containsExactly("MIRROR-UNFIT");
        assertThat(codes(replicating, List.of(a))).containsExactly("MEMBER-SILENT");
        assertThat(codes(replicating, List.of(a, survey("b", List.of())))).containsExactly("UPGRADE-NEEDED");
    }

    private List<String> codes(List<MirrorState> mirrors, List<Views.SurveyView> surveys) {
        return GrowthRules.obstacles(group, tank, mirrors, surveys).stream()
                .map(Reason::code)
                .toList();
    }

    private static Views.SurveyView survey(String appliance, List<String> features) {
        return new Views.SurveyView(
                appliance, List.of(), List.of(), false, List.of(), List.of(), features, List.of(), List.of());
    }
}
