package sfo.ops.volume;

import java.nio.file.Path;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;

/** The part of a {@link Mirror} that checks, creates and destroys backings. */
public interface VolumeLifecycle {
    /**
     * Throws if {@link #create} would refuse the backing. Changes nothing.
     *
     * @param wipe whether existing data may be erased
     */
    default void checkBacking(String group, Volume volume, boolean wipe, Call call) throws HostException {}

    /** Throws unless the backing is the disk that this appliance has recorded for the volume. */
    default void verifyBacking(String group, Volume volume, Call call) throws HostException {}

    /** Erases the signatures on an unused backing. Leaves an intact replica of this volume alone. */
    default void wipeBacking(String group, Volume volume, Call call) throws HostException {}

    /** See {@link ExistingVolumes#inspect}. The engine need not be chosen yet. */
    default ExistingData inspectExisting(String group, String volume, Path device, Claim claim, Call call)
            throws HostException {
        return existing().inspect(group, volume, device, claim, call);
    }

    /** Whether the definition names a different engine from the one that still runs the volume here. */
    default boolean isConverting(String group, Volume volume) throws HostException {
        return false;
    }

    /** The operations that create this volume from existing data. */
    default ExistingVolumes existing(Volume volume) throws HostException {
        return existing();
    }

    /** The operations that create volumes from existing data. */
    default ExistingVolumes existing() throws HostException {
        throw new HostException("--keep-data needs the built-in mirror, which this appliance does not have");
    }

    default DrbdProvider drbdProvider() throws HostException {
        throw new HostException("this appliance cannot create DRBD resources");
    }

    /** Throws if {@link #recover} would not find the volume. Changes nothing. */
    default void checkRecoverable(String group, Volume volume, Call call) throws HostException {}

    /** Takes over a volume whose data is intact but whose record was lost. Never formats. */
    default void recover(String group, Volume volume, Call call) throws HostException {
        adopt(group, volume, call);
    }

    /** Creates the backing and a record in state NEW. A file is created sparse, and a device must be large enough. */
    void create(String group, Volume volume, Call call) throws HostException;

    /**
     * Used instead of {@link #create} on the first appliance to serve the volume. Keeps existing data if the kind of
     * volume allows that.
     */
    default void adopt(String group, Volume volume, Call call) throws HostException {
        create(group, volume, call);
    }

    /** Creates the file system on a primary volume. Refused unless the volume is empty. */
    void format(String group, Volume volume, Call call) throws HostException;

    /**
     * Stops the daemons, and deletes the record and any backing file that the agent created. Refused while the volume
     * is primary.
     */
    void destroy(String group, Volume volume, Call call) throws HostException;
}
