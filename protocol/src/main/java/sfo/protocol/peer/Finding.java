package sfo.protocol.peer;

import java.time.Instant;

/**
 * An active alert, as members tell it to each other and show it. Fields are append-only. The kind and the severity are
 * text, so that those of a later release are shown too.
 *
 * @param appliance the one that raised it, and on which the command is to be run
 * @param clearing whether its condition has ended, and it stays raised only in case that returns
 */
public record Finding(
        String kind,
        String subject,
        String severity,
        String summary,
        String detail,
        String command,
        Instant since,
        String appliance,
        boolean clearing) {}
