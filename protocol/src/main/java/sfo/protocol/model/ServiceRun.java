package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * One run of an {@link AutoService}.
 *
 * @param appliance the appliance that ran it
 * @param ended empty while it runs, or if its end was never recorded
 * @param text a summary of the result or the error
 * @param task what the service was defined to do, from {@link #taskOf}; empty if an older agent recorded the run
 * @param code the reason code, if the run was refused; otherwise empty
 */
public record ServiceRun(
        String appliance,
        Instant started,
        Optional<Instant> ended,
        Outcome outcome,
        String text,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) String task,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) String code) {
    public ServiceRun {
        task = Objects.requireNonNullElse(task, "");
        code = Objects.requireNonNullElse(code, "");
    }

    public ServiceRun(
            String appliance, Instant started, Optional<Instant> ended, Outcome outcome, String text, String task) {
        this(appliance, started, ended, outcome, text, task, "");
    }

    public ServiceRun(String appliance, Instant started, Optional<Instant> ended, Outcome outcome, String text) {
        this(appliance, started, ended, outcome, text, "");
    }

    /**
     * The service's kind, path and destination. A service shares its history with any earlier service of the same name,
     * and this text distinguishes their runs.
     */
    public static String taskOf(AutoService service) {
        return (service.kind() + " /" + service.path() + " " + service.destination()).strip();
    }

    ServiceRun withTask(String other) {
        return new ServiceRun(appliance, started, ended, outcome, text, other, code);
    }

    public enum Outcome {
        RUNNING,
        DONE,
        FAILED,
        /** The group moved, or the agent or appliance stopped, during the run. */
        INTERRUPTED
    }
}
