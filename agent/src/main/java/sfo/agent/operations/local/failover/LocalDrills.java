package sfo.agent.operations.local.failover;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.agent.group.DrillRunner;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.DrillOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;

/** Runs drills on this appliance. */
public record LocalDrills(GroupsPart part, GroupAccess access) implements DrillOperations {
    @Override
    public CompletionStage<Answer> drill(String group, Requests.Operator by, Consumer<Progress> progress) {
        return access.ifKnown(
                group, known -> new DrillRunner(part.runner(), part.history(), access.self()).run(known, by, progress));
    }

    @Override
    public CompletionStage<Answer> previewDrill(String group) {
        return access.ifKnown(
                group,
                known -> completedFuture(new DrillRunner(part.runner(), part.history(), access.self()).preview(known)));
    }
}
