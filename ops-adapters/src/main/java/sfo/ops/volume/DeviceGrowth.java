package sfo.ops.volume;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Volume;

/** The part of a {@link Growth} that a back end implements: growing everything below the file system. */
public interface DeviceGrowth {
    /** Throws if the backing cannot hold the volume's size. */
    void check(String group, Volume volume, Call call) throws HostException;

    /** @param prepared the size of the previous preparation in bytes, or 0 if there was none */
    default void prepare(String group, Volume volume, long prepared, Call call) throws HostException {}

    /** Returns once the primary's device and its replica have the volume's size. */
    default void resize(String group, Volume volume, Growth.Replica replica, Call call) throws HostException {}
}
