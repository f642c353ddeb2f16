package sfo.ops.volume.guard;

/** What is known about writes to a backing that bypassed its mirror. */
public enum Trust {
    UNCHANGED,
    /** There is no evidence either way, as after a power cut. The copy can be served, but its next resync must compare it. */
    UNVERIFIED,
    CHANGED
}
