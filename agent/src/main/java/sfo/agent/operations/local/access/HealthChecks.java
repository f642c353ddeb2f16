package sfo.agent.operations.local.access;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import sfo.agent.backup.Backups;
import sfo.agent.group.Failures;
import sfo.agent.group.GroupsPart;
import sfo.agent.rules.definition.SkipRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.group.PassedChecks;
import sfo.agent.rules.group.SurveyRules;
import sfo.agent.rules.readiness.CheckVerdict;
import sfo.agent.rules.readiness.HostRules;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.agent.rules.readiness.ReleaseRules;
import sfo.agent.rules.readiness.UndoRules;
import sfo.ops.api.Call;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Adds the results of host probes to the answers of the group's actor. */
public final class HealthChecks {
    private static final Duration LIMIT = Duration.ofSeconds(2);

    private final GroupsPart part;
    private final GroupAccess access;

    /**
     * The latest probe of each group. Only one runs per group at a time, so that a hung volume blocks only one thread.
     */
    private final Map<String, CompletableFuture<List<Reason>>> probes = new ConcurrentHashMap<>();

    public HealthChecks(GroupsPart part, GroupAccess access) {
        this.part = part;
        this.access = access;
    }

    /** Finds the resources of a locally served group that clients cannot use. */
    public CompletableFuture<List<Reason>> unusable(GroupViews.Known known) {
        if (known.standing() != Standing.HOLDS || known.state().openOperation().isPresent()) {
            return completedFuture(List.of());
        }
        List<String> skipped = known.state().skipped();
        GroupDefinition group = SkipRules.without(known.state().definition().orElseThrow(), skipped);
        return probes.compute(
                        group.name(),
                        (name, running) -> running != null && !running.isDone()
                                ? running
                                : part.runner()
                                        .blocking(() -> part.host().unusable(group, Call.within(LIMIT)))
                                        .toCompletableFuture())
                .exceptionally(e -> incomplete(Failures.why(e)))
                .completeOnTimeout(
                        incomplete("timed out waiting for the group's volumes"),
                        LIMIT.toMillis(),
                        TimeUnit.MILLISECONDS)
                .thenApply(found -> Stream.concat(found.stream(), SkipRules.reasons(group.name(), skipped).stream())
                        .toList());
    }

