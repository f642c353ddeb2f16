package sfo.agent.operations.local.appliance;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;
import sfo.agent.operations.FailoverOperations;
import sfo.agent.operations.SnapshotOperations;
import sfo.agent.operations.local.access.Stages;
import sfo.agent.rules.group.GroupViews;
import sfo.protocol.control.Views;
import sfo.protocol.peer.MemberReport;
import sfo.protocol.peer.SnapshotRequest;

/** Reads the history and the snapshots for a report, but only after a change, so that idle disks can sleep. */
public final class ReportLists {
    private static final int NEWEST_OPERATIONS = 200;
    private static final long WAIT_SECONDS = 5;

    private final String self;
    private final FailoverOperations failovers;
    private final SnapshotOperations snapshots;
    private final Supplier<Object> changes;
    private final UUID start = UUID.randomUUID();

    /** The listing in progress for each caller, so that a hung disk does not collect threads. */
    private final Map<String, CompletableFuture<MemberReport.Lists>> running = new ConcurrentHashMap<>();

    /** @param changes supplies a value that differs after each snapshot command and dashboard action */
    public ReportLists(
            String self, FailoverOperations failovers, SnapshotOperations snapshots, Supplier<Object> changes) {
        this.self = self;
        this.failovers = failovers;
        this.snapshots = snapshots;
        this.changes = changes;
    }

    static List<String> names(List<GroupViews.Known> groups) {
        return groups.stream()
                .map(known -> known.state().definition().orElseThrow().name())
                .toList();
    }

    /** A listing that takes too long is delivered with the caller's next report. */
    CompletionStage<Optional<MemberReport.Lists>> ifChanged(
            String caller, String known, List<GroupViews.Known> groups, List<Views.ServiceView> jobs) {
        String revision = revision(groups, jobs);
        if (revision.equals(known)
                || groups.stream()
                        .anyMatch(group -> group.state().openOperation().isPresent())) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        CompletableFuture<MemberReport.Lists> listing = running.computeIfAbsent(caller, any -> read(revision, groups));
        return listing.thenApply(Optional::of)
                .completeOnTimeout(Optional.empty(), WAIT_SECONDS, TimeUnit.SECONDS)
                .whenComplete((lists, error) -> {
                    if (listing.isDone()) {
                        running.remove(caller, listing);
                    }
                })
                .exceptionally(error -> {
                    // The caller keeps its earlier lists, and asks again.
                    LoggerFactory.getLogger(ReportLists.class)
                            .warn("Cannot list the history and the snapshots for {}: {}", caller, error.toString());
                    return Optional.empty();
                });
    }

    private String revision(List<GroupViews.Known> groups, List<Views.ServiceView> jobs) {
        return Integer.toHexString(Objects.hash(
                start,
                changes.get(),
                jobs.stream().map(Views.ServiceView::runs).toList(),
                groups.stream()
                        .map(known -> List.of(
                                known.standing(),
                                known.state().claim(),
                                known.state().version(),
                                known.state().history()))
                        .toList()));
    }

    private CompletableFuture<MemberReport.Lists> read(String revision, List<GroupViews.Known> groups) {
        List<String> names = names(groups);
        CompletableFuture<List<SnapshotRequest.Reply>> replies = Stages.present(groups.stream()
                .map(known -> known.state().definition().orElseThrow())
                .flatMap(group -> group.volumes().stream()
                        .map(volume ->
                                new SnapshotRequest(SnapshotRequest.Verb.LIST, group.name(), volume.name(), "", false)))
                .map(request ->
                        snapshots.answer(self, request).thenApply(Optional::of).toCompletableFuture()));
        return replies.thenCombine(
                failovers.history(Optional.empty()),
                (listed, history) -> new MemberReport.Lists(
                        revision,
                        ((List<?>) history.body().orElseThrow())
                                .stream()
                                        .map(Views.SagaView.class::cast)
                                        .filter(entry -> names.contains(entry.group())
                                                || (entry.group().isEmpty() && !names.isEmpty()))
                                        .limit(NEWEST_OPERATIONS)
                                        .toList(),
                        listed.stream()
                                .flatMap(reply -> reply.snapshots().stream())
                                .toList(),
                        listed.stream()
                                .map(SnapshotRequest.Reply::error)
                                .filter(error -> !error.isEmpty())
                                .toList()));
    }
}
