package sfo.agent.operations.local.failover;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;
import sfo.agent.group.GroupMember;
import sfo.agent.group.GroupsPart;
import sfo.agent.journal.Journal;
import sfo.agent.monitor.ActionLog;
import sfo.agent.operations.FailoverOperations;
import sfo.agent.operations.local.access.Discovery;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.access.HealthChecks;
import sfo.agent.operations.local.access.Stages;
import sfo.agent.operations.local.snapshot.LocalSnapshots;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.readiness.UndoRules;
import sfo.agent.runtime.AgentContext;
import sfo.ops.api.HostException;
import sfo.ops.volume.Comparison;
import sfo.ops.volume.repair.RepairLog;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/** Passes failover and recovery requests to the group's actor, and adds the findings of host probes to its answers. */
public record LocalFailovers(
        AgentContext agent,
        GroupsPart part,
        GroupAccess access,
        HealthChecks health,
        Discovery discovery,
        ActionLog actions)
        implements FailoverOperations {
    private static final Duration LOOK = GroupAccess.LOOK;

    @Override
    public CompletionStage<Answer> check(String group) {
        return discovery.beside(
                group,
                access.wish(group, new OperatorRequest.Check(), GroupAccess::unseen)
                        .thenCompose(checked -> health.withFindings(checked, true)));
    }

    @Override
    public CompletionStage<Answer> plan(String group, boolean undo) {
        return discovery.beside(
                group,
                access.wish(group, new OperatorRequest.ShowPlan(undo), GroupAccess::unseen)
                        .thenCompose(plan -> undo && plan.exit() == ExitCode.DONE
                                ? health.undoObstacles(group, false).thenApply(plan::besides)
                                : CompletableFuture.completedFuture(plan)));
    }

    @Override
    public CompletionStage<Answer> failover(Requests.Failover failover, Operator by, Consumer<Progress> progress) {
        return discovery.beside(
                failover.group(),
                access.wish(failover.group(), new OperatorRequest.Failover(failover, by), progress)
                        .thenCompose(answer -> failover.dryRun() && answer.exit() == ExitCode.DONE
                                ? health.withOwnFindings(failover.group(), answer)
                                : health.withOffline(failover.group(), answer)));
    }

    @Override
    public CompletionStage<Answer> undo(Requests.Undo undo, Operator by, Consumer<Progress> progress) {
        return access.ifKnown(undo.group(), known -> {
            boolean atHome = known.state().definition().orElseThrow().home().equals(access.self());
            if (undo.dryRun() || atHome || known.state().openOperation().isPresent()) {
                return submit(undo, by, progress);
            }
            return health.undoObstacles(undo.group(), undo.force()).thenCompose(found -> {
                // Ignore HOME_SILENT and HOME_BUSY here, because the group's actor checks both.
                List<Reason> refusing = UndoRules.refusing(found, Optional.empty(), true).stream()
                        .filter(ReasonCode.anyOf(ReasonCode.HOME_SILENT, ReasonCode.HOME_BUSY)
                                .negate())
                        .toList();
                return refusing.isEmpty()
                        ? submit(undo, by, progress)
                                .thenApply(answer -> answer.exit() == ExitCode.DONE
                                        ? answer.besides(found.stream()
                                                .filter(reason -> reason.weight() == Reason.Weight.WARNS)
                                                .toList())
                                        : answer)
                        : CompletableFuture.completedFuture(
                                Answer.refused("The undo would fail. No changes were made.", refusing));
            });
        });
    }

    private CompletionStage<Answer> submit(Requests.Undo undo, Operator by, Consumer<Progress> progress) {
        return access.wish(undo.group(), new OperatorRequest.Undo(undo, by), progress)
                .thenCompose(answer -> undo.dryRun() && answer.exit() == ExitCode.DONE
                        ? health.undoObstacles(undo.group(), undo.force())
                                .thenApply(found -> UndoRules.refusing(found, Optional.empty(), true)
                                                .isEmpty()
                                        ? answer.besides(found)
                                        : Answer.refused("The undo would fail. No changes were made.", found))
                        : CompletableFuture.completedFuture(answer));
    }

    @Override
    public CompletionStage<Answer> resume(
            String group,
            List<String> skip,
            Optional<String> override,
            boolean acceptLoss,
            Operator by,
            Consumer<Progress> progress) {
        return access.wish(group, new OperatorRequest.Resume(by, skip, override, false, acceptLoss), progress)
                .thenCompose(answer -> health.withOffline(group, answer));
    }

    @Override
    public CompletionStage<Answer> resolve(String group, Operator by) {
        return access.wish(group, new OperatorRequest.Resolve(by), GroupAccess::unseen)
                .thenApplyAsync(this::clearRepairWarning);
    }

    /**
     * Clears the journal repair warning after a successful resolve, with which the operator has dealt with any lost
     * events.
     */
    private Answer clearRepairWarning(Answer resolved) {
        if (resolved.exit() == ExitCode.DONE && agent.journalRepair().isPresent()) {
            try {
                Journal.acknowledgeRepair(agent.settings().data());
            } catch (IOException e) {
                LoggerFactory.getLogger(LocalFailovers.class)
                        .warn(
                                "failed to clear the journal repair warning, so it will be shown again: {}",
                                e.toString());
            }
        }
        return resolved;
    }

    @Override
    public List<Views.SagaView> sharedHistory() {
        return part.history().list(List.of());
    }

    @Override
    public void addToHistory(Views.SagaView command) {
        part.history().add(List.of(command));
    }

    @Override
    public CompletionStage<Answer> history(Optional<String> group) {
        return access.names()
                .thenCompose(known -> group.isEmpty() || known.contains(group.get())
                        ? historyOf(group)
                        : CompletableFuture.completedFuture(GroupAccess.unknown(group.get(), known)));
    }

    private CompletionStage<Answer> historyOf(Optional<String> group) {
        return access.snapshots().thenCompose(all -> {
            List<CompletableFuture<List<Views.SagaView>>> sagas = new ArrayList<>();
            sagas.add(CompletableFuture.completedFuture(actions.rows()));
            for (GroupViews.Known s : all) {
                String name = s.state().definition().map(GroupDefinition::name).orElse("");
                if (group.isEmpty() || group.get().equals(name)) {
                    for (String saga : s.state().history()) {
                        sagas.add(access.ask(name, rows -> new GroupMember.ShowSaga(saga, rows)));
                    }
                    s.state().definition().stream()
                            .filter(definition -> definition.members().contains(access.self()))
                            .flatMap(definition -> definition.volumes().stream())
                            .forEach(volume -> sagas.add(part.runner()
                                    .blocking(() -> repairsOf(name, volume))
                                    .toCompletableFuture()));
                    if (s.state().claim().appliance().equals(access.self())) {
                        s.state().definition().stream()
                                .flatMap(definition -> definition.volumes().stream())
                                .forEach(volume -> sagas.add(LocalSnapshots.history(part.host(), name, volume.name())));
                    }
                }
            }
            return Stages.all(sagas)
                    .orTimeout(LOOK.toMillis(), TimeUnit.MILLISECONDS)
                    .thenApply(rows -> rows.stream().flatMap(List::stream).toList())
                    .thenApply(local -> listed(local, group))
                    .thenApply(views ->
                            Answer.done(views.size() == 1 ? "1 operation" : views.size() + " operations", views));
        });
    }

    /** Also shares the local rows that nothing has added yet, such as repairs and the operations of older releases. */
    private List<Views.SagaView> listed(List<Views.SagaView> local, Optional<String> group) {
        part.history().add(local);
        return part.history().list(local).stream()
                .filter(row ->
                        row.group().isEmpty() || group.map(row.group()::equals).orElse(true))
                .toList();
    }

    private List<Views.SagaView> repairsOf(String group, Volume volume) {
        try {
            Optional<Comparison.LocalCopy> copy = part.host().mirror().localCopy(group, volume);
            return copy.isEmpty() ? List.of() : new RepairLog(copy.get()).history();
        } catch (HostException e) {
            LoggerFactory.getLogger(LocalFailovers.class)
                    .warn("The history omits the repairs of {}/{}: {}", group, volume.name(), e.getMessage());
            return List.of();
        }
    }

    @Override
    public CompletionStage<Answer> checkpoint(String group) {
        return access.names()
                .thenCompose(known -> known.contains(group)
                        ? checkpointOf(group)
                        : CompletableFuture.completedFuture(GroupAccess.unknown(group, known)));
    }

    private CompletionStage<Answer> checkpointOf(String group) {
        return access.snapshot(group).thenCompose(s -> {
            List<String> operations = s.state().operations();
            if (operations.isEmpty()) {
                return CompletableFuture.completedFuture(
                        Answer.of(ExitCode.USAGE, "group \"" + group + "\" has no checkpoint on " + access.self()));
            }
            return access.ask(group, reply -> new GroupMember.ShowCheckpoint(operations.getLast(), reply));
        });
    }
}
