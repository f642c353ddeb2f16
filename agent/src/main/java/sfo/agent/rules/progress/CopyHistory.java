package sfo.agent.rules.progress;

import java.util.Optional;
import sfo.protocol.model.BranchPoint;
import sfo.protocol.model.VolumeProgress;

/**
 * What an appliance has stored about its own copy of a volume. It describes the past, so a restored disk may contradict it.
 *
 * @param held the newest acknowledged progress that was written to this copy
 * @param asPrimary whether this copy has been promoted since it last followed a primary
 * @param shared an index that the other copy had reached while the two were mirrored
 * @param branch empty while the copy is mirrored, and afterwards until its disk has been read
 */
public record CopyHistory(VolumeProgress held, boolean asPrimary, long shared, Optional<BranchPoint> branch) {
    public static final CopyHistory NONE = new CopyHistory(VolumeProgress.NONE, false, 0, Optional.empty());

    /** A primary learns late that its link has ended, so its newest indexes may not have reached the replica. */
    private static final long UNCERTAIN_INDEXES = 2;

    /** After a write of the active appliance was acknowledged. */
    public CopyHistory written(VolumeProgress acknowledged, boolean mirrored) {
        return new CopyHistory(
                acknowledged, true, mirrored ? acknowledged.index() - UNCERTAIN_INDEXES : shared, branch);
    }

    /** Before a promotion, which changes the disk even if it is rolled back. */
    public CopyHistory promoted(VolumeProgress acknowledged) {
        return new CopyHistory(acknowledged, true, shared, branch);
    }

    /**
     * For a replica that reports a link.
     *
     * @param mirrored the index that its primary last announced while it reported the link too
     */
    public static CopyHistory following(VolumeProgress known, long mirrored) {
        return new CopyHistory(known, false, Math.min(mirrored, known.index()), Optional.empty());
    }

    /** A replica may notice the end of its link late. Heartbeats have then brought progress that its primary made alone. */
    public CopyHistory leftBehind() {
        return asPrimary ? this : new CopyHistory(held.at(Math.min(held.index(), shared)), false, shared, branch);
    }

    public CopyHistory linked() {
        return new CopyHistory(held, asPrimary, shared, Optional.empty());
    }

    /**
     * After the disk of a copy without a link was read.
     *
     * @param standalone whether the copy has been written alone, which does not move its branch point forward
     */
    public CopyHistory found(VolumeProgress found, boolean standalone) {
        long last = branch.filter(point -> standalone && point.fileSystem().equals(found.fileSystem()))
                .map(point -> Math.min(point.last(), found.index()))
                .orElse(found.index());
        // Whatever a replica has on its disk came from the other copy, even if its agent never heard of it.
        long common = asPrimary || standalone ? shared : Math.max(shared, found.index() - 1);
        var point = new BranchPoint(found.fileSystem(), Math.min(common, last), last);
        return new CopyHistory(held, asPrimary, common, Optional.of(point));
    }
}
