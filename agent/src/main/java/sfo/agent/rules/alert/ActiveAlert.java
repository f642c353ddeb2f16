package sfo.agent.rules.alert;

import java.time.Instant;

/** An {@link Alert} that was raised and has not cleared. */
public record ActiveAlert(
        @com.fasterxml.jackson.annotation.JsonUnwrapped Alert alert, Instant since) {}
