package sfo.ops.volume.drbd;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/** Promotes a DRBD resource to primary, and isolates it from a former primary that is down but may return. */
final class DrbdPrimary implements Adapter<PrimaryVolume> {
    private final DrbdMirror mirror;

    DrbdPrimary(DrbdMirror mirror) {
        this.mirror = mirror;
    }

    @Override
    public Class<PrimaryVolume> kind() {
        return PrimaryVolume.class;
    }

    @Override
    public List<Lack> lacks() {
        return DrbdMirror.lacks();
    }

    @Override
    public Facts inspect(PrimaryVolume resource, Call call) throws HostException {
        DrbdVolume side = mirror.side(resource.group(), resource.volume().name());
        synchronized (side) {
            Optional<MirrorRecord> record = side.file.record();
            if (record.isEmpty()) {
                return Facts.NOTHING;
            }
            boolean primary = side.status(resource.volume(), call)
                    .filter(DrbdStatus::isPrimary)
                    .isPresent();
            return record.get().role() == Role.PRIMARY
                    ? Facts.of(
                            "role",
                            "primary",
                            "claim",
                            Json.text(record.get().claim()),
                            "serving",
                            primary ? "yes" : "no")
                    : Facts.of("role", "replica");
        }
    }

    @Override
    public boolean holds(PrimaryVolume resource, Facts facts) {
        return facts.get("role").equals("primary")
                && facts.get("serving").equals("yes")
                && Claims.continues(Json.read(facts.get("claim"), Claim.class), resource.claim());
    }

    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        DrbdVolume side = mirror.side(resource.group(), resource.volume().name());
        synchronized (side) {
            MirrorRecord record = side.file.need();
            Claims.refuseStale(record, resource.claim());
            Volume volume = resource.volume();
            boolean managed = side.backing(volume).isPresent();
            DrbdStatus now =
                    managed && side.status(volume, call).isEmpty() ? start(side, volume, call) : side.up(volume, call);
            if (managed
                    && now.isDetached()
                    && !now.isPrimary()
                    && (record.sync() == Sync.SOLO || side.discardable.isSet())
                    && !side.detached.isSet()) {
                // The disk failed while it had every acknowledged write. It may have been repaired since.
                now = side.reattachNow(volume, call);
            }
            if (managed
                    && resource.lossAccepted()
                    && now.isInconsistent()
                    && side.older(volume).exists(call)) {
                side.older(volume).restore(call);
                record = side.file.need();
                now = side.up(volume, call);
            }
            // Accept a connection even if the local disk was detached, because DRBD then serves the data from the
            // replica.
            boolean connected = now.peerHasEveryWrite()
                    && now.peerRole().equals("Secondary")
                    && (now.isEqual() || side.detached.isSet());
            if (!now.isPrimary()) {
                requirePromotable(side, volume, now, connected, call);
                if (managed) {
                    side.hold.beforePromotion(volume, now, connected, call);
                }
                side.discardable.clear();
                side.distrusted.clear();
            }
            side.file.save(promoted(record, resource, connected));
            if (now.isPrimary()) {
                return;
            }
            if (!connected) {
                side.hangUp(volume, now, call);
            }
            if (now.disk().equals("Outdated")) {
                // Force the promotion of the outdated replica, because an operator has accepted the data loss.
                side.admin(resource.volume(), call, "primary", "--force");
            } else {
                side.admin(resource.volume(), call, "primary");
            }
            if (side.status(resource.volume(), call)
                    .filter(DrbdStatus::isPrimary)
                    .isEmpty()) {
                throw new HostException("drbdadm succeeded, but DRBD resource " + DrbdVolume.resource(resource.volume())
                        + " is not primary");
            }
        }
    }

    /** Starts a managed resource. Stops it again if its disk fails, so that the next attempt attaches the disk. */
    private static DrbdStatus start(DrbdVolume side, Volume volume, Call call) throws HostException {
        try {
            DrbdStatus now = side.up(volume, call);
            if (now.isDetached()) {
                throw new HostException("the disk of volume " + volume.name() + " has failed");
            }
            return now;
        } catch (HostException e) {
            try {
                if (side.status(volume, call).filter(DrbdStatus::isDetached).isPresent()) {
                    side.admin(volume, call, "down");
                }
            } catch (HostException cleanup) {
                e.addSuppressed(cleanup);
            }
            throw e;
        }
    }

    private static void requirePromotable(DrbdVolume side, Volume volume, DrbdStatus now, boolean connected, Call call)
            throws HostException {
        if (now.isInconsistent() && !connected) {
            throw new HostException(
                    "volume " + volume.name()
                            + " is inconsistent: a resync did not finish, so this replica cannot be promoted. Bring the primary back online first");
        }
        if (side.detached.isSet() && !connected) {
            throw new HostException(missedWrites(side));
        }
        if (now.isConsistent()) {
            side.disk.requireSame(volume, call);
        }
        if (!now.quorum()) {
            Reason reason = DrbdFindings.noQuorum(DrbdVolume.resource(volume));
            throw new HostException(reason.text() + ". " + reason.mend());
        }
    }

    static String missedWrites(DrbdVolume side) {
        return "the disk of volume " + side.file.volume
                + " failed while the volume was served, and lacks the later writes;"
                + " if the replica is lost for good, to serve the older data, remove " + side.detached.file();
    }

    private static MirrorRecord promoted(MirrorRecord record, PrimaryVolume resource, boolean equal) {
        MirrorRecord next = record.of(resource.volume()).under(resource.claim());
        if (record.role() == Role.PRIMARY) {
            return next;
        }
        Sync was = record.sync() == Sync.REPLICATING ? Sync.LOST : record.sync();
        Instant since = RecordStamps.now();
        return next.after(Optional.of(
                        new MirrorRecord.Prior(Role.IDLE, record.claim(), was, record.since(), record.boot())))
                .linked(equal ? RecordStamps.newSession() : "", "", Optional.empty())
                .as(Role.PRIMARY, equal ? Sync.REPLICATING : Sync.SOLO, since);
    }

    @Override
    public void revert(PrimaryVolume resource, Facts before, Call call) throws HostException {
        DrbdVolume side = mirror.side(resource.group(), resource.volume().name());
        synchronized (side) {
            Optional<MirrorRecord> record = side.file.record();
            if (record.isEmpty() || record.get().role() != Role.PRIMARY) {
                return;
            }
            boolean stays = before.get("role").equals("primary")
                    && !before.get("served").equals("yes");
            if (stays) {
                side.file.save(record.get().under(Json.read(before.get("claim"), Claim.class)));
                if (before.get("serving").equals("yes")) {
                    return;
                }
            }
            Optional<DrbdStatus> now = side.status(resource.volume(), call);
            if (now.filter(DrbdStatus::isPrimary).isPresent()) {
                if (now.get().frozen() && resource.volume().managedDrbd().isPresent()) {
                    side.hold.thawUnused(resource.volume(), now.get(), call);
                }
                // If this fails, drbdadm names what is using the device.
                side.admin(resource.volume(), call, "secondary");
            }
            if (!stays) {
                boolean equal = now.filter(DrbdStatus::peerHasEveryWrite).isPresent();
                boolean served = before.get("served").equals("yes");
                side.file.save(demoted(side, record.get(), equal, served, call));
            }
        }
    }

    /**
     * Returns the record to store after a demotion.
     *
     * @param served whether clients may have written, so that the state before the promotion cannot be restored
     */
    private static MirrorRecord demoted(DrbdVolume side, MirrorRecord record, boolean equal, boolean served, Call call)
            throws HostException {
        MirrorRecord next = record.linked("", "", Optional.empty()).after(Optional.empty());
        if (equal) {
            return next.as(Role.IDLE, Sync.CLEAN, RecordStamps.now());
        }
        Optional<MirrorRecord.Prior> prior = record.prior();
        if (prior.isPresent() && !served) {
            return next.again(prior.get());
        }
        Optional<DrbdStatus> now = side.status(record.volume(), call);
        if (now.isEmpty() && side.dependsOnMetadata(record) && !side.hasOwnMetadata(record.volume(), call)) {
            // Keep the record of a stopped primary, whose state is read from the disk if that returns. Recording LOST
            // could discard writes, and recording SOLO would report a split brain after every loss of a disk.
            return next;
        }
        // A primary that was mirrored until it lost power has no writes that its replica lacks.
        return side.state(record, now, call).sync() == Sync.LOST
                ? next.was(Role.IDLE, Sync.LOST, side.file.lastAlive(record), record.boot())
                : next.as(Role.IDLE, Sync.SOLO, record.since());
    }

    /**
     * Demotes an unmounted resource, so that DRBD does not take the shutdown for a crash and copy its activity log's extents
     * again. The record keeps its role. A complete replica stays connected, because the standby trusts it only if the link
     * ends together with this appliance (ADR 0006). Otherwise the resource is stopped, which stores its bitmap.
     */
    static void shutDown(DrbdVolume side, Volume volume, Call call) throws HostException {
        Optional<DrbdStatus> now = side.status(volume, call).filter(DrbdStatus::isPrimary);
        if (now.isEmpty()) {
            return;
        }
        new DrbdObserver(side).examine(call);
        if (now.get().frozen() && volume.managedDrbd().isPresent()) {
            side.hold.thawUnused(volume, now.get(), call);
        }
        side.admin(volume, call, now.get().peerHasEveryWrite() ? "secondary" : "down");
    }
}
