package sfo.ops.volume.drbd.facts;

import java.nio.file.Files;
import java.nio.file.Path;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.ScratchSpace;
import sfo.ops.volume.drbd.kernel.DrbdLayer.Use;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Volume;

/** Where a managed replica keeps its last consistent state while a resync overwrites it. */
public record OlderCopyFiles(RecordFile file, DrbdDisk local) {
    public Path saving() {
        return file.sibling("older");
    }

    /**
     * The path of the snapshot store during a restore. Until the restore ends, the disk is a mixture of both states.
     */
    public Path restoring() {
        return file.sibling("older-restoring");
    }

    public ScratchSpace space() {
        return new ScratchSpace(saving());
    }

    public boolean isRestoring() {
        return Files.exists(restoring());
    }

    public boolean exists(Volume volume, Call call) throws HostException {
        return isRestoring() || local.layer(volume).isUsable(Use.OLDER, call);
    }

    public boolean isShortOfSpace() {
        return Files.exists(saving()) && space().isExhausted();
    }
}
