package sfo.agent.rules.member.handover;

import java.util.Optional;
import sfo.protocol.model.Claim;

/**
 * The receiver's state.
 *
 * @param request the last request for a permit; only a permit that answers this request is accepted
 * @param giver the appliance that granted the last permit
 */
public record ReceiverMemory(Optional<Request> request, Optional<String> giver) {
    public static final ReceiverMemory EMPTY = new ReceiverMemory(Optional.empty(), Optional.empty());

    /**
     * @param sentAt when the request was sent, by the monotonic clock; the permit's validity counts from this time
     */
    public record Request(String giver, Claim claim, String nonce, long sentAt) {}
}
