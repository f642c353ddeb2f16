package sfo.agent.rules.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.protocol.control.Views;
import sfo.protocol.model.Feature;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.SnapshotName;

class SnapshotRulesTest {
    private static final String MOUNT = "/srv/sfo/g1/tank";

    @ParameterizedTest
    @CsvSource({"./data//a b/,/data/a b", ".,/", MOUNT + ",/", MOUNT + "/data,/data", "data/..x,/data/..x"})
    void acceptsPathsWithinTheVolume(String typed, String path) {
        assertThat(SnapshotRules.path("--path", typed, MOUNT)).isEqualTo(path);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "/data", MOUNT + "2/data", "data/../..", MOUNT + "//.sfo", "home/.sfo/luns", ".snapshots/x"})
    void rejectsOtherPaths(String typed) {
        assertThatThrownBy(() -> SnapshotRules.path("--path", typed, MOUNT)).isInstanceOf(Invalid.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "manual", "eve-2026-12-31"})
    void aStoredNameGivesTheTypedOneBack(String name) {
        assertThat(SnapshotName.shown(SnapshotRules.newId(name, List.of(), Instant.EPOCH)))
                .isEqualTo(name);
    }

    @Test
    void anOlderMemberBlocksARestore() {
        var older = new Views.SurveyView("b", List.of(), List.of(), false, List.of(), List.of(), List.of());
        var current = new Views.SurveyView("a", List.of(), List.of(), false, List.of(), List.of(), Feature.supported());
        assertThat(SnapshotRules.againstRestore(List.of(current, older)))
                .extracting(Reason::code)
                .containsExactly("UPGRADE-NEEDED");
    }
}
