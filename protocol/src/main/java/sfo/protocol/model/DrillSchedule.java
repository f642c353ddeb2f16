package sfo.protocol.model;

import java.time.Instant;

/**
 * The schedule of the standby's automatic drills.
 *
 * @param schedule a cron expression
 * @param zone the time zone of that expression
 * @param since when the schedule was set; scheduled times before that are ignored
 */
public record DrillSchedule(String schedule, String zone, Instant since) {}
