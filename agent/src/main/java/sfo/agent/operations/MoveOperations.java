package sfo.agent.operations;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.Reason;

/** Planned changes of where groups are served. Any member accepts them. */
public interface MoveOperations {
    /**
     * Hands the group over to another member. For a dry run, the answer's body is the plan that the active appliance
     * would revert to release the group.
     */
    CompletionStage<Answer> move(
            String group, String to, boolean dryRun, boolean force, Operator by, Consumer<Progress> progress);

    /** What the group's clients would lose in a move or an undo now. Empty if the active appliance does not answer. */
    CompletionStage<List<Reason>> costs(String group);

    /** Makes the active appliance the group's home. */
    CompletionStage<Answer> adopt(String group, boolean dryRun, Operator by);

    /** Starts or ends an appliance's maintenance in all of its groups. Starting it moves the groups away. */
    CompletionStage<Answer> maintenance(
            String appliance, boolean on, boolean dryRun, boolean force, Operator by, Consumer<Progress> progress);

    /**
     * Makes {@code to} the standby. Completes when its resync has finished, or has run long enough to estimate the
     * remaining time.
     *
     * @param acceptLoss whether writes that exist only on {@code to} may be discarded
     */
    CompletionStage<Answer> moveReplicas(
            String group, String to, boolean acceptLoss, Requests.Operator by, Consumer<Progress> progress);
}
