package sfo.agent.cli;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import sfo.agent.join.JoinToken;
import sfo.agent.operations.TokenOperations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;

/** Accepts every request. */
final class FakeTokens implements TokenOperations {
    @Override
    public CompletionStage<Answer> create(Duration validity, Optional<String> replaces, Requests.Operator operator) {
        return CompletableFuture.completedFuture(
                Answer.done("", new JoinToken.Issued("TOKEN", FakeOperations.NOW.plus(validity))));
    }

    @Override
    public CompletionStage<Answer> revokeAll(Requests.Operator operator) {
        return CompletableFuture.completedFuture(Answer.done("Revoked 0 tokens."));
    }
}
