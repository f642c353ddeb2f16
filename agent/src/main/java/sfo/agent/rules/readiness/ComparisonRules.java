package sfo.agent.rules.readiness;

import java.util.List;
import java.util.stream.Collectors;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** Compares the two replicas of a mirror by block checksums, while clients may be writing to them. */
public final class ComparisonRules {
    /** The comparison stops after this many differing pieces. */
    public static final int ENOUGH = 20;

    /** How many identical readings in a row confirm that a piece differs. */
    static final int SURE = 3;
    /** Like {@link #SURE}, for an asynchronous mirror, whose replica may lag by seconds. */
    static final int SURE_LATER = 20;
    /** The maximum number of times to read a piece that keeps changing. */
    static final int LAST = 40;

    private ComparisonRules() {}

    /** Both sides' checksums of one piece, read at about the same time. */
    public record Look(long here, long there) {}

    public enum Verdict {
        EQUAL,
        /** The checksums are stable and differ. */
        DIFFERENT,
        /** A write may be in flight. */
        LOOK_AGAIN,
        /** The piece keeps changing, so it cannot be compared. */
        RESTLESS
    }

    /** @param looks the readings of one piece, oldest first and half a second apart */
    public static Verdict verdict(Volume.Mode mode, List<Look> looks) {
        int sure = mode == Volume.Mode.SYNCHRONOUS ? SURE : SURE_LATER;
        Look last = looks.get(looks.size() - 1);
        if (last.here() == last.there()) {
            return Verdict.EQUAL;
        }
        boolean still = looks.size() >= sure
                && looks.subList(looks.size() - sure, looks.size()).stream().allMatch(last::equals);
        if (still) {
            return Verdict.DIFFERENT;
        }
        return looks.size() < LAST ? Verdict.LOOK_AGAIN : Verdict.RESTLESS;
    }

    /** Whether the replica has every write, so that it can be compared with the primary. */
    public static boolean comparable(MirrorState state) {
        return state.role() == Role.PRIMARY && state.sync() == Sync.REPLICATING;
    }

    /**
     * @param different the byte offsets of the differing pieces, in ascending order
     * @param files lists the files that differ; empty if none is known
     */
    public static String damage(String volume, String here, String there, List<Long> different, String files) {
        String at = different.stream().limit(5).map(String::valueOf).collect(Collectors.joining(", "));
        return "volume " + volume + " differs between " + here + " and " + there + ": "
                + (different.size() < ENOUGH ? "" : "at least ") + different.size() + " blocks differ, at byte " + at
                + (different.size() > 5 ? ", …" : "") + (files.isEmpty() ? "" : "; files: " + files)
                + "; if a file system check shows that the data on " + here
                + " is correct, run: sfo volume resync " + volume;
    }
}
