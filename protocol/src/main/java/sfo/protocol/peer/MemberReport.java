package sfo.protocol.peer;

import java.util.List;
import java.util.Optional;
import sfo.protocol.control.DeviceCounters;
import sfo.protocol.control.SnapshotView;
import sfo.protocol.control.Views;
import sfo.protocol.model.ResyncProgress;

/**
 * What only one member knows, for the dashboards of the others. Fields are append-only.
 *
 * @param url the address of the member's dashboard; empty if it listens only on loopback
 * @param volumes those that the member serves
 * @param lists absent if the caller already has the current ones, and during an operation
 */
public record MemberReport(String url, List<Reading> volumes, List<Views.ServiceView> services, Optional<Lists> lists) {
    public static final String PATH = "/report";

    /** @param revision that of the caller's lists; empty to have them read again */
    public record Request(String revision) {}

    /** @param generation that of the group's claim */
    public record Reading(
            String group,
            String volume,
            long generation,
            long usedBytes,
            long totalBytes,
            Optional<DeviceCounters> counters,
            Optional<ResyncProgress> resync) {}

    /**
     * The parts that have to be read from disks.
     *
     * @param problems why the snapshots are incomplete
     */
    public record Lists(
            String revision, List<Views.SagaView> history, List<SnapshotView> snapshots, List<String> problems) {}
}
