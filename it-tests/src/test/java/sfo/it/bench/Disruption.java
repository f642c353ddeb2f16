package sfo.it.bench;

import java.util.Locale;

/** The events of the application benchmark, in the order in which they run. The dead disk is not replaced, so it is last. */
enum Disruption {
    /** No event. A baseline for the waits that the programs' own load causes. */
    NONE,
    SHARE_CHANGE,
    UPGRADE,
    POWER_CUT,
    UNDO,
    MOVE,
    DEAD_DISK;

    boolean isFault() {
        return this == POWER_CUT || this == DEAD_DISK;
    }

    boolean movesTheGroup() {
        return isFault() || this == UNDO || this == MOVE;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
