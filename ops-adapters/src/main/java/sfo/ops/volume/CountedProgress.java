package sfo.ops.volume;

import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeProgress;

/** The progress of volumes whose engine numbers what it replicates, so that they need no index in their data (ADR 0016). */
public interface CountedProgress {
    /** On a primary: the progress that both appliances have, if this agent knows it. Never blocks. */
    Optional<VolumeProgress> replicated(String group, String volume);

    /** Reads the progress of the local copy from its storage. */
    VolumeProgress readProgress(String group, Volume volume, Call call) throws HostException;
}
