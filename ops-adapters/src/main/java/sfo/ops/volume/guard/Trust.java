package sfo.ops.volume.guard;

/** What is known about writes to a backing that bypassed its mirror. */
public enum Trust {
    UNCHANGED,
    /**
     * It is unknown whether the backing was changed, for example after a power cut. The backing can be served, but the
     * next resync must compare it with the peer's copy.
     */
    UNVERIFIED,
    CHANGED
}
