package sfo.agent.rules.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.readiness.ComparisonRules.Look;
import sfo.agent.rules.readiness.ComparisonRules.Verdict;
import sfo.protocol.model.Volume;

/** Replicas may differ briefly because of a write in flight. Only a lasting difference counts as damage. */
class ComparisonRulesTest {
    private static Verdict verdict(Look... looks) {
        return ComparisonRules.verdict(Volume.Mode.SYNCHRONOUS, List.of(looks));
    }

    @Test
    void oneMatchingReadingProvesEquality() {
        assertThat(verdict(new Look(1, 1))).isEqualTo(Verdict.EQUAL);
        assertThat(verdict(new Look(1, 2), new Look(1, 2), new Look(2, 2))).isEqualTo(Verdict.EQUAL);
    }

    @Test
    void stableMismatchIsADifference() {
        assertThat(verdict(new Look(1, 2))).isEqualTo(Verdict.LOOK_AGAIN);
        assertThat(verdict(new Look(1, 2), new Look(1, 2))).isEqualTo(Verdict.LOOK_AGAIN);
        assertThat(verdict(new Look(1, 2), new Look(1, 2), new Look(1, 2))).isEqualTo(Verdict.DIFFERENT);
        assertThat(verdict(new Look(0, 2), new Look(1, 2), new Look(1, 2))).isEqualTo(Verdict.LOOK_AGAIN);
        assertThat(verdict(new Look(1, 2), new Look(1, 3), new Look(1, 2))).isEqualTo(Verdict.LOOK_AGAIN);
    }

    @Test
    void anAsynchronousMirrorHasMoreTime() {
        List<Look> looks = new ArrayList<>();
        for (int i = 1; i < ComparisonRules.SURE_LATER; i++) {
            looks.add(new Look(1, 2));
            assertThat(ComparisonRules.verdict(Volume.Mode.ASYNCHRONOUS, looks)).isEqualTo(Verdict.LOOK_AGAIN);
        }
        looks.add(new Look(1, 2));
        assertThat(ComparisonRules.verdict(Volume.Mode.ASYNCHRONOUS, looks)).isEqualTo(Verdict.DIFFERENT);
    }

    @Test
    void skipsAPieceThatKeepsChanging() {
        List<Look> looks = new ArrayList<>();
        for (int i = 0; i < ComparisonRules.LAST; i++) {
            if (i > 0) {
                assertThat(ComparisonRules.verdict(Volume.Mode.SYNCHRONOUS, looks))
                        .isEqualTo(Verdict.LOOK_AGAIN);
            }
            looks.add(new Look(i, i + 1));
        }
        assertThat(ComparisonRules.verdict(Volume.Mode.SYNCHRONOUS, looks)).isEqualTo(Verdict.RESTLESS);
    }

    @Test
    void damageReportHasOffsetsAndRemedy() {
        assertThat(ComparisonRules.damage("tank", "a", "b", List.of(0L, 1048576L), ""))
                .contains("a and b: 2 blocks", "byte 0, 1048576;", "sfo volume resync tank");
        List<Long> many = LongStream.range(0, ComparisonRules.ENOUGH).boxed().toList();
        assertThat(ComparisonRules.damage("tank", "a", "b", many, "/f"))
                .contains("at least 20 blocks", "files: /f", "0, 1, 2, 3, 4, …");
    }
}
