package sfo.ops.volume.drbd;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.IoCounters;
import sfo.ops.volume.ScratchSpace;
import sfo.ops.volume.drbd.DrbdLayer.Use;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Lets a managed replica return to its last consistent state while a resync overwrites it. DRBD reconnects by itself,
 * so the snapshot is taken as soon as the link is lost; it takes no space until a resync starts. The snapshot does not
 * survive a reboot. Call with the monitor of the {@link DrbdVolume} held.
 */
record DrbdOlderCopy(DrbdVolume side, Volume volume, DrbdLayer layer) {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdOlderCopy.class);

    private Path saving() {
        return side.file.sibling("older");
    }

    /**
     * The path of the snapshot store during a restore. Until the restore ends, the disk is a mixture of both states.
     */
    private Path restoring() {
        return side.file.sibling("older-restoring");
    }

    ScratchSpace space() {
        return new ScratchSpace(saving());
    }

    boolean isRestoring() {
        return Files.exists(restoring());
    }

    boolean exists(Call call) throws HostException {
        return isRestoring() || layer.isUsable(Use.OLDER, call);
    }

    /**
     * Takes or drops the snapshot, as the state requires. A failure here does not stop the resync, because the resync
     * is needed to restore redundancy.
     */
    void follow(MirrorRecord record, DrbdStatus now, Call call) {
        if (now.isPrimary() || now.isEqual() || now.hasEveryWrite() || now.isDetached()) {
            try {
                drop(call);
            } catch (HostException e) {
                LOG.warn("Cannot drop the older state of {}/{}: {}", side.file.group, volume.name(), e.getMessage());
            }
        } else if (record.role() == Role.SECONDARY && record.sync() != Sync.NEW && record.sync() != Sync.SOLO) {
            keep(now, call);
        }
    }

    void keep(DrbdStatus now, Call call) {
        try {
            begin(now, call);
        } catch (HostException e) {
            LOG.warn("Cannot keep an older state of {}/{}: {}", side.file.group, volume.name(), e.getMessage());
        }
    }

    private void begin(DrbdStatus now, Call call) throws HostException {
        if (isAtRest(now) && layer.device().isPresent() && !layer.isUsable(Use.OLDER, call) && space().isAmple()) {
            boolean consistent = false;
            try {
                layer.take(Use.OLDER, layer.bytes(), saving(), call);
                consistent = side.status(volume, call)
                        .filter(DrbdOlderCopy::isAtRest)
                        .isPresent();
            } finally {
                if (!consistent) {
                    drop(call);
                }
            }
        }
    }

    private static boolean isAtRest(DrbdStatus now) {
        return !now.isConnected() && now.isConsistent();
    }

    /** Discards the copy if free space is low, to leave room for the agent's journal. Returns whether it did. */
    boolean dropIfShortOfSpace(Call call) throws HostException {
        boolean drops = Files.exists(saving()) && space().isExhausted();
        if (drops) {
            LOG.warn("Giving up the older state of {}: the disk of {} is nearly full", volume.name(), saving());
            drop(call);
        }
        return drops;
    }

    void drop(Call call) throws HostException {
        if (Files.exists(saving())) {
            layer.drop(Use.OLDER, call);
            DrbdFiles.delete(saving());
        }
    }

    /** Discards the copy. Also ends an interrupted restore, for a disk that is about to be overwritten. */
    void forget(Call call) throws HostException {
        drop(call);
        DrbdFiles.delete(restoring());
    }

    /** Writes the saved blocks back, with DRBD's metadata, and leaves the resource down. Can be repeated after a crash. */
    void restore(Call call) throws HostException {
        Call patient = call.whileProgressing(() -> IoCounters.ofDevice(layer.disk()));
        if (!isRestoring()) {
            side.admin(volume, call, "down");
            if (!exists(call)) {
                return;
            }
            try {
                Durable.sync(saving());
                Files.move(saving(), restoring(), StandardCopyOption.ATOMIC_MOVE);
                Durable.sync(restoring().resolveSibling(""));
            } catch (IOException e) {
                throw new HostException("cannot close the older state of volume " + volume.name() + ": " + e, e);
            }
        }
        layer.create(patient);
        layer.merge(restoring(), patient);
        MirrorRecord record = side.file.need();
        side.file.save(record.was(record.role(), Sync.OUTDATED, record.since(), record.boot()));
        DrbdFiles.delete(restoring());
    }
}
