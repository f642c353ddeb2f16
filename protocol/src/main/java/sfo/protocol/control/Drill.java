package sfo.protocol.control;

import java.time.Instant;
import java.util.List;

/**
 * The result of a drill.
 *
 * @param millis the drill's duration, including the clean-up
 * @param untested the prerequisites of a failover that this drill could not test
 */
public record Drill(
        String group,
        String appliance,
        Outcome outcome,
        Instant started,
        long millis,
        List<Check> checks,
        List<String> untested) {
    public enum Outcome {
        PASSED,
        FAILED,
        /** The check did not run because a prerequisite failed. A whole drill never has this outcome. */
        SKIPPED,
        /** A failover or a change to the mirror ended the drill early. The drill neither passed nor failed. */
        INTERRUPTED
    }

    /** @param detail the error, or empty */
    public record Check(String title, Outcome outcome, long millis, String detail) {}

    public List<Check> failures() {
        return checks.stream()
                .filter(check -> check.outcome() == Outcome.FAILED)
                .toList();
    }
}
