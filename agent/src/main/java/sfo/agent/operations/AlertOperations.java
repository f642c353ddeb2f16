package sfo.agent.operations;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import sfo.agent.rules.alert.ActiveAlert;

/** Lists alerts, and tests the channels that deliver them. */
public interface AlertOperations {
    /** @param error empty if the channel accepted the message */
    record Delivery(String channel, String error) {}

    /** The active alerts; empty if monitoring is not configured. */
    Optional<List<ActiveAlert>> active();

    /** The latest result of each channel that has been used since the agent started. */
    List<Delivery> deliveries();

    /** Sends one message through each channel, without a retry. */
    CompletionStage<List<Delivery>> test();
}
