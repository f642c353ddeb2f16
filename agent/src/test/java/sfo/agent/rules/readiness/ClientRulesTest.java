package sfo.agent.rules.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Volume;

class ClientRulesTest {
    @Test
    void namesTheOptOut() {
        GroupDefinition relaxed = Sample.group().withServerSettings(ServerSettings.DEFAULT.withRelaxed(true));

        assertThat(ClientRules.durability(relaxed)).extracting(Reason::code).containsExactly("DURABILITY-RELAXED");
        assertThat(ClientRules.durability(Sample.group())).isEmpty();
        assertThat(relaxed.withServerSettings(ServerSettings.DEFAULT).servers()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"BTRFS, true, 1", "BTRFS, false, 0", "XFS, true, 0"})
    void warnsOfTheKernelServerOnBtrfs(String fileSystem, boolean kernel, int warnings) {
        Volume tank = Json.read(Json.text(Sample.volume("tank")).replace("XFS", fileSystem), Volume.class);
        GroupDefinition group = Sample.group()
                .withVolumes(List.of(tank))
                .withShares(List.of(Sample.nfs("n", 1)))
                .withByKernel(kernel ? List.of(KernelServer.NFS) : List.of());

        assertThat(ClientRules.durability(group))
                .hasSize(warnings)
                .allMatch(reason -> reason.code().equals("CHANGES-NOT-DURABLE"));
    }
}
