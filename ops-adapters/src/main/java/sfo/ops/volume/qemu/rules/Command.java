package sfo.ops.volume.qemu.rules;

import sfo.ops.volume.engine.Decision;

/**
 * One action on a volume's daemons or disk. Commands take the volume and the target from the record of their
 * {@link Decision}.
 */
public sealed interface Command {
    Kind kind();

    /** The bitmap or export, for the kinds that need one. */
    default String argument() {
        return "";
    }

    record Named(Kind kind, String argument) implements Command {}

    enum Kind implements Command {
        /** Fails until the copy is complete, so that the request has to be repeated. */
        SAVE_SPLIT_BRAIN_COPY,
        /** Opens the named export for a primary, and starts the daemon if necessary. */
        OPEN_EXPORT,
        CLOSE_EXPORT,
        /** Forgets changes that bypassed the mirror, because the resync covers the whole disk. */
        FORGET_OUTSIDE_CHANGES,

        /** Removes a device that is left from an earlier period as primary. */
        FORGET_FRONT_END,
        /** Stops the unused daemon if QEMU has been updated, so that its next start runs the new version. */
        STOP_OUTDATED_DAEMON,
        /** Starts the daemon with the named bitmap, unless the disk may have been changed while no daemon ran. */
        RESUME_TRACKING,
        SERVE,

        /** Blocks the links of the group's other volumes, if possible. */
        CUT_OTHER_LINKS,
        /** The same, but the decision is abandoned if they cannot be blocked. */
        CUT_OTHER_LINKS_OR_WAIT,
        /** Connects to the target. The new link holds writes if the policy or the replica vote requires that. */
        CONNECT,
        /** Asks the replica to record that it is inconsistent. Disconnects and fails if it refuses. */
        ASK_REPLICA,
        /** Ends the mirror job after it has delivered every write.  */
        DRAIN_MIRROR,
        CANCEL_JOBS,
        /** Cancels the jobs and closes the connection. Writes that were waiting for the replica are acknowledged. */
        END_LINK,
        /** Tells the agent that writes are held until a majority has recorded the loss of the replica. */
        REPORT_LINK_DOWN,
        REPORT_LINK_UP,
        RELEASE_VOTE_HOLD,

        ADD_BITMAP,
        DROP_BITMAP,
        /** Adds {@link Bitmaps#DIFFERENT} as a copy of the named bitmap. */
        COPY_BITMAP,
        /** Starts a mirror job that sends only new writes. */
        START_MIRROR,
        /** Starts a mirror job that also copies the whole volume. */
        START_FULL_COPY,
        /** Starts a resync that copies {@link Bitmaps#DIFFERENT}, and then starts the mirror job. */
        START_DELTA,
        /** The same, after a comparison has added the differing ranges to that bitmap. */
        START_COMPARISON,
        STOP_RESYNC,
        /** Counts a failed resync, so that repeated failures delay the next attempt. */
        COUNT_FAILURE,
        /** Blocks this link, so that it times out like any other broken link. */
        CUT_LINK,
        /** Makes a link that the replica vote holds count as lost at once. */
        REPORT_CUT,
        /** Ends the export to the front end, whose requests then wait. */
        STOP_SERVING,
        /** Starts the core daemon, or restarts it if the volume has grown. */
        START_DAEMON,
        /** Restarts the core daemon with the volume's new size, while the file system is frozen. */
        RESTART_FROZEN,
        /** Fails while the volume is mounted. */
        STOP_FRONT_END,
        ABORT_FRONT_END,
        STOP_DAEMONS,
        /** Replaces both daemons by one that has none of the primary's state. */
        RESTART_AS_REPLICA,
        /** Starts to save the blocks that a resync overwrites. */
        KEEP_OLDER_COPY,
        /** Drops the older copy, unless it is still being saved for an interrupted resync. */
        RESUME_OLDER_COPY,
        DROP_OLDER_COPY,
        /** Writes the saved blocks back. */
        RESTORE_OLDER_COPY;

        @Override
        public Kind kind() {
            return this;
        }

        public Command of(String argument) {
            return new Named(this, argument);
        }
    }
}
