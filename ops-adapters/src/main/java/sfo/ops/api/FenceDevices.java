package sfo.ops.api;

/** Powers peers off and queries their power state. Each call ends within the configured timeout. */
public interface FenceDevices {
    /**
     * A fence device's response.
     *
     * @param off true only if a status query reported the appliance as off
     * @param detail the device's output, without secrets
     */
    record Finding(boolean off, String detail) {}

    /**
     * Queries the power state without changing it.
     *
     * @throws HostException if no device reports the state
     */
    Finding ask(String appliance) throws HostException;

    /**
     * Powers the appliance off, then queries the state. Only that query decides the result.
     *
     * @throws HostException as for {@link #ask}
     */
    Finding switchOff(String appliance) throws HostException;
}
