package sfo.ops.volume.qemu.rules;

import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Sync;

/** When a backing is locked and watched, and what its earlier state is worth. */
public final class ProtectionRules {
    private ProtectionRules() {}

    public enum Step {
        /** Does nothing if something else has claimed the device. */
        LOCK_DEVICE,
        UNLOCK_DEVICE,
        /** Lowers the trust in the backing unless it matches the stamp that was taken when the daemon stopped. */
        COMPARE_STAMP,
        MARK_CHANGED,
        MARK_UNVERIFIED,
        /** Starts the watcher if the daemon runs without one. */
        WATCH
    }

    /** Releases the lock first, because it may already hold the same disk through another device node. */
    public static Decision<Step> lock(MirrorRecord record, boolean unlockedDevice) {
        Decision<Step> keep = StoredRecord.unchanged(record);
        return unlockedDevice ? keep.run(Step.UNLOCK_DEVICE, Step.LOCK_DEVICE) : keep;
    }

    /**
     * Follows {@link #lock}. A new volume has no data that could have been changed.
     *
     * @param usedByHost whether the host has claimed the device, or has a writable loop device on the file
     * @param unwatched whether the watcher of a running daemon has exited
     */
    public static Decision<Step> check(MirrorRecord record, boolean daemonRuns, boolean usedByHost, boolean unwatched) {
        boolean hasData = record.sync() != Sync.NEW;
        return StoredRecord.<Step>unchanged(record)
                .runIf(hasData && !daemonRuns, Step.COMPARE_STAMP)
                .runIf(hasData && daemonRuns && usedByHost, Step.MARK_CHANGED)
                .runIf(hasData && daemonRuns && !usedByHost && unwatched, Step.MARK_UNVERIFIED)
                .run(Step.WATCH);
    }

    /** Unlocks a disk that has failed or is not the volume's, so that it can be removed or erased. */
    public static Decision<Step> onFault(MirrorRecord record, boolean daemonRuns) {
        return StoredRecord.<Step>unchanged(record).runIf(!daemonRuns, Step.UNLOCK_DEVICE);
    }
}
