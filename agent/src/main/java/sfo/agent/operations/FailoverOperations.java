package sfo.agent.operations;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Share;

/** Checks, runs and reviews failovers and their recovery. */
public interface FailoverOperations {

    CompletionStage<Answer> check(String group);

    /** The body is a {@link Views.PlanView}. */
    CompletionStage<Answer> plan(String group, boolean undo);

    /** Ends when the saga has ended; it goes on whether or not anyone listens. */
    CompletionStage<Answer> failover(Requests.Failover failover, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> undo(Requests.Undo undo, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> resume(String group, List<String> skip, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> resolve(String group, Requests.Operator by);

    /** The body is a list of {@link Views.SagaView}, newest first. */
    CompletionStage<Answer> history(Optional<String> group);

    /** The body is a {@link Views.CheckpointView}. */
    CompletionStage<Answer> checkpoint(String group);
}
