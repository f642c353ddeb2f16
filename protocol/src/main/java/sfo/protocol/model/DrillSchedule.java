package sfo.protocol.model;

import java.time.Instant;

/**
 * The schedule of the standby's automatic drills.
 *
 * @param schedule a cron expression
 * @param zone the time zone of that expression
 * @param since when it was set; no drill is due for an earlier time
 */
public record DrillSchedule(String schedule, String zone, Instant since) {}
