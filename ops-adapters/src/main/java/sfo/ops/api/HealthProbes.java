package sfo.ops.api;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeProgress;

/** Finds out whether clients can use a group on this host, and does the parts of a repair that are not plan steps. */
public interface HealthProbes {
    /** The probes of a host whose resources cannot fail. */
    HealthProbes NONE = (group, term, now, call) -> List.of();

    /**
     * Starts the probes that are due, and returns the faults that are known. A probe that hangs goes on in the
     * background.
     *
     * @param term the ID of the saga that brought the group up here; empty on a standby, where only links and disks are
     *     inspected
     * @param now whether to probe every volume at once and wait for the result
     */
    List<Fault> check(GroupDefinition group, Optional<String> term, boolean now, Call call) throws HostException;

    /** The progress of each served volume that {@link #check} has last seen acknowledged in this term. Never blocks. */
    default Map<String, VolumeProgress> progress(String group, String term) {
        return Map.of();
    }

    /**
     * Reads the progress from the local copy of a mirrored volume, which need not be mounted. Writes nothing.
     *
     * @param offset see {@link VolumeProgress#offset}
     */
    default VolumeProgress readProgress(String group, Volume volume, long offset, Call call) throws HostException {
        throw new HostException("this host does not record the progress of volume " + volume.name());
    }

    /** Kills a hung daemon of the volume. Throws if the daemon must not be restarted, because its disk has failed. */
    default void killHung(String group, String volume, Call call) throws HostException {}

    /** Kills a server that does not respond. It would ignore a request to stop, and block any inspection. */
    default void killHungServer(String group, String server) throws HostException {}

    /** Kills the processes that use a volume whose file system has failed, so that the volume can be unmounted. */
    default void evictUsers(String group, String volume) throws HostException {}

    /** Checks an unmounted volume and makes the repairs that are safe. Throws if it must not be mounted. */
    default void checkFileSystem(String group, String volume, Call call) throws HostException {}

    /** Discards the results from before a repair. */
    default void onRepaired(String group) {}

    /**
     * Disconnects the volumes whose disk or daemon has failed, so that their users can be stopped. All their pending
     * requests fail. Call only after the failover addresses are down.
     */
    default void cutOffFailed(String group, String term, Call call) throws HostException {}

    /**
     * Gives the group's hung storage daemons and disks a limited time to recover, and then kills or disconnects them.
     * Call only after the failover addresses are down.
     */
    default void freeHungVolumes(String group, Call call) throws HostException {}

    /** @param volumes the volumes to free if the group has not been probed since the agent started */
    default void freeHungVolumes(String group, List<Volume> volumes, Call call) throws HostException {
        freeHungVolumes(group, call);
    }
}
