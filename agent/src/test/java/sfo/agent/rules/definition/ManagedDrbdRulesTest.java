package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.protocol.control.Views;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

class ManagedDrbdRulesTest {
    private static final Volume DRAFT = Sample.volume("tank").on(Map.of("a", "/dev/sdb", "b", "/dev/sdc"));

    private static Volume plan(long bytes, List<GroupDefinition> known) {
        return ManagedDrbdRules.plan(
                "g1",
                DRAFT,
                bytes,
                "1",
                known,
                List.of(
                        new ManagedDrbd.Survey("10.0.0.1", 2L << 40, List.of(100), List.of(DRAFT.port() + 1)),
                        new ManagedDrbd.Survey("10.0.0.2", 1L << 40, List.of(101), List.of(DRAFT.port()))));
    }

    private static GroupDefinition group() {
        return Sample.group().withVolumes(List.of(plan(0, List.of())));
    }

    @Test
    void minorAndPortAreFreeOnEveryMember() {
        Volume volume = plan(0, List.of());
        assertThat(volume.drbd()).contains("sfo-g1.tank");
        assertThat(volume.port()).isEqualTo(DRAFT.port() + 2);
        assertThat(volume.managedDrbd().orElseThrow().minor()).isEqualTo(102);
        assertThat(plan(0, List.of(group())).managedDrbd().orElseThrow().minor())
                .isEqualTo(103);
    }

    @Test
    void theSmallerDeviceLimitsTheSize() {
        assertThat(plan(0, List.of()).bytes()).isEqualTo((1L << 40) - (33 << 20));
        assertThatThrownBy(() -> plan(1L << 40, List.of())).hasMessageContaining("at most 1048543M");
    }

    @Test
    void aReplacementInheritsTheDevicePathUnlessOneIsGiven() {
        ManagedDrbd drbd = plan(0, List.of()).managedDrbd().orElseThrow();
        assertThat(drbd.replacing("b", "c", Optional.empty()).devices())
                .isEqualTo(Map.of("a", "/dev/sdb", "c", "/dev/sdc"));
        assertThat(drbd.replacing("b", "b", Optional.of("/dev/sdd")).devices())
                .isEqualTo(Map.of("a", "/dev/sdb", "b", "/dev/sdd"));
    }

    @Test
    void onlyAManagedVolumeHasTheNewField() {
        Volume volume = plan(0, List.of());
        assertThat(Json.read(Json.text(volume), Volume.class)).isEqualTo(volume);
        assertThat(Json.text(DRAFT)).doesNotContain("managedDrbd");
    }

    @Test
    void anOlderAgentCannotJoin() {
        Views.SurveyView older = new Views.SurveyView("c", List.of(), List.of(), false, List.of());
        assertThat(Prerequisites.toJoin(group(), older))
                .anyMatch(reason -> reason.text().contains("--engine drbd"));
    }
}
