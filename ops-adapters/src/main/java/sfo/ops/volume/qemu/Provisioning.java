package sfo.ops.volume.qemu;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Creates the backing storage and the record of one volume of the built-in mirror on this appliance. Call with the
 * {@link QemuVolume} locked.
 */
final class Provisioning {
    private final QemuMirror mirror;
    private final QemuVolume side;
    private final Volume volume;
    private final Backing backing;
    private final BackingGuard guard;

    Provisioning(QemuMirror mirror, QemuVolume side, Volume volume) {
        this.mirror = mirror;
        this.side = side;
        this.volume = volume;
        this.backing = mirror.backing(side.group, volume);
        this.guard = mirror.guard(side, volume);
    }

    private boolean isIntact(Call call) throws HostException {
        return side.record().isPresent() && guard.fault(call).isEmpty();
    }

    /** See {@code Mirror.checkBacking}. */
    void check(boolean wipe, Call call) throws HostException {
        if (isIntact(call)) {
            return;
        }
        if (side.front.running()) {
            throw new HostException(
                    "volume " + side.name + " is in use on this appliance, so its backing storage cannot be replaced");
        }
        needUsable();
        if (!wipe) {
            needEmpty(call);
        }
    }

    private void needUsable() throws HostException {
        backing.check();
        needNoOtherVolume(mirror, side, backing.path());
        if (Files.exists(backing.path())) {
            side.protection.needOpenable(backing);
        }
    }

    /** Throws if the backing holds data. The error also explains why it was not recognized as the replica's disk. */
    private void needEmpty(Call call) throws HostException {
        try {
            guard.needEmpty(call);
        } catch (HostException hasData) {
            Optional<String> fault = side.record().flatMap(record -> guard.fault(call));
            throw fault.isEmpty() ? hasData : new HostException(fault.get() + "; " + hasData.getMessage(), hasData);
        }
    }

    /** Throws if another volume uses the path, even if its backing is a file or is not currently locked. */
    static void needNoOtherVolume(QemuMirror mirror, QemuVolume side, Path path) throws HostException {
        for (RecordFile other : RecordFile.all(mirror.records())) {
            if (other.group.equals(side.group) && other.volume.equals(side.name)) {
                continue;
            }
            Path used = mirror.backing(other.group, other.need().volume()).path();
            try {
                if (Files.exists(used) && Files.exists(path) && Files.isSameFile(used, path)) {
                    throw new HostException(
                            path + " is the backing storage of volume " + other.group + "/" + other.volume);
                }
            } catch (IOException e) {
                throw new HostException("cannot compare " + path + " with " + used + ": " + e.getMessage(), e);
            }
        }
    }

    void wipe(Call call) throws HostException {
        if (!isIntact(call)) {
            check(true, call);
            guard.wipe(call);
        }
    }

    /** Creates an empty replica, unless this appliance already has an intact one. */
    void create(Call call) throws HostException {
        if (isIntact(call)) {
            side.save(side.needRecord().of(volume));
            return;
        }
        check(false, call);
        side.protection.changes.stopWatching();
        side.coreDaemon.end(call);
        side.save(MirrorRecord.fresh(side.group, volume));
        side.protection.end(call);
        guard.forget();
        mirror.keepMarker(side).clear();
        try {
            mirror.older(side, volume).drop(call);
            Reservation reservation = mirror.reservation(side, volume);
            boolean created = Files.notExists(backing.path());
            reservation.forget();
            backing.make();
            guard.record(call);
            if (created) {
                reservation.make(call);
            }
        } catch (HostException e) {
            backing.remove();
            side.forget();
            throw e;
        }
    }

    /** Marks the recovered volume as diverged, so that no peer overwrites it without an operator's consent. */
    void recover(Call call) throws HostException {
        checkRecoverable(call);
        if (side.record().isEmpty()) {
            if (!mirror.hasDefaultBacking(volume)) {
                // Protect the file from deletion, because it is no longer known whether the agent created it.
                mirror.keepMarker(side).set();
            }
            guard.record(call);
            side.save(MirrorRecord.fresh(side.group, volume).in(Sync.SOLO, RecordStamps.now()));
        }
    }

    void checkRecoverable(Call call) throws HostException {
        if (side.record().isPresent()) {
            guard.verify(call);
        } else {
            needUsable();
            guard.needVolume(call);
        }
    }
}
