package sfo.agent.web;

import java.util.List;
import java.util.Locale;

/**
 * The gauges and counters of {@code /metrics}. Dashboards and alert rules depend on the names and labels, so they never change. Every
 * series also has the label {@code appliance}, which names the reporting appliance.
 */
enum Metric {
    OBSERVATION_TIMESTAMP_SECONDS("When the agent last determined the state that these metrics describe"),
    ALERT_ACTIVE("1 for each active alert of any member, and 0 while it clears", "kind", "subject", "severity"),
    ALERT_CHANNEL_UP(
            "1 if the last alert or heartbeat that this appliance sent to the channel was accepted", "channel"),
    MEMBER_UP("1 if the member is in the cluster and sends heartbeats", "member"),
    MEMBER_STATE("1 for the member's state in the cluster membership", "member", "state"),
    MEMBER_MAINTENANCE("1 if the member is in maintenance", "member"),
    GROUP_STATE("1 for the group's state on this appliance", "group", "state"),
    GROUP_ROLE("1 for this appliance's role in the group", "group", "role"),
    GROUP_SERVING("1 if this appliance serves the group and knows of no unavailable resource", "group"),
    GROUP_SERVED("1 if the active appliance, whichever it is, reports that clients can use every resource", "group"),
    GROUP_FAULT("1 for each part of the active appliance that fails its health probe", "group", "resource"),
    GROUP_CLAIM_GENERATION("The generation of the group's claim", "group"),
    FAILOVER_READY("1 if no finding would refuse a failover to this standby", "group"),
    FAILOVER_LOSSLESS("1 if a failover to this standby would proceed and lose no write", "group"),
    FAILOVER_REASONS("The number of readiness findings with this reason code", "group", "code", "weight"),
    AUTO_FAILOVER_ENABLED("1 if automatic failover is turned on", "group"),
    AUTO_FAILOVER_STOPPED("1 if automatic failover is turned on but has stopped itself", "group"),
    AUTO_FAILOVER_UNAVAILABLE(
            "1 if no automatic failover can start, for lack of the tie-breaker or of the replica vote", "group"),
    DRILL_SUCCESS("1 if the last drill on this standby passed", "group"),
    DRILL_TIMESTAMP_SECONDS("When the last drill on this standby began", "group"),
    DRILL_DURATION_SECONDS("How long the last drill on this standby took", "group"),
    UNIT_RUNNING("1 if the group's systemd unit is running on this active appliance", "group", "unit"),
    REPLICA_HOLDER("1 if the member is the active appliance or its standby, 0 if it is a spare", "group", "member"),
    REPLICA_STATE("1 for the volume's replication state on this appliance", "group", "volume", "state"),
    REPLICA_LAG_BYTES("The data that the replica is known to lack", "group", "volume"),
    REPLICA_LAG_SECONDS("The time since the replica last had every write", "group", "volume"),
    RESYNC_DONE_BYTES("The data that the current resync phase has processed", "group", "volume", "phase"),
    RESYNC_SIZE_BYTES("The data that the current resync phase must process", "group", "volume", "phase"),
    RESYNC_RATE_BYTES_PER_SECOND("The recent rate of the current resync phase", "group", "volume", "phase"),
    RAID_DEGRADED(
            "1 if an array or a pool below this appliance's copy of the volume has lost a disk", "group", "volume"),
    VOLUME_USED_BYTES("The used space of the mounted volume", "group", "volume"),
    VOLUME_SIZE_BYTES("The used space plus the space that clients can still use", "group", "volume"),
    VOLUME_READ_BYTES_TOTAL("The data read from the mounted volume's device", "group", "volume"),
    VOLUME_WRITTEN_BYTES_TOTAL("The data written to the mounted volume's device", "group", "volume"),
    VOLUME_REQUESTS_TOTAL("The reads and writes of the mounted volume's device", "group", "volume"),
    VOLUME_REQUEST_SECONDS_TOTAL("The sum of the durations of those reads and writes", "group", "volume"),
    BACKUP_VALID("1 if the newest config backup is valid", "source", "stored_on"),
    BACKUP_TIMESTAMP_SECONDS("When the newest config backup was made, if it is valid", "source", "stored_on"),
    SERVICE_LAST_RUN_SUCCESS("1 if the last finished run of the job succeeded", "group", "service"),
    SERVICE_LAST_SUCCESS_TIMESTAMP_SECONDS("When the last successful run of the job began", "group", "service"),
    SERVICE_OVERDUE("1 if the snapshot or copy of the enabled job is overdue", "group", "service"),
    OPERATION_IN_PROGRESS("1 while an operation on the group is open", "group"),
    OPERATION_DURATION_SECONDS("The duration of the last operation of this kind", "group", "operation"),
    OPERATION_END_TIMESTAMP_SECONDS("When the last operation of this kind ended", "group", "operation"),
    OPERATION_SUCCESS("1 if the last operation of this kind succeeded", "group", "operation"),
    CERTIFICATE_EXPIRY_TIMESTAMP_SECONDS("When the certificate expires", "certificate");

    private final String help;
    /** The label names, separated by commas, because the fields of an enum must be of immutable types. */
    private final String labels;

    Metric(String help, String... labels) {
        this.help = help;
        this.labels = String.join(",", labels);
    }

    String fullName() {
        return "sfo_" + name().toLowerCase(Locale.ROOT);
    }

    boolean isCounter() {
        return name().endsWith("_TOTAL");
    }

    String help() {
        return help;
    }

    List<String> labels() {
        return labels.isEmpty() ? List.of() : List.of(labels.split(",", -1));
    }
}
