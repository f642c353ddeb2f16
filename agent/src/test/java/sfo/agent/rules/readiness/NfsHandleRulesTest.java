package sfo.agent.rules.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;

class NfsHandleRulesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            btrfs:/pool/tank | NFS | 1
            zfs:pool/tank | NFS | 1
            btrfs:/pool/tank | SMB | 0
            /dev/sdb | NFS | 0
            drbd:tank | NFS | 0
            """)
    void warnsOnlyAboutExportsOfSnapshotReplicas(String backing, Share.Protocol protocol, int count) {
        Volume tank = Sample.group().volume("tank").orElseThrow().on(Map.of("a", backing, "b", backing));
        GroupDefinition group = Sample.group()
                .withVolumes(List.of(tank))
                .withShares(List.of(new Share("s", protocol, "tank", "s", false, false, List.of(), 1, Map.of())));
        assertThat(NfsHandleRules.warnings(group)).hasSize(count).allSatisfy(reason -> {
            assertThat(reason.code()).isEqualTo("NFS-REMOUNT-NEEDED");
            assertThat(reason.weight()).isEqualTo(Reason.Weight.WARNS);
            assertThat(reason.text()).contains("/tank");
        });
    }
}
