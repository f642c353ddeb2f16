package sfo.agent.operations;

import java.util.List;
import java.util.concurrent.CompletionStage;
import sfo.protocol.peer.ForwardedCommand;
import sfo.protocol.peer.RemoteCommand;

/** Requests to the agents of other appliances. */
public interface PeerOperations {
    enum Outcome {
        ANSWERED,
        UNREACHABLE,
        /** The agent's release cannot run commands for other appliances. */
        TOO_OLD
    }

    /** A peer's reply. If the peer did not answer, the output's error text says why. */
    record Reply(String appliance, Outcome outcome, RemoteCommand.Output output) {}

    /** This appliance's name. */
    String self();

    /** The names of all other appliances, including witnesses. */
    List<String> others();

    /** Runs a command on another appliance, which refuses it unless it is read-only. Completes within 15 s. */
    CompletionStage<Reply> run(String appliance, RemoteCommand command);

    /**
     * Sends a request of a forwarded command to another agent. Fails with a message for the operator if that agent does
     * not answer within 15 s, or runs a release without forwarding.
     */
    CompletionStage<ForwardedCommand.Events> forward(String appliance, ForwardedCommand request);
}
