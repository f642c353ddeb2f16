package sfo.agent.rules.member.handover;

import java.util.Optional;
import sfo.protocol.model.Claim;

/**
 * The receiver's state.
 *
 * @param request the last request for a permit; a permit that does not answer it is refused
 * @param giver the appliance that granted the last permit
 */
public record ReceiverMemory(Optional<Request> request, Optional<String> giver) {
    public static final ReceiverMemory EMPTY = new ReceiverMemory(Optional.empty(), Optional.empty());

    /** @param sentAt by the monotonic clock; the permit's validity starts here */
    public record Request(String giver, Claim claim, String nonce, long sentAt) {}
}
