package sfo.agent.rules.alert;

/**
 * A condition that needs an administrator. Its kind and subject identify it.
 *
 * @param subject an appliance, {@code GROUP} or {@code GROUP/NAME}
 * @param command what to type next, on the appliance that sent the alert
 */
public record Alert(Kind kind, String subject, Severity severity, String summary, String detail, String command) {
    public enum Severity {
        CRITICAL,
        WARNING,
        INFO
    }

    /** The names are part of the JSON that receivers get. */
    public enum Kind {
        APPLIANCE_DOWN(0),
        GROUP_NOT_SERVED(10),
        RESOURCE_FAILED(1),
        MIRROR_DEGRADED(15),
        FAILOVER_NOT_READY(30),
        VOLUME_FULL(0),
        QUOTA_FULL(0),
        QUOTA_NOT_ENFORCED(60),
        BACKUP_STALE(60),
        SERVICE_FAILED(0),
        /**
         * The delay spans two observations. After an outage, that gives an overdue service time for a short run before
         * an alert is raised.
         */
        SERVICE_OVERDUE(40),
        APPLIANCE_DUPLICATED(0),
        RAID_DEGRADED(0),
        BLOCKS_REPAIRED(0),
        BLOCKS_OVERWRITTEN(0),
        FILES_DAMAGED(0),
        DRILL_FAILED(0),
        AUTO_FAILOVER_STOPPED(0),
        AUTO_FAILOVER_UNAVAILABLE(30),
        CERTIFICATE_EXPIRING(0),
        MONITORING_FAILED(30),
        OPERATION_ENDED(0),
        TEST(0);

        /** How long the condition must last before the alert is raised, so that normal transitions raise no alert. */
        final int delaySeconds;

        Kind(int delaySeconds) {
            this.delaySeconds = delaySeconds;
        }
    }

    Alert as(Severity other) {
        return new Alert(kind, subject, other, summary, detail, command);
    }

    String key() {
        return kind + " " + subject;
    }
}
