package sfo.agent.operations;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import sfo.protocol.peer.Finding;

/** Lists alerts, and tests the channels that deliver them. */
public interface AlertOperations {
    /** @param error empty if the channel accepted the message */
    record Delivery(String channel, String error) {}

    /** The active alerts of all members; empty if there are none and monitoring is not configured. */
    Optional<List<Finding>> findings();

    /** The latest result of each channel that has been used since the agent started. */
    List<Delivery> deliveries();

    /** Sends one message through each channel, without a retry. */
    CompletionStage<List<Delivery>> test();
}
