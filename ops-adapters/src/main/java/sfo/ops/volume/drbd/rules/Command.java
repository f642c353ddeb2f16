package sfo.ops.volume.drbd.rules;

/** An action on the local resource. A command that fails ends the decision. */
public enum Command {
    /** Attaches the disk, without connecting. */
    START,
    /** Like {@link #START}, but stops the resource again if its disk fails, so that the next attempt needs no pause. */
    START_OR_STOP,
    /** Stops the resource and starts it again, without connecting. Fails unless the disk then works. */
    REATTACH,
    /** Fails unless the disk is the one that was recorded for the volume. */
    REQUIRE_OWN_DISK,
    /** Fails if a process or a file system has the device open. */
    REQUIRE_UNUSED,
    /** Chooses the member that owns the request's claim as the peer, and ends any connection to another member. */
    PAIR,
    CONNECT,
    /** Connects, and lets DRBD overwrite the blocks that were written here alone. */
    CONNECT_DISCARDING,
    HANG_UP,
    /** Makes the disk inconsistent, so that the next resync copies the whole volume. */
    INVALIDATE,
    /** Fails until the split-brain copy is complete. */
    SAVE_SPLIT_BRAIN_COPY,
    /** Takes the snapshot to which the replica can return during its resync. */
    KEEP_OLDER_COPY,
    /** Returns the disk to that snapshot, records it as outdated, and leaves the resource down. */
    RESTORE_OLDER_COPY,
    /** Enables the write hold, if the agent has asked for it. */
    ENABLE_HOLD,
    DISABLE_HOLD,
    /** Lets held writes complete. */
    RESUME_IO,
    /** Makes every resync wait before it copies anything. Clients' writes still reach both disks. */
    PAUSE_SYNC,
    RESUME_SYNC,
    PROMOTE,
    PROMOTE_OUTDATED,
    DEMOTE
}
