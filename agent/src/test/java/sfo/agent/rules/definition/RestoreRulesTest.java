package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;

class RestoreRulesTest {
    @Test
    void anExportIdInUseDoesNotPassToARestoredExport() {
        GroupDefinition now = Sample.group().withShares(List.of(Sample.nfs("same", 3), Sample.nfs("later", 2)));
        GroupDefinition backup = now.withShares(List.of(Sample.nfs("same", 1), Sample.nfs("earlier", 2)));
        assertThat(RestoreRules.rolledBack(now, backup).shares())
                .containsExactly(Sample.nfs("same", 3), Sample.nfs("earlier", 4));
    }

    @Test
    void aBackupThatNeedsADestroyedVolumeIsRefused() {
        assertThatThrownBy(() -> RestoreRules.rolledBack(Sample.group().withVolumes(List.of()), Sample.group()))
                .isInstanceOf(Invalid.class)
                .hasMessageContaining("tank");
    }
}
