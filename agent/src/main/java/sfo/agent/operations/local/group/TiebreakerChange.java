package sfo.agent.operations.local.group;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import sfo.agent.failover.StepRunner;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.agent.tiebreaker.Tiebreakers;
import sfo.ops.api.HostException;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.peer.TiebreakerRequest.Login;

/** Introduces a tie-breaker only after it has passed its test on every member. */
record TiebreakerChange(Tiebreakers tiebreakers, StepRunner runner, GroupAccess access) {
    CompletionStage<Answer> make(
            GroupDefinition group, Optional<Login> login, Supplier<CompletionStage<Answer>> change) {
        Tiebreaker share = group.tiebreaker().orElseThrow();
        return runner.waiting(() -> {
            List<Reason> obstacles = obstacles(group, login);
            if (!obstacles.isEmpty()) {
                return Answer.refused(
                        "cannot give group " + group.name() + " this tie-breaker. No changes were made.", obstacles);
            }
            if (login.isPresent()) {
                tiebreakers.logins().store(share, login.get());
            }
            Answer answer = change.get().toCompletableFuture().join();
            if (answer.exit() != ExitCode.DONE && answer.exit() != ExitCode.NEEDS_ATTENTION) {
                tiebreakers.logins().forget(share);
            }
            return answer;
        });
    }

    private List<Reason> obstacles(GroupDefinition group, Optional<Login> login) {
        // A departing witness counts too, because it stores and passes on the definition during the change.
        List<Reason> older = access.survey(List.copyOf(group.voters())).toCompletableFuture().join().stream()
                .flatMap(survey -> Prerequisites.toVote(group, survey).stream())
                .toList();
        if (!older.isEmpty()) {
            return older;
        }
        Stream<GroupDefinition> existing = access.definitions().toCompletableFuture().join().stream();
        try {
            tiebreakers.test(
                    group, login, Stream.concat(Stream.of(group), existing).toList());
            return List.of();
        } catch (HostException e) {
            return List.of(ReasonCode.TIEBREAKER_UNUSABLE.blocks(
                    String.valueOf(e.getMessage()),
                    "both members need write access to one share on a third machine"
                            + (login.isEmpty() ? "; if it needs a login, add --tiebreaker-credentials FILE" : "")));
        }
    }
}
