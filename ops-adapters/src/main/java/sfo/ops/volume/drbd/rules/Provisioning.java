package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.ops.volume.drbd.rules.Action.Use;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/** Creates, enlarges and removes a volume. These rules need only the last status, and work without a record. */
public final class Provisioning {
    /** For a disk that has passed the checks. */
    public static final Rule WIPE = facts -> vacate(facts).run(Command.WIPE);

    /** Precedes {@link #register}. An identity without a record is that of an earlier volume. */
    public static final Rule START = facts -> facts.keep()
            .runIf(facts.has(Condition.UNRECORDED), Command.FORGET_IDENTITY)
            .run(Command.START);

    /** The replica must have stored the new size, so that it never reattaches its disk with the old size. */
    public static final Rule RESIZE =
            facts -> facts.is(now -> now.bytes() >= facts.volume().bytes())
                    ? facts.keep()
                    : facts.keep().runIf(facts.isManaged(), Command.ASK_REPLICA).run(Command.RESIZE);

    private Provisioning() {}

    /**
     * Refuses a name, minor, port or disk that belongs to another resource.
     *
     * @param ours whether this agent has configured the resource of this name
     * @param takenDisk the disk, if another resource names it
     */
    public static Rule checkNames(boolean ours, boolean nameTaken, boolean numberTaken, Optional<String> takenDisk) {
        return facts -> {
            Volume volume = facts.volume();
            boolean served = facts.is(DrbdStatus::isPrimary) && facts.isRecorded();
            if (served && !facts.is(now -> now.isDetached() && now.peerHasEveryWrite())) {
                return facts.refuse("volume " + volume.name() + " is served here, so its disk can be replaced only"
                        + " after it has failed, and while the replica is connected");
            }
            if (nameTaken || (!served && facts.is(now -> !ours || now.isPrimary()))) {
                return facts.refuse(
                        "DRBD resource " + volume.drbd().orElseThrow() + " already exists; choose another volume name");
            }
            if (numberTaken) {
                int minor = volume.managedDrbd().orElseThrow().minor();
                return facts.refuse("DRBD minor " + minor + " or TCP port " + volume.port() + " is already in use");
            }
            return takenDisk.isEmpty()
                    ? facts.keep()
                    : facts.refuse(
                            takenDisk.get() + " is configured as the disk of another DRBD resource; see: drbdadm dump");
        };
    }

    /** Accepts a blank disk, or one that holds only the metadata from an interrupted creation of this volume. */
    public static Rule checkEmpty(String disk, String found, boolean recordedDisk) {
        return facts -> found.isEmpty()
                        || (recordedDisk
                                && found.equals("drbd")
                                && facts.record().claim().isNone())
                ? facts.keep()
                : facts.refuse(disk + " is not empty (" + found + "); to erase it, add --wipe");
    }

    /** Removes an earlier resource of this name, and leaves its disk unchanged. A primary keeps serving from its replica. */
    private static Decision<Action> vacate(DrbdFacts facts) {
        return facts.is(DrbdStatus::isPrimary) ? facts.keep().run(Command.REMOVE_LAYER) : remove(facts.keep());
    }

    private static Decision<Action> remove(Decision<Action> earlier) {
        return earlier.run(Command.STOP_OWN, Command.REMOVE_LAYER, Command.FORGET_VOLUME);
    }

    /**
     * Writes the metadata to a disk that has passed the checks. The record comes first, so that the clean-up after a
     * failure knows what to remove.
     *
     * @param source whether this replica is the source of the first synchronization
     */
    public static Rule create(MirrorRecord fresh, boolean source) {
        Command write = source ? Command.WRITE_SOURCE_METADATA : Command.INVALIDATE;
        return facts -> facts.is(DrbdStatus::isPrimary)
                ? vacate(facts)
                        .store(facts.record().of(facts.volume()))
                        .run(Command.IDENTIFY_DEVICE, Command.ATTACH_NEW_DISK)
                : vacate(facts).store(fresh).run(Command.IDENTIFY_DEVICE, write);
    }

    /**
     * Records a volume whose disk already holds its file system. Its first start writes DRBD's metadata.
     *
     * @param existing whether the data comes from the administrator, and not from the other engine
     */
    public static Rule takeOver(MirrorRecord record, boolean existing) {
        return facts -> facts.keep()
                .runIf(existing, Command.BEGIN_KEEPING)
                .run(Command.FORGET_IDENTITY, Command.IDENTIFY_FILE_SYSTEM, Command.IDENTIFY_DEVICE)
                .set(Marker.UNINITIALIZED)
                .store(record)
                .runIf(existing, Command.START);
    }

