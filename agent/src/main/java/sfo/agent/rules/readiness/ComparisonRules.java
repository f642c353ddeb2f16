package sfo.agent.rules.readiness;

import java.util.List;
import java.util.stream.Collectors;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** Compares the two replicas of a mirror by block checksums, while clients may be writing to them. */
public final class ComparisonRules {
    /** Different ones after which no more are looked for. */
    public static final int ENOUGH = 20;

    /** Looks in a row at a piece that is not written to, before it is different. */
    static final int SURE = 3;
    /** The same where a write is acknowledged before it is on the other side, which may be some seconds behind. */
    static final int SURE_LATER = 20;
    /** Looks at a piece that is written to all the time. */
    static final int LAST = 40;

    private ComparisonRules() {}

    /** Both sides' checksums of one piece, read at about the same time. */
    public record Look(long here, long there) {}

    public enum Verdict {
        EQUAL,
        /** both sides stayed as they were, and are not the same */
        DIFFERENT,
        /** a write may be on its way */
        LOOK_AGAIN,
        /** it is written to whenever it is looked at */
        RESTLESS
    }

    /** @param looks at one piece, oldest first, with half a second between them */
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

    /** Whether the other side has every write, so that both can be compared. */
    public static boolean comparable(MirrorState state) {
        return state.role() == Role.PRIMARY && state.sync() == Sync.REPLICATING;
    }

    /** @param different byte offsets of pieces, in order */
    public static String damage(String volume, String here, String there, List<Long> different) {
        String at = different.stream().limit(5).map(String::valueOf).collect(Collectors.joining(", "));
        return "volume " + volume + " differs between " + here + " and " + there + ": "
                + (different.size() < ENOUGH ? "" : "at least ") + different.size() + " blocks differ, at byte " + at
                + (different.size() > 5 ? ", …" : "") + "; if a file system check shows that the data on " + here
                + " is correct, run: sfo cdp resync " + volume;
    }
}
