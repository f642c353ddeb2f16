package sfo.agent.cli;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import sfo.agent.operations.AlertOperations;
import sfo.agent.rules.alert.ActiveAlert;
import sfo.agent.rules.alert.AlertRules;

/** One active alert, and one channel that works. */
final class FakeAlerts implements AlertOperations {
    @Override
    public Optional<List<ActiveAlert>> active() {
        return Optional.of(List.of(new ActiveAlert(AlertRules.monitoringFailed("b", "timeout"), Instant.EPOCH)));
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
