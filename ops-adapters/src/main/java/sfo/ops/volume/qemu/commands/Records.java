package sfo.ops.volume.qemu.commands;

import sfo.ops.api.HostException;
import sfo.ops.volume.qemu.daemon.ErrorHold;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * Stores a volume's record, and tells those who depend on it.
 *
 * @param changed tells the agent to read the volume's state
 */
public record Records(RecordFile file, QemuObserver observer, ErrorHold errorHold, Runnable changed) {
    /** Stores the record durably. Call this before making the change that it describes. */
    public void save(MirrorRecord next) throws HostException {
        MirrorRecord last = file.record().orElse(null);
        file.save(next);
        if (!next.session().equals(last == null ? "" : last.session())) {
            observer.onNewSession();
        }
        if (last == null || last.sync() != next.sync() || last.role() != next.role()) {
            changed.run();
            updateErrorHold();
        }
    }

    public void updateErrorHold() throws HostException {
        errorHold.update(
                file.record()
                        .filter(now -> now.role() == Role.PRIMARY
                                && now.sync() == Sync.REPLICATING
                                && !now.volume().mirrorsAsynchronously())
                        .isPresent(),
                System.nanoTime());
    }
}
