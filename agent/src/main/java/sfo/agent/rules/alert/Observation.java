package sfo.agent.rules.alert;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.control.DeviceCounters;
import sfo.protocol.control.Views;

/**
 * A snapshot of this appliance's state, for alerts, metrics and the dashboard.
 *
 * @param down the appliances that send no heartbeats
 * @param readiness by group; a group is missing if this appliance is its witness or an operation is in progress
 * @param usage the space usage of the responding volumes that are mounted here
 * @param operations the last rows of each group's last two sagas on this appliance
 */
public record Observation(
        Instant at,
        Views.StatusView status,
        List<String> down,
        Map<String, Views.CheckView> readiness,
        List<Views.ServiceView> services,
        List<VolumeUsage> usage,
        List<Views.SagaView> operations,
        Instant certificateExpiry,
        Instant authorityExpiry) {
    /** @param totalBytes the used space plus the space that clients can still use */
    public record VolumeUsage(
            String group, String volume, long usedBytes, long totalBytes, Optional<DeviceCounters> counters) {}
}
