package sfo.agent.operations.local.failover;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import sfo.agent.group.DrillRunner;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.DrillOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.definition.Timetable;
import sfo.agent.rules.drill.DrillRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.DrillSchedule;
import sfo.protocol.model.GroupDefinition;

/** Runs drills on this appliance, and stores their schedule in the group's definition. */
public record LocalDrills(GroupsPart part, GroupAccess access) implements DrillOperations {
    @Override
    public CompletionStage<Answer> drill(String group, Consumer<Progress> progress) {
        return access.ifKnown(group, known -> new DrillRunner(part.runner(), access.self()).run(known, progress));
    }

    @Override
    public CompletionStage<Answer> previewDrill(String group) {
        return access.ifKnown(
                group, known -> completedFuture(new DrillRunner(part.runner(), access.self()).preview(known)));
    }

    @Override
    public CompletionStage<Answer> scheduleDrills(String group, Optional<DrillSchedule> schedule, Operator by) {
        UnaryOperator<GroupDefinition> change = d -> d.withDrills(schedule);
        String done = schedule.flatMap(it -> Timetable.next(it.schedule(), it.zone(), it.since()))
                .map(next -> "the standby of group " + group + " runs its next drill at " + next)
                .orElse("group " + group + " has no scheduled drills");
        return access.ifPossible(
                group,
                change,
                now -> schedule.isEmpty() || DrillRules.unsupported(now).isEmpty()
                        ? access.change(group, change, done, by)
                        : completedFuture(Answer.refused(
                                "cannot schedule drills of group " + group + ". No changes were made.",
                                DrillRules.unsupported(now))));
    }
}
