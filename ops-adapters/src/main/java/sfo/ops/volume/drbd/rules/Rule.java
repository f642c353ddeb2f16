package sfo.ops.volume.drbd.rules;

/** One operation on a DRBD volume, as a pure function. */
public interface Rule {
    Decision decide(DrbdFacts facts);

    /** Whether {@link #decide} needs {@link DrbdFacts#wroteAlone}, which is costly to read. */
    default boolean needsMetadata(DrbdFacts facts) {
        return false;
    }
}
