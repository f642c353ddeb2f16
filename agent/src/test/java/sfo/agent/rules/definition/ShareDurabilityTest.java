package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.ClientRules;
import sfo.protocol.control.Requests;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Durability;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;

class ShareDurabilityTest {
    private static final GroupDefinition EMPTY =
            Sample.group().withVolumes(List.of(Sample.volume("tank"))).withShares(List.of());
    private static final Map<String, String> CLIENT = Map.of(Durability.OPTION, "client");

    private static GroupDefinition with(GroupDefinition group, String path, Map<String, String> options) {
        return DefinitionRules.withShares(
                group,
                List.of(new Requests.NewShare(
                        "s" + group.shares().size(),
                        Share.Protocol.SMB,
                        "tank",
                        path,
                        false,
                        false,
                        List.of(),
                        options)));
    }

    @ParameterizedTest
    @CsvSource({"relaxed, no", "fast, no", "'', no", "client, yes"})
    void refusesOtherValuesAndContinuousShares(String value, String continuous) {
        assertThatThrownBy(
                        () -> with(EMPTY, "a", Map.of(Durability.OPTION, value, ContinuousShares.OPTION, continuous)))
                .isInstanceOf(Invalid.class);
    }

    @ParameterizedTest
    @CsvSource({"a, 1", "a/b, 1", "a/b/c, 1", "a/bc, 0"})
    void warnsOfTheRiskAndOfAStrictShareThatOverlaps(String strict, int overlaps) {
        GroupDefinition group = with(with(EMPTY, "a/b", CLIENT), strict, Map.of());

        assertThat(ClientRules.durability(group)).map(Reason::code).containsExactly("DURABILITY-CLIENT");
        assertThat(ClientRules.overriddenDurability(group)).hasSize(overlaps);
    }
}
