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

    /**
     * Durably records that the replica is not the copy that the engine takes it for, because it or its primary was
     * restored from a backup. The next resync then compares or copies the whole volume. The caller repeats this until
     * that resync begins, and never calls it for a replica that is linked or inconsistent.
     *
     * @param ahead whether the replica has acknowledged writes that its primary lacks. If so, it accepts no connection
     *     and reports SOLO until {@link #openTarget} has saved it as a split-brain copy
     */
    default void distrustReplica(String group, Volume volume, boolean ahead, Call call) throws HostException {
        throw new HostException("the replica of volume " + volume.name() + " does not continue its primary's data");
    }
}
