package sfo.it.simulate.pairs;

import java.util.function.Consumer;

/** A named action on a model. It reports a violated property by throwing {@link AssertionError}. */
public record Step<M>(String name, Consumer<M> action) {}
