package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Quota;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share.Protocol;
import sfo.protocol.model.Volume;

class QuotaRulesTest {
    private static final Map<String, String> LIMITED = Map.of(Quota.OPTION, "20971520");
    private static final GroupDefinition BTRFS = on(Volume.FileSystem.BTRFS, "/dev/sdb");

    private static GroupDefinition on(Volume.FileSystem fileSystem, String backing) {
        Volume tank = new Volume(
                "tank",
                1L << 30,
                fileSystem,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                7810,
                Map.of("a", backing, "b", backing));
        return Sample.group().withVolumes(List.of(tank)).withShares(List.of());
    }

    private static GroupDefinition create(
            GroupDefinition group, Protocol protocol, String path, Map<String, String> options) {
        return DefinitionRules.withShares(
                group,
                List.of(new Requests.NewShare(
                        "s" + group.shares().size(), protocol, "tank", path, false, false, List.of(), options)));
    }

    @ParameterizedTest
    @CsvSource({"EXT4, /dev/sdb", "XFS, /dev/sdb", "ZFS, /dev/sdb", "BTRFS, btrfs:/pool/tank"})
    void onlyAWholeBtrfsHasQuotas(Volume.FileSystem fileSystem, String backing) {
        assertThatThrownBy(() -> create(on(fileSystem, backing), Protocol.SMB, "docs", LIMITED))
                .isInstanceOf(Invalid.class)
                .hasMessageContaining("--fs btrfs");
    }

    @ParameterizedTest
    @ValueSource(strings = {".", "luns", ".snapshots/monday"})
    void theVolumesOwnDirectoriesHaveNone(String path) {
        assertThatThrownBy(() -> create(BTRFS, Protocol.SMB, path, LIMITED))
                .hasMessageContaining("below the volume's root");
    }

    @ParameterizedTest
    @ValueSource(strings = {"srv", "srv/docs", "srv/docs/old"})
    void filesHaveOneQuotaWhateverTheirShares(String other) {
        GroupDefinition group = create(BTRFS, Protocol.SMB, "srv/docs", LIMITED);

        assertThatThrownBy(() -> create(group, Protocol.NFS, other, LIMITED)).hasMessageContaining("one quota");
        assertThat(Quota.of(create(group, Protocol.NFS, other, Map.of()))).hasSize(1);
        assertThat(Quota.of(create(group, Protocol.NFS, "srv/docs2", LIMITED))).hasSize(2);
    }

    @Test
    void aContinuousShareCanHaveAQuotaButNoneBelowIt() {
        Map<String, String> continuous = Map.of(ContinuousShares.OPTION, "yes");
        GroupDefinition group = create(BTRFS, Protocol.SMB, "srv/docs", LIMITED);

        assertThat(create(group, Protocol.SMB, "srv/docs", continuous).shares()).hasSize(2);
        assertThatThrownBy(() -> create(group, Protocol.SMB, "srv", continuous))
                .hasMessageContaining("continuous share");
    }

    @Test
    void aMemberOfThePreviousReleasePreventsAQuota() {
        SurveyView member = new SurveyView("b", List.of(), List.of(), false, List.of("a"), List.of(), Feature.BASELINE);

        assertThat(Prerequisites.toChange(BTRFS, create(BTRFS, Protocol.NFS, "docs", Map.of()), List.of(member)))
                .isEmpty();
        assertThat(Prerequisites.toChange(BTRFS, create(BTRFS, Protocol.NFS, "docs", LIMITED), List.of(member)))
                .map(Reason::code)
                .containsExactly("UPGRADE-NEEDED");
    }
}
