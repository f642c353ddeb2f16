package sfo.protocol.model;

import java.time.Instant;

/**
 * When the standby runs a drill by itself.
 *
 * @param schedule a cron expression
 * @param zone the time zone of that expression
 * @param since when it was set; no drill is due for an earlier time
 */
public record DrillSchedule(String schedule, String zone, Instant since) {}
