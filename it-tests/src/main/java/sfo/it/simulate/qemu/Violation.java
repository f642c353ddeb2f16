package sfo.it.simulate.qemu;

/** A property that a run of the model has violated. */
final class Violation extends AssertionError {
    private static final long serialVersionUID = 1;

    enum Property {
        /** An acknowledged write stays on a disk or in a split-brain copy. */
        WRITES_ARE_KEPT,
        /** Clients see every acknowledged write, unless an administrator has accepted its loss. */
        WRITES_ARE_SERVED,
        /** A standby with writes that its primary lacks reports SOLO, so that the agent asks for consent. */
        DIVERGENCE_IS_REPORTED,
        /** Copies that are reported as equal are equal. */
        COPIES_ARE_EQUAL,
        /** A block that has rotted on one disk never replaces the other's. */
        ROT_DOES_NOT_SPREAD,
        /** A repaired pair replicates again. */
        PAIR_RECOVERS;

        void require(boolean holds, Pair pair) {
            if (!holds) {
                throw new Violation(this, pair);
            }
        }
    }

    final Property property;

    private Violation(Property property, Pair pair) {
        super(property + " is violated: a is " + pair.a.describe() + ", b is " + pair.b.describe());
        this.property = property;
    }
}
