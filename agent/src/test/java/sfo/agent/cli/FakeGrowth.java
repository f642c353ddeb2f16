package sfo.agent.cli;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.agent.operations.GrowthOperations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;

/** Answers with the size that was asked for. */
final class FakeGrowth implements GrowthOperations {
    @Override
    public CompletionStage<Answer> growVolume(
            String group,
            String volume,
            long bytes,
            boolean dryRun,
            Requests.Operator by,
            Consumer<Progress> progress) {
        return completedFuture(Answer.done(group + "/" + volume + " " + bytes + (dryRun ? " dry run" : "")));
    }

    @Override
    public CompletionStage<Answer> growLun(String group, String target, int lun, long bytes, Requests.Operator by) {
        return completedFuture(Answer.done(target + "/" + lun + " " + bytes));
    }
}
