package sfo.ops.volume.qemu.rules;

import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * When a core daemon holds a point-in-time view of its volume. It has only one, which serves either a snapshot image or a
 * copy for a drill or a sync.
 */
public final class SnapshotRules {
    private SnapshotRules() {}

    public enum Step {
        HOLD_VIEW,
        DROP_VIEW
    }

    public static Decision<Step> copyReplica(MirrorRecord record) {
        boolean current = record.role() == Role.SECONDARY && record.sync() == Sync.REPLICATING;
        return hold(record, !current, "the replica of volume %s is not up to date");
    }

    public static Decision<Step> copyPrimary(MirrorRecord record, boolean usedForImage) {
        return hold(record, usedForImage, "a snapshot image of volume %s is being taken");
    }

    public static Decision<Step> takeImage(MirrorRecord record, boolean usedForCopy) {
        return hold(
                record,
                usedForCopy,
                "the built-in mirror cannot copy volume %s to an image while a sync is reading it");
    }

    private static Decision<Step> hold(MirrorRecord record, boolean refused, String why) {
        Decision<Step> keep = StoredRecord.unchanged(record);
        return refused ? keep.refuse(why.replace("%s", record.volume().name())) : keep.run(Step.HOLD_VIEW);
    }

    /** Also removes what an interrupted attempt has left, but never a view that serves the other purpose. */
    public static Decision<Step> drop(MirrorRecord record, boolean usedOtherwise) {
        return StoredRecord.<Step>unchanged(record).runIf(!usedOtherwise, Step.DROP_VIEW);
    }
}
