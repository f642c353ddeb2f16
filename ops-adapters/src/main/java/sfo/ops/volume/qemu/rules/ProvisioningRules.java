package sfo.ops.volume.qemu.rules;

import java.time.Instant;
import java.util.Optional;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * How a volume's backing and record are created, enlarged and removed.
 *
 * @param recorded the volume's record, if this appliance has one
 * @param fresh the record of an empty volume with the requested definition, as of now
 * @param kept whether the backing holds data that the agent did not create. It is never formatted or deleted
 */
public record ProvisioningRules(
        Optional<MirrorRecord> recorded, MirrorRecord fresh, boolean coreRuns, boolean frontRuns, boolean kept) {
    public enum Step {
        /** Fails unless the path can hold the volume, and nothing else is using it. */
        CHECK_USABLE,
        CHECK_EMPTY,
        ERASE,
        FORMAT,
        STOP_CORE,
        /** Stops the front end, the protection and the core daemon, and unblocks the link. */
        STOP_VOLUME,
        END_PROTECTION,
        MARK_KEPT,
        RECORD_IDENTITY,
        /** Forgets the former backing's identity, and whether it was kept. */
        FORGET_BACKING,
        /** Drops the older copy, and forgets the reservation. */
        RELEASE_SPACE,
        /** Creates or extends a backing file. Does nothing to a device. */
        EXTEND_FILE,
        RESERVE_SPACE,
        ZERO_NEW_PART,
        /** Does nothing to a device. */
        REMOVE_FILE,
        FORGET_RECORD,
        /** Forgets the record, and then everything else that is stored about the volume. */
        FORGET_VOLUME
    }

    /** Without a record, it starts from one that differs from every record that a rule stores. */
    private Decision<Step> keep() {
        return StoredRecord.unchanged(recorded.orElse(fresh.was(Role.IDLE, Sync.NEW, Instant.EPOCH, "")));
    }

    private String volume() {
        return "volume " + fresh.volume().name();
    }

    /** @param intact whether the backing is verified as that of the recorded volume */
    public Decision<Step> check(boolean intact, boolean wipe) {
        if (intact) {
            return keep();
        }
        return frontRuns
                ? keep().refuse(volume() + " is in use on this appliance, so its backing storage cannot be replaced")
                : keep().run(Step.CHECK_USABLE).runIf(!wipe, Step.CHECK_EMPTY);
    }

    public Decision<Step> wipe(boolean intact) {
        return check(intact, true).runIf(!intact && !frontRuns, Step.ERASE);
    }

    /** Records an empty replica, unless this appliance already has an intact one. {@link #allocate} follows. */
    public Decision<Step> create(boolean intact) {
        if (intact) {
            return redefine();
        }
        Decision<Step> checked = check(false, false);
        return checked.refusal().isPresent()
                ? checked
                : checked.run(Step.STOP_CORE).store(fresh).run(Step.END_PROTECTION, Step.FORGET_BACKING);
    }

    private Decision<Step> redefine() {
        return keep().store(recorded.orElseThrow().of(fresh.volume()));
    }

    /** @param absent whether the backing does not exist yet. Space is reserved only for a file that the agent creates */
    public Decision<Step> allocate(boolean absent) {
        return keep().run(Step.RELEASE_SPACE, Step.EXTEND_FILE, Step.RECORD_IDENTITY)
                .runIf(absent, Step.RESERVE_SPACE);
    }

    public Decision<Step> onAllocationFailed() {
        return keep().run(Step.REMOVE_FILE, Step.FORGET_RECORD);
    }

    /** Records a volume whose record was lost. Only a backing at the default path is known to be the agent's own. */
    public Decision<Step> recover(String appliance) {
        boolean defaultPath =
                fresh.volume().backing().getOrDefault(appliance, "").isEmpty();
        return recorded.isPresent() ? keep() : recordData(keep().runIf(!defaultPath, Step.MARK_KEPT));
    }

    /** Takes existing data. The marker comes first: a record without it would allow the backing to be deleted. */
    public Decision<Step> adopt() {
        return coreRuns || frontRuns ? redefine() : recordData(keep().run(Step.MARK_KEPT, Step.END_PROTECTION));
    }

    /** Marks the volume as diverged, so that no peer overwrites it without an operator's consent. */
    private Decision<Step> recordData(Decision<Step> prepared) {
        return prepared.run(Step.RECORD_IDENTITY).store(fresh.was(Role.IDLE, Sync.SOLO, fresh.since(), fresh.boot()));
    }

    private boolean isPrimary() {
        return recorded.filter(record -> record.role() == Role.PRIMARY).isPresent();
    }

    /** @param backing the backing's path */
    public Decision<Step> format(String backing) {
        if (!isPrimary() || !frontRuns) {
            return keep().refuse(
                            volume() + " is not primary on this appliance; only a primary volume can be formatted");
        }
        if (kept) {
            return keep().refuse(backing + " holds existing data and is never formatted;"
                    + " to finish the interrupted creation, repeat the command with --keep-data");
        }
        return keep().run(Step.FORMAT, Step.RECORD_IDENTITY);
    }

    /**
     * The new part of a device is zeroed, so that a scrub finds it equal on both appliances.
     *
     * @param from where the part begins that is neither in use nor prepared
     */
    public Decision<Step> enlarge(boolean device, boolean reserved, long from) {
        return device
                ? keep().runIf(from < fresh.volume().bytes(), Step.ZERO_NEW_PART)
                : keep().run(Step.EXTEND_FILE).runIf(reserved, Step.RESERVE_SPACE);
    }

    public boolean isServed() {
        return isPrimary() && (coreRuns || frontRuns);
    }

    /** @param intact only needed unless the volume is served or its data is kept */
    public Decision<Step> destroy(boolean intact) {
        if (recorded.isEmpty()) {
            return keep();
        }
        if (isServed()) {
            return keep().refuse(volume() + " of group " + fresh.group()
                    + " is primary on this appliance; release it first (sfo group destroy " + fresh.group() + ")");
        }
        return keep().run(Step.STOP_VOLUME, Step.RELEASE_SPACE)
                .runIf(intact && !kept, Step.REMOVE_FILE)
                .run(Step.FORGET_VOLUME);
    }
}
