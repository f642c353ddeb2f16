package sfo.agent.failover;

import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.protocol.events.SagaEvent;

/** Writes an operation's steps and their times to the agent's log. */
final class SagaLog {
    private static final Logger LOG = LoggerFactory.getLogger(FailoverSaga.class);

    private SagaLog() {}

    /** @param requested whether the resources are being stopped on request, as for a move, and not after a failure */
    static void write(String saga, SagaEvent event, boolean requested) {
        switch (event) {
            case SagaEvent.Opened e ->
                LOG.info(
                        "{}: {} begins for {}",
                        saga,
                        e.kind().name().toLowerCase(Locale.ROOT).replace("_", ""),
                        e.user());
            case SagaEvent.StepDone e -> LOG.info("{}: {} done in {} ms", saga, e.step(), e.millis());
            case SagaEvent.StepFailed e ->
                LOG.warn("{}: {} failed after {} ms: {}", saga, e.step(), e.millis(), e.why());
            case SagaEvent.TurnedBack e ->
                LOG.info("{}: {}: {}", saga, requested ? "stopping the group's resources" : "rolling back", e.why());
            case SagaEvent.StepUndone e -> LOG.info("{}: {} reverted in {} ms", saga, e.step(), e.millis());
            case SagaEvent.UndoGivenUp e ->
                LOG.warn("{}: undo abandoned, restarting the group's resources: {}", saga, e.why());
            default -> {}
        }
    }
}
