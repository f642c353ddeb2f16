package sfo.agent.operations;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;

/** Join tokens. Both operations are refused unless this appliance has the CA's key. */
public interface TokenOperations {
    /**
     * The body of a successful answer is a {@code JoinToken.Issued}.
     *
     * @param replaces a known peer that may join again with a new key
     */
    CompletionStage<Answer> create(Duration validity, Optional<String> replaces, Requests.Operator operator);

    CompletionStage<Answer> revokeAll(Requests.Operator operator);
}
