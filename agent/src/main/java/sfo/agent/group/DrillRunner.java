package sfo.agent.group;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.agent.failover.StepRunner;
import sfo.agent.history.History;
import sfo.agent.rules.drill.DrillRules;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.history.HistoryRules;
import sfo.agent.rules.member.core.Answers;
import sfo.ops.api.Drills;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Drill;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.plan.Plan;

/** Runs a drill on this appliance, for an operator or by the schedule. */
public record DrillRunner(StepRunner runner, History history, String self) {

    /** Refuses the drill, or says what it would do. */
    public Answer preview(GroupViews.Known known) {
        GroupDefinition group = known.state().definition().orElseThrow();
        List<Reason> against = DrillRules.against(known, self);
        if (!against.isEmpty() || runner.host().drills().isEmpty()) {
            return Answer.refused(
                    "cannot run a drill of group " + group.name()
                            + (against.isEmpty() ? ": embedded volumes cannot be copied" : ""),
                    against);
        }
        return Answer.done("A drill of group " + group.name() + " on " + self
                + " would mount copies of the replicas, start the servers without a network, read every share and LUN, and check"
                + " the file systems. Clients are not affected.\nNot tested:\n"
                + String.join("\n", DrillRules.untested(group)));
    }

    /** Runs the drill. The answer's body is a {@link Drill}, unless the drill was refused. */
    public CompletionStage<Answer> run(GroupViews.Known known, Requests.Operator by, Consumer<Progress> progress) {
        GroupDefinition group = known.state().definition().orElseThrow();
        Answer preview = preview(known);
        if (preview.exit() != ExitCode.DONE) {
            return completedFuture(preview);
        }
        Optional<Drills> drills = runner.host().drills();
        String name = drills.get().nameFor(group.name());
        Plan plan = DrillRules.plan(
                group,
                name,
                self,
                known.state().claim(),
                volume -> runner.host().mountPoint(name, volume).toString());
        Instant started = Instant.now();
        Runnable hide = history.showWhileRunning(HistoryRules.drill(group.name(), by, started, Optional.empty()));
        return runner.waiting(() -> {
                    Optional<Drill> report = drills.get().run(group, plan, DrillRules.untested(group), progress);
                    history.add(List.of(HistoryRules.drill(group.name(), by, started, report)));
                    return report.map(DrillRunner::answer)
                            .orElseGet(() -> Answers.busy(group.name(), "a drill or a failover"));
                })
                .whenComplete((_, _) -> hide.run());
    }

    private static Answer answer(Drill drill) {
        String subject = "the drill of group " + drill.group() + " on " + drill.appliance();
        return switch (drill.outcome()) {
            case PASSED -> Answer.done(subject + " passed", drill);
            case FAILED ->
                Answer.of(
                                ExitCode.ROLLED_BACK,
                                subject + " failed, so a failover would probably fail too. Clients were not affected.")
                        .with(drill);
            case INTERRUPTED, SKIPPED ->
                Answer.of(
                                ExitCode.BUSY,
                                subject
                                        + " was interrupted by a failover or by a change of the mirror, and proves nothing")
                        .with(drill);
        };
    }
}
