package sfo.agent.rules.alert;

import java.time.Instant;

/** An {@link Alert} that was raised and has not cleared. */
public record ActiveAlert(Alert alert, Instant since) {}
