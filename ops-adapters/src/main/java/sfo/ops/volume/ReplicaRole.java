package sfo.ops.volume;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** The part of a {@link Mirror} that receives writes on the standby. */
public interface ReplicaRole {
    /**
     * Opens the export, under a name that carries {@code claim}, for the primary that made it; any other export of the
     * volume is closed first. What is here stays as fit as it was until {@link #targetBegins}; {@code equal}: both sides
     * are known to be equal. What a former primary wrote alone is copied aside first: refused until that is done. Refused
     * while primary here, or for a claim lower than the recorded one.
     */
    Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException;

    /**
     * The primary reaches the export and is about to copy: records INCONSISTENT, on disk when this returns. Refused for
     * another claim or target than the export's.
     */
    void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) throws HostException;

    /**
     * The primary says that this side has everything: records REPLICATING. Refused for another claim than the export's, and
     * for another {@link MirrorState#link}: what was complete then may be in the middle of a resync now.
     */
    void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException;

    /** Closes the export. A replica in sync is recorded CLEAN if the primary ended in order, else LOST since now. */
    void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException;
}
