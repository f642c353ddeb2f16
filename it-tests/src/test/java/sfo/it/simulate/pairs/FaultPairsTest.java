package sfo.it.simulate.pairs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** The model here is a string, to which each step appends one character. */
class FaultPairsTest {
    @Test
    void triesEveryOrderedPairAtEveryPositionWithBothOrdersOfRepair() {
        List<String> runs = new ArrayList<>();

        long count = pairs(model -> {}, model -> runs.add(model.toString())).verify();

        // No fault; 2 faults at 3 positions; 4 ordered pairs at 6 pairs of positions, with 2 orders of repair.
        assertThat(count).isEqualTo(1 + 2 * 3 + 4 * 6 * 2);
        assertThat(runs).contains("12", "X12x.", "12Yy.", "XY12x.y.", "YX12x.y.", "1Y2Xy.x.", "1Y2Xx.y.", "X1X2x.x.");
    }

    @Test
    void reportsTheStepsUpToTheViolation() {
        FaultPairs<StringBuilder> pairs = pairs(model -> assertThat(model).doesNotContain("Y1X"), model -> {});

        assertThat(pairs.failures().findFirst().orElseThrow().steps()).containsExactly("FAULT Y", "1", "FAULT X");
        assertThatThrownBy(pairs::verify).isInstanceOf(AssertionError.class);
    }

    private static FaultPairs<StringBuilder> pairs(Consumer<StringBuilder> invariant, Consumer<StringBuilder> goal) {
        return new FaultPairs<>(
                StringBuilder::new,
                List.of(step("1"), step("2")),
                List.of(fault("X", "x"), fault("Y", "y")),
                step("."),
                invariant,
                goal);
    }

    private static Step<StringBuilder> step(String name) {
        return new Step<>(name, model -> model.append(name));
    }

    private static Fault<StringBuilder> fault(String name, String repair) {
        return new Fault<>(name, model -> model.append(name), model -> model.append(repair));
    }
}