    /** Finds what weakens the group's guarantees on this appliance. Does not wait for a check that is in progress. */
    public CompletableFuture<List<Reason>> foundations(GroupViews.Known known) {
        GroupDefinition group = known.state().definition().orElseThrow();
        boolean served = known.standing() == Standing.HOLDS;
        return part.runner()
                .blocking(() -> part.host().probeFoundations(group, served, Call.within(Duration.ZERO)))
                .toCompletableFuture()
                .exceptionally(e -> incomplete(Failures.why(e)))
                .completeOnTimeout(
                        incomplete("timed out checking the servers' builds"), LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .thenCombine(
                        undelivered(known),
                        (found, backup) ->
                                Stream.concat(found.stream(), backup.stream()).toList());
    }

    /** Warns on the active appliance if its backups do not arrive. A member that is down is reported otherwise. */
    private CompletableFuture<List<Reason>> undelivered(GroupViews.Known known) {
        boolean applies = known.standing() == Standing.HOLDS
                && known.state().definition().orElseThrow().members().stream()
                        .anyMatch(member ->
                                !member.equals(access.self()) && known.heard().contains(member));
        if (!applies) {
            return completedFuture(List.of());
        }
        CompletableFuture<List<Reason>> answer = new CompletableFuture<>();
        part.backups().tell(new Backups.Undelivered(answer));
        return answer.completeOnTimeout(
                incomplete("timed out checking the config backups"), LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Adds the findings of this appliance's survey to the answer of a failover's dry run. */
    public CompletionStage<Answer> withOwnFindings(String name, Answer answer) {
        return access.snapshot(name).thenCompose(known -> {
            GroupDefinition group = known.state().definition().orElseThrow();
            return access.survey(List.of(access.self()), false, Optional.of(group))
                    .thenApply(surveys -> answer.besides(surveys.stream()
                            .flatMap(own -> SurveyRules.forFailover(group, own, answer.reasons()).stream())
                            .toList()));
        });
    }

    private List<Reason> incomplete(String why) {
        return List.of(HostRules.incomplete(access.self(), why));
    }

    /** Adds findings about offline resources to the answer of a successful command. */
    public CompletionStage<Answer> withOffline(String group, Answer answer) {
        if (answer.exit() != ExitCode.DONE) {
            return completedFuture(answer);
        }
        return access.snapshot(group)
                .thenCompose(known -> unusable(known)
                        .thenApply(found -> Stream.concat(found.stream(), maintenance(known))
                                .toList()))
                .exceptionally(e -> incomplete(Failures.why(e)))
                .thenApply(found -> !ReasonCode.RESOURCE_OFFLINE.isIn(found)
                        ? answer.besides(found)
                        : new Answer(
                                        answer.exit(),
                                        answer.text() + "; DEGRADED: some resources are offline",
                                        answer.reasons(),
                                        answer.body())
                                .besides(found));
    }

    /** Warns if this appliance is in maintenance. Maintenance does not block a failover. */
    private Stream<Reason> maintenance(GroupViews.Known known) {
        return known.state().definition().stream()
                .filter(group -> known.standing() == Standing.HOLDS
                        && group.maintenance().contains(access.self()))
                .flatMap(group -> MaintenanceRules.warnings(group, access.self()).stream());
    }

    /**
     * Adds the findings of all responding members to the answer of {@code sfo check}.
     *
     * @param destinations whether the members log in to the destinations of jobs. A periodic check does not,
     *     because repeated failures can get an appliance banned there
     */
    public CompletionStage<Answer> withFindings(Answer answer, boolean destinations) {
        if (!(answer.body().orElse("") instanceof Views.CheckView check)) {
            return completedFuture(answer);
        }
        String self = access.self();
        return access.snapshot(check.group()).thenCompose(known -> {
            GroupDefinition group = known.state().definition().orElseThrow();
            List<String> asked = group.members().stream()
                    .filter(member -> member.equals(self) || known.heard().contains(member))
                    .toList();
            return access.survey(asked, false, Optional.of(group), destinations)
                    .thenCombine(undelivered(known), (surveys, backup) -> {
                        List<Reason> local = Stream.concat(check.reasons().stream(), backup.stream())
                                .toList();
                        List<Reason> reasons = SurveyRules.forCheck(known, self, local, asked, surveys);
                        List<String> surveyed = surveys.stream()
                                .map(Views.SurveyView::appliance)
                                .toList();
                        return CheckVerdict.of(
                                check.group(),
                                self,
                                known.standing() == Standing.HOLDS,
                                reasons,
                                check.dossier(),
                                PassedChecks.of(known, self, surveyed, access.fenceable(), reasons));
                    });
        });
    }

    /** Finds the problems that would make an undo fail after it has interrupted clients. */
    public CompletionStage<List<Reason>> undoObstacles(String name, boolean force) {
        return access.snapshot(name)
                .thenCompose(known -> known.standing() != Standing.HOLDS
                        ? completedFuture(List.of())
                        : access.releaseObstacles(known)
                                .thenCombine(
                                        obstaclesAtHome(
                                                known.state().definition().orElseThrow(), known.heard()),
                                        (here, home) -> ReleaseRules.weighed(
                                                Stream.concat(here.stream(), home.stream())
                                                        .toList(),
                                                force,
                                                known.isFailing())));
    }

    private CompletionStage<List<Reason>> obstaclesAtHome(GroupDefinition group, List<String> heard) {
        if (group.home().equals(access.self())) {
            return completedFuture(List.of());
        }
        return access.survey(heard.stream().filter(group.home()::equals).toList(), false, Optional.of(group))
                .thenCombine(
                        access.members(),
                        (surveys, members) -> surveys.isEmpty()
                                ? UndoRules.mayReturn(group.home(), Optional.empty(), group.name())
                                : Stream.concat(
                                                SurveyRules.forHandover(group, surveys.get(0)).stream(),
                                                UndoRules.stillJoining(group.home(), members).stream())
                                        .toList());
    }
}
