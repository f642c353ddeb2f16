package sfo.agent.group;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import sfo.agent.rules.saga.SagaState;
import sfo.agent.rules.saga.SagaViews;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Views;
import sfo.protocol.plan.Resource;

/** The requests that await an answer or progress from a group's actor, by request id. */
final class PendingRequests {
    private record Waiting(
            CompletableFuture<Answer> reply, Consumer<Progress> progress, Map<String, Views.StepView> shown) {}

    private final Map<String, Waiting> wishes = new HashMap<>();
    private final Map<String, CompletableFuture<String>> errors = new HashMap<>();

    String asks(CompletableFuture<Answer> reply, Consumer<Progress> progress) {
        String requestId = UUID.randomUUID().toString();
        wishes.put(requestId, new Waiting(reply, progress, new HashMap<>()));
        return requestId;
    }

    /** Registers a request whose reply is an error message, or the empty string on success. */
    String asks(CompletableFuture<String> reply) {
        String requestId = UUID.randomUUID().toString();
        errors.put(requestId, reply);
        return requestId;
    }

    CompletableFuture<String> error(String requestId) {
        return Optional.ofNullable(errors.remove(requestId)).orElseGet(CompletableFuture::new);
    }

    void answer(String requestId, Answer answer) {
        @Nullable Waiting who = wishes.remove(requestId);
        if (who != null) {
            who.reply().complete(answer);
        } else {
            error(requestId).complete(answer.text());
        }
    }

    void show(String requestId, Progress news) {
        @Nullable Waiting who = wishes.get(requestId);
        if (who != null) {
            who.progress().accept(news);
        }
    }

    /** Reports a saga's progress to the requester. Each change of a step is reported only once. */
    void moved(String requestId, String saga, SagaState state) {
        @Nullable Waiting who = wishes.get(requestId);
        if (who == null) {
            return;
        }
        // An undo or a resume continues an earlier saga, so do not report its old step results as progress.
        boolean inherited = who.shown().isEmpty()
                && (state.undo().isPresent() || state.ended().isPresent());
        for (Views.StepView step : SagaViews.steps(state)) {
            boolean news = !step.equals(who.shown().put(step.id(), step));
            Resource resource = state.plan().step(step.id()).orElseThrow().resource();
            boolean reverts = step.state().equals("undoing") || step.state().equals("undone");
            // Do not show the revert of a verification step, because that step changed nothing.
            boolean shown = reverts
                    ? !resource.isProof() && !(inherited && step.state().equals("undone"))
                    : !inherited && !step.state().equals("waiting");
            if (news && shown) {
                String title = reverts ? resource.reversal() : step.title();
                who.progress().accept(new Progress(saga, step.id(), title, step.state(), step.millis(), step.detail()));
            }
        }
    }
}
