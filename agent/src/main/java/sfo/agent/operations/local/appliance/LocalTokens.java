package sfo.agent.operations.local.appliance;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.join.JoinService;
import sfo.agent.join.JoinToken;
import sfo.agent.operations.TokenOperations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;

/** Issues and revokes join tokens. */
public record LocalTokens(Optional<JoinService> service) implements TokenOperations {
    private static final Logger log = LoggerFactory.getLogger(LocalTokens.class);

    private interface Work {
        Answer with(JoinService service) throws IOException;
    }

    @Override
    public CompletionStage<Answer> create(Duration validity, Optional<String> replaces, Requests.Operator operator) {
        return run(issuer -> {
            JoinToken.Issued issued = issuer.issue(validity, replaces);
            log.info("{} created a join token that expires at {}", operator, issued.expires());
            return Answer.done("", issued);
        });
    }

    @Override
    public CompletionStage<Answer> revokeAll(Requests.Operator operator) {
        return run(issuer -> {
            int revoked = issuer.revokeAll();
            log.info("{} revoked all join tokens", operator);
            return Answer.done("Revoked " + revoked + (revoked == 1 ? " token." : " tokens."));
        });
    }

    private CompletionStage<Answer> run(Work work) {
        if (service.isEmpty()) {
            return CompletableFuture.completedFuture(Answer.refused(
                    "This appliance does not issue join tokens. Run the command on the appliance whose settings have"
                            + " join.authority-key, normally the first one.",
                    List.of()));
        }
        return CompletableFuture.supplyAsync(() -> {
            try {
                return work.with(service.orElseThrow());
            } catch (IOException e) {
                return Answer.refused(
                        "Cannot change the join tokens: " + e.getMessage() + ". No changes were made.", List.of());
            }
        });
    }
}
