package sfo.it.simulate.drbd;

import java.util.function.UnaryOperator;
import sfo.ops.volume.drbd.rules.Rule;

/**
 * The decisions that the model runs.
 *
 * @param variant replaces a rule, so that a test can show that the model catches a defect
 */
record Engine(boolean hasFailureHandler, UnaryOperator<Rule> variant) {
    static final Engine PRODUCT = new Engine(true, UnaryOperator.identity());
}
