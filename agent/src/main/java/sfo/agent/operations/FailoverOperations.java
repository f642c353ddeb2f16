package sfo.agent.operations;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;

/** Checks, runs and reviews failovers and their recovery. */
public interface FailoverOperations {

    CompletionStage<Answer> check(String group);

    /** The body is a {@link Views.PlanView}. */
    CompletionStage<Answer> plan(String group, boolean undo);

    /** Completes when the saga ends. The saga continues even if the caller stops waiting. */
    CompletionStage<Answer> failover(Requests.Failover failover, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> undo(Requests.Undo undo, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> resume(
            String group,
            List<String> skip,
            Optional<String> override,
            boolean acceptLoss,
            Requests.Operator by,
            Consumer<Progress> progress);

    CompletionStage<Answer> resolve(String group, Requests.Operator by);

    /** The body is a list of {@link Views.SagaView}, newest first. */
    CompletionStage<Answer> history(Optional<String> group);

    /** The body is a {@link Views.CheckpointView}. */
    CompletionStage<Answer> checkpoint(String group);

    /** The rows that the members share, newest first. Unlike {@link #history}, this reads no disk. */
    List<Views.SagaView> sharedHistory();

    /** Records a command that has ended. */
    void addToHistory(Views.SagaView command);
}
