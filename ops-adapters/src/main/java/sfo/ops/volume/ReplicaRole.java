package sfo.ops.volume;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** The part of a {@link Mirror} that receives writes on the standby. */
public interface ReplicaRole {
    /**
     * Opens an export for the primary that owns {@code claim}, and closes any other. The replica stays usable until
     * {@link #targetBegins}.
     *
     * <p>Throws if the volume is primary here, if the claim is lower than the recorded claim, or if the replica has
     * diverged writes that are not yet saved as a split-brain copy.
     *
     * @param equal whether both replicas are known to be identical
     */
    Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException;

    /**
     * Durably records INCONSISTENT before the primary starts to copy. Refused unless the claim and target match the
     * open export.
     */
    void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) throws HostException;

    /**
     * Records REPLICATING when the primary reports that the resync is complete. Throws if the claim or
     * {@link MirrorState#link} is not the current one, because a new resync may have begun since that report.
     */
    void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException;

    /**
     * Closes the export. An up-to-date replica is recorded as CLEAN if the primary stopped cleanly, and otherwise as
     * LOST from now on.
     */
    void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException;
}
