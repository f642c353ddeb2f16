package sfo.ops.volume;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/** This appliance's part in planning a managed DRBD resource and sharing its secret. */
public interface DrbdProvider {
    /** Throws if DRBD is not installed or {@code device} is not a block device. Changes nothing. */
    ManagedDrbd.Survey survey(String device, Call call) throws HostException;

    /** The volume's secret, which is generated and stored on first use. */
    ManagedDrbd.Secret secret(String group, Volume volume) throws HostException;

    /** Throws unless this appliance could run the resource on the device that the built-in mirror is using. */
    default void checkConvertible(String group, Volume volume, Call call) throws HostException {
        throw new HostException("this appliance cannot convert volumes");
    }

    void storeSecret(String group, Volume volume, ManagedDrbd.Secret secret) throws HostException;
}
