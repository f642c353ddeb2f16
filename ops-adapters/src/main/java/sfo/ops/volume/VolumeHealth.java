package sfo.ops.volume;

import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Volume;

/** What a back end can find out and do below the file system of one volume. No method waits long for a hung part. */
public interface VolumeHealth {
    /** What the write probe of a served volume has seen. */
    enum Symptom {
        /** There is no probe, so only what shows without I/O counts. */
        UNUSED,
        NONE,
        FAILS,
        /** Requests to the volume's device do not end. */
        HANGS,
        /** The volume could not be released, and no probe shows whether it has pending requests. */
        STUCK
    }

    /** The disk or daemon that has failed, if any. */
    Optional<Fault> diagnose(Symptom symptom, Call call) throws HostException;

    /** Whether writes are waiting on purpose, for the replica or for the vote. */
    default boolean waitsForReplica() {
        return false;
    }

    /** Whether requests are waiting on purpose, because the disk has failed one and a handover may follow. */
    default boolean holdsError() {
        return false;
    }

    /** Holds no more errors until the group is served again. Call once no client can see them. */
    default void passErrors() throws HostException {}

    /** The name of the volume's disk in messages. */
    default Optional<Path> disk() {
        return Optional.empty();
    }

    /** See {@link sfo.ops.api.HealthProbes#killHung}. */
    default void killHung(Call call) throws HostException {}

    /** Fails every pending and future request to the volume, and returns whether it can do that. */
    default boolean cutOff(Call call) throws HostException {
        return false;
    }

    /** For a volume that is served directly from a block device. */
    static VolumeHealth ofDevice(Exec exec, Volume volume, Path device) {
        DiskProbe disk = new DiskProbe(exec, device);
        return (symptom, call) -> symptom == Symptom.FAILS ? disk.read(volume) : Optional.empty();
    }
}
