package sfo.ops.volume;

import java.nio.file.Path;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;

/**
 * Takes an existing file system or pool as the primary of a new volume. No method erases data, and each can be repeated
 * after a crash. The volume must not be in the group's definition yet.
 */
public interface ExistingVolumes {
    /**
     * Reads what the device or image file holds. Changes nothing.
     *
     * @param claim the group's current claim
     * @throws HostException if the device cannot become the volume
     */
    ExistingData inspect(String group, String volume, Path device, Claim claim, Call call) throws HostException;

    /**
     * Records this appliance's backing as the only copy of the volume's data. From then on, the backing is neither
     * formatted nor deleted, and a peer cannot overwrite it without an operator's consent.
     */
    void keep(String group, Volume volume, Claim claim, Call call) throws HostException;

    /**
     * Moves the mountpoints of a pool below the volume's mount point. The volume must be primary.
     *
     * @return a message for each dataset that has moved or will not be mounted
     */
    List<String> preparePool(String group, Volume volume, Claim claim, Call call) throws HostException;

    /** Forgets what {@link #keep} recorded, after a failed creation. */
    void abandon(String group, Volume volume, Call call) throws HostException;
}
