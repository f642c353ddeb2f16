package sfo.protocol.model;

import java.time.Instant;
import java.util.Optional;

/**
 * One run of an {@link AutoService}.
 *
 * @param appliance the appliance that ran it
 * @param ended empty while it runs, or if its end was never recorded
 * @param text a summary of the result or the error
 */
public record ServiceRun(String appliance, Instant started, Optional<Instant> ended, Outcome outcome, String text) {
    public enum Outcome {
        RUNNING,
        DONE,
        FAILED,
        /** The group moved, or the agent or appliance stopped, during the run. */
        INTERRUPTED
    }
}
