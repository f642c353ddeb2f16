package sfo.ops.volume;

import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Volume;

/**
 * Diagnoses and recovers the storage below one volume's file system. No method blocks for long on a hung disk or
 * daemon.
 */
public interface VolumeHealth {
    /** What the write probe of a served volume has seen. */
    enum Symptom {
        /** No probe is running, so only faults that are visible without I/O are reported. */
        UNUSED,
        NONE,
        FAILS,
        /** Requests to the volume's device do not complete. */
        HANGS,
        /** The volume could not be released, and no probe shows whether it has pending requests. */
        STUCK
    }

    /** The disk or daemon that has failed, if any. */
    Optional<Fault> diagnose(Symptom symptom, Call call) throws HostException;

    /**
     * Whether writes are waiting on purpose, for the replica or for the voters' permission to continue without the
     * replica.
     */
    default boolean waitsForReplica() {
        return false;
    }

    /** Whether requests are being held after a disk error, because a handover may follow. */
    default boolean holdsError() {
        return false;
    }

    /** Stops holding back I/O errors until the group is served again. Call only when no client can see the errors. */
    default void passErrors() throws HostException {}

    /** The name of the volume's disk in messages. */
    default Optional<Path> disk() {
        return Optional.empty();
    }

    /** See {@link sfo.ops.api.HealthProbes#killHung}. */
    default void killHung(Call call) throws HostException {}

    /** Fails every pending and future request to the volume. Returns false if the back end cannot do that. */
    default boolean cutOff(Call call) throws HostException {
        return false;
    }

    /** Returns the health check for a volume that is served directly from a block device. */
    static VolumeHealth ofDevice(Exec exec, Volume volume, Path device) {
        DiskProbe disk = new DiskProbe(exec, device);
        return (symptom, call) -> symptom == Symptom.FAILS ? disk.read(volume) : Optional.empty();
    }
}
