package sfo.ops.volume.drbd.rules;

/** An action on the local resource. A command that fails ends the decision. */
public enum Command implements Action {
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
    /** Chooses the request's member as the peer, and ends any connection to another member. */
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
    DEMOTE,
    STOP,
    /** Detaches a hung disk by force. */
    DETACH,
    /** Ends the connection in order, unlike {@link #HANG_UP}. */
    DISCONNECT,
    /** Redirects a resource that is still trying to connect by a former mirror address. */
    FOLLOW_ADDRESSES,
    /** Asks the replica's agent whether it expects a resync, or a new size. */
    ASK_REPLICA,
    SEND_NODE_ID,
    /** Takes the other node ID, which needs new metadata. */
    YIELD_NODE_ID,
    SEND_TUNNEL_KEY,
    ACCEPT_TUNNEL_KEY,
    VERIFY,
    /** Like {@link #VERIFY}, for a disk that has been unprotected. After a failure, it is due again later. */
    VERIFY_AFTER_DOWNTIME,
    UNSET_VERIFY_ALGORITHM,
    /** Makes DRBD 9 copy the blocks that a verification has marked. */
    COPY_DIFFERENCES,
    INVALIDATE_REPLICA,
    DROP_OLDER_COPY,
    /** Ends interrupted suspensions, and writes the resource file, which a reboot removes. */
    RECOVER,
    /** Locks the disk of a stopped resource, and checks it for writes since the boot. */
    GUARD_DISK,
    /** Stamps the disk. If the stamp matches after the boot, the disk needs no verification. */
    SEAL_DISK,
    UNSEAL_DISK,
    /** Forgets that the disk was changed or unprotected. */
    TRUST_DISK,
    /** Fails if the disk holds data that the first synchronization would overwrite. */
    REQUIRE_BLANK,
    IDENTIFY_DEVICE,
    IDENTIFY_FILE_SYSTEM,

    /** Like {@link #INVALIDATE}, but declares the disk up to date. */
    WRITE_SOURCE_METADATA,
    /** Gives a primary that is served from its replica a disk with new metadata. */
    ATTACH_NEW_DISK,
    /** Notes that the creation from existing data is unfinished. */
    BEGIN_KEEPING,
    END_KEEPING,
    /** Creates the file system, unless the device already has one of the volume's type. */
    FORMAT,
    FIT_LAYER,
    /** Brings the resource file up to date, and gives the resource the size of the volume. */
    RESIZE,
    /** Stops the resource of this name, if the agent has configured it. */
    STOP_OWN,
    REMOVE_LAYER,
    WIPE,
    ERASE_METADATA,
    /** Removes the resource's files and tunnel, the markers, the record and the disk's identity. */
    FORGET_VOLUME,
    FORGET_RECORD,
    FORGET_IDENTITY,
    FORGET_STAMP,
    FORGET_SECRET
}
