package sfo.agent.cli;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import sfo.agent.operations.AlertOperations;
import sfo.protocol.peer.Finding;

/** One active alert, and one channel that works. */
final class FakeAlerts implements AlertOperations {
    @Override
    public Optional<List<Finding>> findings() {
        return Optional.of(List.of(new Finding(
                "MONITORING_FAILED",
                "b",
                "CRITICAL",
                "the agent cannot determine its own state",
                "timeout",
                "sfo status",
                Instant.EPOCH,
                "b",
                true)));
    }

    @Override
    public CompletionStage<List<AlertOperations.Delivery>> test() {
        return completedFuture(List.of(new AlertOperations.Delivery("webhook chat.test", "")));
    }

    @Override
    public List<Delivery> deliveries() {
        return List.of();
    }
}
