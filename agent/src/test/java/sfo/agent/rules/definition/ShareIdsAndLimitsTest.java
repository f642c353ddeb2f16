package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.protocol.control.Requests;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Share;

class ShareIdsAndLimitsTest {
    private static Requests.NewShare export(String name, Map<String, String> options) {
        return new Requests.NewShare(name, Share.Protocol.NFS, "tank", name, false, false, List.of(), options);
    }

    private static GroupDefinition withExport(GroupDefinition group, String name) {
        return DefinitionRules.withShares(group, List.of(export(name, Map.of())));
    }

    private static int id(GroupDefinition group, String name) {
        return group.shares().stream()
                .filter(share -> share.name().equals(name))
                .findFirst()
                .orElseThrow()
                .id();
    }

    @Test
    void theIdOfARemovedExportIsNeverReused() {
        GroupDefinition withX = withExport(Sample.group(), "x");
        GroupDefinition without = DefinitionRules.withoutShare(withX, Share.Protocol.NFS, "x");
        GroupDefinition stored =
                Json.read(Json.text(without.withMaintenance("b", true).settled()), GroupDefinition.class);

        assertThat(id(withExport(stored, "y"), "y")).isEqualTo(id(withX, "x") + 1);
        assertThat(id(RestoreRules.rolledBack(stored, withX), "x")).isEqualTo(id(withX, "x") + 1);
        assertThat(id(withExport(RestoreRules.rolledBack(withX, Sample.group()), "y"), "y"))
                .isEqualTo(id(withX, "x") + 1);
    }

    @Test
    void runningOutOfIdsIsExplained() {
        GroupDefinition spent =
                Sample.group().withShares(List.of(Sample.nfs("x", 32_767))).withShares(List.of());
        assertThatThrownBy(() -> withExport(spent, "y")).hasMessageContaining("never reused");
    }

    @Test
    void aDefinitionThatWouldNotFitInAMessageIsRefused() {
        Random random = new Random(1);
        List<Requests.NewShare> shares = IntStream.range(0, 2_000)
                .mapToObj(i -> export("s" + i, Map.of("comment", new BigInteger(1_000, random).toString(36))))
                .toList();
        assertThatThrownBy(() -> DefinitionRules.withShares(Sample.group(), shares))
                .hasMessageContaining("at most 200 KiB");
        assertThat(DefinitionRules.withShares(Sample.group(), shares.subList(0, 1_000))
                        .shares())
                .hasSize(1_002);
    }
}
