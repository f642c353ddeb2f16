package sfo.it.simulate.pairs;

import java.util.function.Consumer;

/**
 * A fault and its repair. A fault can be paired with itself, so both actions must be possible in any state.
 *
 * @param repair removes the cause only, as an administrator would by replacing a cable or switching the power on
 */
public record Fault<M>(String name, Consumer<M> inject, Consumer<M> repair) {
    /** A fault that needs no repair, such as a reboot. */
    public static <M> Fault<M> passing(String name, Consumer<M> inject) {
        return new Fault<>(name, inject, model -> {});
    }

    Step<M> injection() {
        return new Step<>("FAULT " + name, inject);
    }

    Step<M> removal() {
        return new Step<>("REPAIR " + name, repair);
    }
}
