package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.cli.FakeOperations;
import sfo.protocol.control.TargetImport;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;

class TargetImportRulesTest {
    private static final GroupDefinition GROUP = FakeOperations.G1;
    private static final long SIZE = 32L << 20;
    private static final String IQN = "iqn.2020-01.test.example:VM";

    private final Map<String, Long> files =
            new HashMap<>(Map.of("luns/a", SIZE, "luns/b", SIZE, "luns/vm-1", SIZE, "luns/odd", SIZE + 1));
    private final TargetImportRules rules = new TargetImportRules(
            List.of(GROUP),
            List.of(ImportRules.Root.parse("/old=tank:luns")),
            (volume, path) -> Optional.ofNullable(files.get(path)),
            () -> "0123456789abcdef");

    private static TargetImport.Found found(String iqn, int number, String path, String serial, long bytes) {
        return new TargetImport.Found(
                "file",
                iqn,
                List.of(new TargetImport.FoundLun(
                        number, path, Optional.of(serial).filter(it -> !it.isEmpty()), Optional.of(bytes))),
                List.of(),
                List.of("10.77.0.0/24"),
                Optional.empty(),
                List.of());
    }

    @Test
    void keepsNumberSerialAndAccessAndFindsAFreeName() {
        TargetImport.View view = rules.decide(
                GROUP,
                List.of(
                        found(IQN, 5, "/old/a", "SN-1", SIZE),
                        found("iqn.2021-01.test.example:vm", 1, "/old/b", "", SIZE)),
                List.of());
        IscsiTarget first = view.targets().get(0).target();
        assertThat(first.iqn()).isEqualTo("iqn.2020-01.test.example:vm");
        assertThat(first.luns()).containsExactly(new Lun(5, "tank", "luns/a", SIZE, "SN-1"));
        assertThat(first.clients()).containsExactly("10.77.0.0/24");
        assertThat(view.targets()).extracting(taken -> taken.target().name()).containsExactly("vm-2", "vm-3");
        assertThat(view.targets()).extracting(taken -> taken.lost().size()).containsExactly(0, 1);
    }

    @ParameterizedTest
    @CsvSource({
        "0, /old/a, SN-1, 0",
        "256, /old/a, SN-1, 0",
        "1, /old/missing, SN-1, 0",
        "1, /elsewhere/a, SN-1, 0",
        "1, /old/../a, SN-1, 0",
        "1, old/a, SN-1, 0",
        "1, /old/odd, SN-1, 0",
        "1, /old/a, SN-1, 99999999",
        "1, /old/vm-1, SN-1, 0",
        "1, /old/a, 5f0c3b2a19d84e77, 0",
        "1, /old/a, ../x, 0"
    })
    void skipsALunThatCannotBeServedAsItWas(int number, String path, String serial, long bytes) {
        TargetImport.View view = rules.decide(GROUP, List.of(found(IQN, number, path, serial, bytes)), List.of());
        assertThat(view.targets()).isEmpty();
        assertThat(view.skipped()).extracting(TargetImport.Skipped::what).containsExactly(IQN);
    }

    @Test
    void aRepeatedImportAddsNothing() {
        List<TargetImport.Found> found = List.of(found(IQN, 1, "/old/a", "SN-1", SIZE));
        GroupDefinition after = TargetRules.with(
                GROUP, rules.decide(GROUP, found, List.of()).targets().get(0).target());
        assertThat(rules.decide(after, found, List.of()).targets()).isEmpty();
    }
}
