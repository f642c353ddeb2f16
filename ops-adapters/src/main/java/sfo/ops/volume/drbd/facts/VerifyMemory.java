package sfo.ops.volume.drbd.facts;

import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.protocol.model.ResyncProgress;

/** What the agent remembers of DRBD's online verify, which marks the blocks that differ, and of its own check of them. */
public final class VerifyMemory {
    public static final ResyncProgress NOT_BEGUN = ResyncProgress.comparing(0, 0);

    /** The progress of the check for which a resync waits. */
    public volatile ResyncProgress screening = NOT_BEGUN;

    /** Whether this agent is waiting for an online verify. */
    private volatile boolean verifying;

    /** Whether the link was lost during the online verify. */
    private boolean interrupted;

    /** Whether a verification's checksum algorithm may still be set on the connection. */
    private boolean mayHaveVerified = true;

    /** How many bytes that a verification has marked may be copied, because they have been screened. */
    private volatile long screened;

    /** Returns true once after each verification, when its checksum algorithm may still be set. */
    public boolean onStatus(DrbdStatus now) {
        interrupted |= !now.isEqual();
        if (marked(now) == 0) {
            screened = 0;
        }
        boolean ended = mayHaveVerified && !verifying && !now.isVerifying();
        mayHaveVerified = now.isVerifying() || (mayHaveVerified && !ended);
        return ended;
    }

    public void onCommand() {
        mayHaveVerified = true;
    }

    public void onWaiting(boolean waits) {
        verifying = waits;
        interrupted = false;
        mayHaveVerified = true;
    }

    public boolean wasInterrupted() {
        return interrupted;
    }

    public void onScreened(long bytes) {
        screened = bytes;
    }

    private long marked(DrbdStatus now) {
        return !verifying && now.isEqual() && !now.isVerifying() ? now.outOfSync() : 0;
    }

    /** The bytes that a finished verification has marked, if they have yet to be screened. Otherwise 0. */
    public long held(DrbdStatus now) {
        return marked(now) > screened ? marked(now) : 0;
    }

    /** Like {@link #held}, but also while a verification runs. */
    public boolean isUnscreened(DrbdStatus now) {
        return now.isEqual() && now.outOfSync() > screened;
    }

    /** Whether a finished verification has marked blocks, and they may be copied. */
    public boolean hasDifferences(DrbdStatus now) {
        return marked(now) > 0 && marked(now) <= screened;
    }
}
