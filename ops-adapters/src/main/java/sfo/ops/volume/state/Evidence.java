package sfo.ops.volume.state;

/** The answer to a question about a disk or an engine. A rule never treats {@link #UNKNOWN} as the safe answer. */
public enum Evidence {
    YES,
    NO,
    UNKNOWN;

    public static Evidence of(boolean known) {
        return known ? YES : NO;
    }
}
