package sfo.ops.volume.drbd.commands;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.IoCounters;
import sfo.ops.volume.ScratchSpace;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.kernel.Attempt;
import sfo.ops.volume.drbd.kernel.DrbdLayer;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.Action.Use;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.StateFiles;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.Volume;

/**
 * Lets a managed replica return to its last consistent state while a resync overwrites it. DRBD reconnects by itself,
 * so the snapshot is taken as soon as the link is lost; it takes no space until a resync starts. The snapshot does not
 * survive a reboot. A failure to take or drop it does not stop the resync, which is needed to restore redundancy.
 */
public record DrbdOlderCopy(Drbdadm drbdadm, RecordFile file, DrbdDisk local) {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdOlderCopy.class);

    private Path saving() {
        return file.sibling("older");
    }

    public boolean isShortOfSpace() {
        return Files.exists(saving()) && new ScratchSpace(saving()).isExhausted();
    }

    /** Says whether an inconsistent replica can return to its older state. */
    public MirrorState describe(MirrorState state, boolean exists) {
        return state.explainedToo(new ScratchSpace(saving()).describeOlderCopy(exists))
                .withCopies(new OtherCopies(false, exists, List.of()));
    }

    void discard(Volume volume, Call call) {
        if (isShortOfSpace()) {
            LOG.warn("Giving up the older state of {}: the disk of {} is nearly full", volume.name(), saving());
        }
        Attempt.run("drop the older state of " + file.name(), () -> drop(volume, call));
    }

    void keep(Volume volume, DrbdStatus now, Call call) {
        Attempt.run("keep an older state of " + file.name(), () -> {
            DrbdLayer layer = local.layer(volume);
            if (isAtRest(now)
                    && layer.device().isPresent()
                    && !layer.isUsable(Use.OLDER, call)
                    && new ScratchSpace(saving()).isAmple()) {
                boolean consistent = false;
                try {
                    layer.take(Use.OLDER, volume, saving(), call);
                    layer.taken(Use.OLDER);
                    consistent = drbdadm.is(volume, DrbdOlderCopy::isAtRest, call);
                } finally {
                    if (!consistent) {
                        drop(volume, call);
                    }
                }
            }
        });
    }

    private static boolean isAtRest(DrbdStatus now) {
        return !now.isConnected() && now.isConsistent();
    }

    private void drop(Volume volume, Call call) throws HostException {
        if (Files.exists(saving())) {
            local.layer(volume).drop(Use.OLDER, call);
            StateFiles.delete(saving());
        }
    }

    /** Discards the copy. Also ends an interrupted restore, for a disk that is about to be overwritten. */
    void forget(Volume volume, Call call) throws HostException {
        drop(volume, call);
        StateFiles.delete(local.restoring());
    }

    /** Writes the saved blocks back, with DRBD's metadata, and leaves the resource down. Can be repeated after a crash. */
    void restore(Volume volume, Call call) throws HostException {
        DrbdLayer layer = local.layer(volume);
        Call patient = call.whileProgressing(() -> IoCounters.ofDevice(layer.disk()));
        if (!Files.exists(local.restoring())) {
            drbdadm.run(volume, call, "down");
            if (!local.hasOlderCopy(volume, call)) {
                return;
            }
            Io.TYPED.run("cannot close the older state of volume " + volume.name(), () -> {
                Durable.sync(saving());
                Files.move(saving(), local.restoring(), StandardCopyOption.ATOMIC_MOVE);
                Durable.sync(local.restoring().resolveSibling(""));
            });
        }
        layer.create(patient);
        layer.merge(local.restoring(), patient);
        MirrorRecord record = file.need();
        file.save(record.was(record.role(), Sync.OUTDATED, record.since(), record.boot()));
        StateFiles.delete(local.restoring());
    }
}