    /**
     * Connects a resource that is up, and records it. A refusal has the remedy.
     *
     * @param alone whether the local disk has writes that the peer lacks and cannot currently receive
     * @param diverged whether DRBD has detected a split brain
     */
    public static Rule register(MirrorRecord fresh, boolean alone, Evidence diverged) {
        return facts -> {
            DrbdStatus now = facts.status().orElseThrow();
            String resource = facts.volume().drbd().orElseThrow();
            boolean isNew = facts.has(Condition.UNRECORDED);
            String why = "";
            if (now.isPrimary() && isNew) {
                why = " is already primary on this appliance; unmount it, then run: drbdadm secondary " + resource;
            } else if (now.isInconsistent() && now.peerDisk() == Disk.Inconsistent) {
                why =
                        " is Inconsistent on both appliances; on the appliance with the correct data, run: drbdadm primary --force "
                                + resource + ", then drbdadm secondary " + resource;
            } else if (alone && diverged == Evidence.YES) {
                why = " is disconnected: " + DrbdStates.splitBrain(resource);
            } else if (alone) {
                why = " is disconnected and has local writes that the peer does not have"
                        + (diverged == Evidence.UNKNOWN
                                ? ", and the kernel log cannot tell whether the replicas have diverged"
                                : "")
                        + "; run on both appliances: drbdadm adjust " + resource;
            } else if (isNew && now.isStandAlone() && now.disk() == Disk.Diskless) {
                // Connecting would attach the disk without any checks.
                why = " has no disk attached. Run: drbdadm attach " + resource;
            }
            if (!why.isEmpty()) {
                return facts.refuse("DRBD resource " + resource + why);
            }
            return facts.keep()
                    .runIf(isNew && now.isStandAlone() && now.isInconsistent(), Command.REQUIRE_BLANK)
                    .runIf(isNew && !now.isDetached(), Command.IDENTIFY_DEVICE)
                    .runIf(!DrbdFacts.hasSpares(facts.volume()), Command.CONNECT)
                    .store(isNew ? fresh : facts.record());
        };
    }

    /**
     * Zeroes the added range, because an online verify compares unused blocks too. A spare receives the range with its
     * next resync.
     *
     * @param prepared the size of the previous preparation
     */
    public static Rule zeroNewRange(long prepared) {
        return facts -> {
            Volume volume = facts.volume();
            if (DrbdFacts.hasSpares(volume) && !facts.is(now -> now.isPrimary() || now.isConnected())) {
                return facts.keep();
            }
            if (!facts.is(DrbdStatus::isEqual)) {
                return facts.refuse(
                        "the replica of volume " + volume.name() + " is not up to date; repeat the command when it is");
            }
            long from = Math.max(facts.status().orElseThrow().bytes(), ManagedDrbd.deviceBytes(prepared));
            long to = ManagedDrbd.deviceBytes(volume.bytes());
            return facts.keep().runIf(from < to, new Action.Zero(from, to));
        };
    }

    /**
     * Removes a managed resource, its files and its metadata. The file system stays on the device. An unmanaged resource
     * belongs to the administrator, so only its records go.
     *
     * @param ours whether this agent has configured the resource
     * @param identified whether the disk has the identity that was recorded before existing data got its metadata
     */
    public static Rule destroy(boolean ours, boolean identified) {
        return facts -> {
            String group = facts.record().group();
            if (!facts.has(Condition.UNRECORDED) && facts.is(DrbdStatus::isPrimary)) {
                return facts.refuse("volume " + facts.volume().name() + " of group " + group
                        + " is primary on this appliance; release it first (sfo group destroy " + group + ")");
            }
            if (!facts.isManaged()) {
                return facts.keep().run(Command.FORGET_RECORD, Command.FORGET_IDENTITY);
            }
            // Erase metadata only on a disk that is known to belong to this resource.
            Decision<Action> erased = facts.keep()
                    .run(Command.STOP_OWN, Command.REMOVE_LAYER)
                    .runIf(identified || (ours && facts.is(now -> !now.isDetached())), Command.ERASE_METADATA)
                    .run(Command.FORGET_STAMP);
            return (facts.isRecorded() ? remove(erased) : facts.keep()).run(Command.FORGET_SECRET);
        };
    }

    /** A drill copies a replica, which must be current. */
    public static Rule takeSnapshot(Use use, String store) {
        return facts -> use == Use.DRILL && !facts.is(DrbdStatus::hasEveryWrite)
                ? facts.refuse("the replica of volume " + facts.volume().name() + " is not up to date")
                : facts.keep().run(new Action.TakeSnapshot(use, store));
    }
}
