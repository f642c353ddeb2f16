package sfo.ops.volume.guard;

import java.nio.file.Path;
import java.util.Set;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** How a changed or unprotected backing is reported. */
public final class BackingFindings {
    private static final String CHANGED = "was changed outside the mirror";

    private BackingFindings() {}

    /**
     * The state to report for a backing that was changed outside its mirror. A changed replica is outdated, even while
     * it receives writes.
     */
    public static MirrorState changed(MirrorRecord record, MirrorState state) {
        boolean current = state.role() == Role.SECONDARY
                && Set.of(Sync.REPLICATING, Sync.LOST, Sync.CLEAN).contains(state.sync());
        return (current ? record.state(Role.SECONDARY, Sync.OUTDATED, 0, "") : state)
                .explainedToo("the backing " + CHANGED);
    }

    public static Reason changed(MirrorRecord record, String appliance, Path backing) {
        String group = record.group();
        String text = name(record, appliance, backing) + CHANGED + ", for example by mounting it";
        if (record.claim().appliance().equals(appliance)) {
            return ReasonCode.BACKING_CHANGED.warns(
                    text,
                    record.sync() == Sync.REPLICATING
                                    && record.ofThisBoot()
                                    && record.volume().drbd().isEmpty()
                            ? "to discard the change, run: sfo move " + group
                                    + "; to copy it to the replica, on " + appliance + " run: sfo volume resync "
                                    + group
                                    + "/"
                                    + record.volume().name()
                            : "wait until the copies have been compared; see: sfo volume show " + group);
        }
        return ReasonCode.BACKING_CHANGED.lossy(
                text + ", so the replica may be damaged",
                "the active appliance repairs it with a resync; if that appliance is lost for good, run: sfo failover "
                        + group + " --accept-loss");
    }

    public static Reason inUse(MirrorRecord record, String appliance, Path backing) {
        return ReasonCode.BACKING_UNUSABLE.blocks(
                name(record, appliance, backing) + "is mounted or attached outside the agent",
                "unmount or detach it on " + appliance + "; to find it, run: lsblk; losetup --list");
    }

    /**
     * The finding for a backing that was removed or replaced. The storage daemon still serves the original, but could
     * not open it again.
     */
    public static Reason replaced(MirrorRecord record, String appliance, Path backing) {
        return ReasonCode.BACKING_UNUSABLE.blocks(
                name(record, appliance, backing) + "was removed or replaced while it is in use",
                "put the original back; if it is gone, power " + appliance
                        + " off while the replica is up to date, and fail over");
    }

    public static Reason unprotected(MirrorRecord record, String appliance, Path backing, String why) {
        return ReasonCode.BACKING_UNPROTECTED.warns(
                name(record, appliance, backing) + "is not protected from other programs: " + why,
                "fix the cause; do not mount " + backing + ", not even read-only");
    }

    private static String name(MirrorRecord record, String appliance, Path backing) {
        return backing + ", the backing of volume " + record.volume().name() + " on " + appliance + ", ";
    }
}
