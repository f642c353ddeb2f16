package sfo.agent.operations.local.access;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import sfo.agent.failover.StepRunner;
import sfo.agent.group.Groups;
import sfo.agent.rules.definition.DiscoveryRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupViews;
import sfo.ops.api.Call;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Views.CheckView;
import sfo.protocol.control.Views.StorageView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;

/**
 * Finds local storage that matches a group's patterns but is not in the group. The scan runs after an operation has
 * finished, so it delays the answer but not the operation. Status requests use results that are cached for a minute.
 */
public final class Discovery {
    private static final Duration LIMIT = Groups.STORAGE_SCAN;
    private static final Duration FRESH = Duration.ofMinutes(1);

    private record Scan(long began, List<GroupDefinition> held, CompletionStage<List<StorageView>> storage) {}

    private final StepRunner runner;
    private final GroupAccess access;
    private Scan last = new Scan(0, List.of(), CompletableFuture.completedFuture(List.of()));

    public Discovery(StepRunner runner, GroupAccess access) {
        this.runner = runner;
        this.access = access;
    }

    private CompletionStage<List<StorageView>> scan(Set<String> patterns) {
        return patterns.isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : runner.blocking(() -> runner.host().storage(DiscoveryRules.wanted(patterns), Call.within(LIMIT)))
                        .toCompletableFuture()
                        // Time out here too, so that the status is available even if every thread is blocked on a dead
                        // disk.
                        .completeOnTimeout(
                                DiscoveryRules.unanswered(patterns), 2 * LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** The findings for each group that is served here, by group name. */
    public CompletionStage<Map<String, List<Reason>>> served(List<GroupViews.Known> known) {
        List<GroupDefinition> held = definitions(known, k -> k.standing() == Standing.HOLDS);
        return cachedScan(held)
                .thenApply(storage -> held.stream()
                        .collect(Collectors.toMap(
                                GroupDefinition::name,
                                group ->
                                        DiscoveryRules.findings(definitions(known, k -> true), group, true, storage))));
    }

    private synchronized CompletionStage<List<StorageView>> cachedScan(List<GroupDefinition> held) {
        if (!held.equals(last.held()) || System.nanoTime() - last.began() > FRESH.toNanos()) {
            last = new Scan(System.nanoTime(), held, scan(patterns(held)));
        }
        return last.storage();
    }

    /** Adds the group's discovery findings to an answer. */
    public CompletionStage<Answer> beside(String group, CompletionStage<Answer> asked) {
        return asked.thenCompose(answer -> access.snapshots()
                .thenCompose(known -> findings(known, group))
                .exceptionally(e -> List.of(DiscoveryRules.unknown(
                        group, String.valueOf((e.getCause() == null ? e : e.getCause()).getMessage()))))
                .thenApply(found -> found.isEmpty() ? answer : with(answer, found)));
    }

    private CompletionStage<List<Reason>> findings(List<GroupViews.Known> known, String name) {
        Predicate<GroupViews.Known> asked =
                k -> k.state().definition().stream().anyMatch(d -> d.name().equals(name));
        List<GroupDefinition> group = definitions(known, asked);
        boolean held = known.stream().anyMatch(asked.and(k -> k.standing() == Standing.HOLDS));
        return scan(patterns(group))
                .thenApply(storage -> group.stream()
                        .flatMap(one ->
                                DiscoveryRules.findings(definitions(known, k -> true), one, held, storage).stream())
                        .toList());
    }

    private static Set<String> patterns(List<GroupDefinition> groups) {
        return groups.stream().flatMap(group -> group.patterns().stream()).collect(Collectors.toSet());
    }

    /** The definitions of the selected groups, excluding destroyed ones. */
    private static List<GroupDefinition> definitions(List<GroupViews.Known> known, Predicate<GroupViews.Known> which) {
        return known.stream()
                .filter(which.and(k -> !k.state().destroyed()))
                .flatMap(k -> k.state().definition().stream())
                .toList();
    }

    private static Answer with(Answer answer, List<Reason> more) {
        Answer all = answer.besides(more);
        return answer.body().orElse("") instanceof CheckView check ? all.with(check.besides(more)) : all;
    }
}
