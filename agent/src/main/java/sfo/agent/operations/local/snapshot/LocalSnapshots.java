package sfo.agent.operations.local.snapshot;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.SnapshotOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.appliance.LocalPeers;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.snapshot.SnapshotRules;
import sfo.ops.api.Call;
import sfo.ops.api.Host;
import sfo.ops.api.HostException;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.exec.DaemonThreads;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.control.SnapshotView;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.SnapshotRequest;

/** Finds a snapshot among the members, and has this host act on it. */
public final class LocalSnapshots implements SnapshotOperations {
    private static final Logger LOG = LoggerFactory.getLogger(LocalSnapshots.class);
    /** A separate pool, because a restore can take hours and must not occupy a thread that a failover needs. */
    private static final ExecutorService THREADS = DaemonThreads.pool("snapshot");

    private interface Work {
        Answer on(GroupDefinition group, GroupState state) throws HostException;
    }

    private final GroupsPart part;
    private final GroupAccess access;
    private final MemberSnapshots members;

    public LocalSnapshots(GroupsPart part, GroupAccess access, LocalPeers peers) {
        this.part = part;
        this.access = access;
        this.members = new MemberSnapshots(part, access, peers);
    }

    private VolumeSnapshots host() throws HostException {
        return part.host().snapshots();
    }

    private CompletionStage<Answer> ifActive(String group, Requests.Operator by, Work work) {
        return access.snapshot(group)
                .thenApplyAsync(
                        known -> access.notNow(group, known).orElseGet(() -> run(known.state(), by, work)), THREADS);
    }

    private static Answer run(GroupState state, Requests.Operator by, Work work) {
        try {
            Answer answer = work.on(state.definition().orElseThrow(), state);
            LOG.info("At the request of {}: {}", by.user(), answer.text());
            return answer;
        } catch (Invalid e) {
            return Answer.invalid(e);
        } catch (VolumeSnapshots.Refused e) {
            return refused(List.of(e.reason()));
        } catch (HostException e) {
            return Answer.refused(String.valueOf(e.getMessage()), List.of());
        }
    }

    private static Answer refused(List<Reason> reasons) {
        return new Answer(
                ReasonCode.VOLUME_BUSY.isIn(reasons) ? ExitCode.BUSY : ExitCode.REFUSED,
                "Request refused. No changes were made.",
                reasons,
                Optional.empty());
    }

    private List<Views.SurveyView> surveys(GroupDefinition group) {
        return access.prerequisites
                .surveyReachable(group.members())
                .toCompletableFuture()
                .join();
    }

    private boolean isHere(SnapshotView snapshot) {
        return snapshot.appliance().map(access.self()::equals).orElse(true);
    }

    /** The copies of a snapshot, beginning with this appliance's. */
    private List<SnapshotView> find(GroupDefinition group, String volume, String name) throws HostException {
        Listing listing = members.list(group, volume);
        List<SnapshotView> copies = SnapshotRules.named(name, listing.snapshots());
        if (copies.isEmpty() && !listing.missing().isEmpty()) {
            Reason why = listing.missing().get(0);
            throw new VolumeSnapshots.Refused(ReasonCode.SNAPSHOTS_UNKNOWN.blocks(
                    "snapshot " + name + " was not found, but " + why.text(), why.mend()));
        }
        if (copies.isEmpty()) {
            throw Invalid.notFound(
                    "snapshot",
                    name,
                    "an existing snapshot; to list them, run: sfo snapshot list " + group.name() + "/" + volume);
        }
        return copies.stream()
                .sorted(Comparator.comparing(copy -> !isHere(copy)))
                .toList();
    }

    private SnapshotView local(GroupDefinition group, String volume, String id) throws HostException {
        return SnapshotRules.named(
                        id,
                        host().list(
                                        group.name(),
                                        group.volume(volume).orElseThrow(),
                                        Call.within(Duration.ofMinutes(1))))
                .stream()
                .findFirst()
                .orElseThrow(() -> new HostException("snapshot " + id + " is no longer on this appliance"));
    }

    private void fetch(SnapshotView image, Consumer<Progress> progress) throws HostException {
        if (isHere(image)) {
            return;
        }
        String title =
                "Copy image " + image.name() + " from " + image.appliance().orElseThrow();
        long began = System.nanoTime();
        long[] shown = {-1};
        host().fetchImage(image.group(), image.volume(), image.id(), offset -> {
            SnapshotRequest.Chunk chunk = members.ask(image, SnapshotRequest.Verb.READ, offset)
                    .chunk()
                    .orElseThrow();
            long percent = 100 * offset / Math.max(1, chunk.size());
            if (percent > shown[0]) {
                shown[0] = percent;
                progress.accept(new Progress(image.id(), "fetch", title, "running", 0, percent + "%"));
            }
            return chunk;
        });
        progress.accept(new Progress(
                image.id(),
                "fetch",
                title,
                "done",
                Duration.ofNanos(System.nanoTime() - began).toMillis(),
                ""));
    }

    @Override
    public CompletionStage<Listing> list(GroupDefinition group, String volume) {
        return CompletableFuture.supplyAsync(() -> members.list(group, volume), THREADS);
    }

    @Override
    public CompletionStage<SnapshotRequest.Reply> answer(String caller, SnapshotRequest request) {
        return CompletableFuture.supplyAsync(() -> members.answer(caller, request), THREADS);
    }

    @Override
    public CompletionStage<Answer> create(String group, String volume, String name, Requests.Operator by) {
        return ifActive(group, by, (definition, state) -> {
            String id =
                    SnapshotRules.newId(name, members.list(definition, volume).snapshots(), Instant.now());
            List<Reason> older = definition.volume(volume).orElseThrow().bySnapshots()
                    ? SnapshotRules.olderMembers(surveys(definition))
                    : List.of();
            if (!older.isEmpty()) {
                return refused(older);
            }
            host().create(group, volume, id);
            SnapshotView made = local(definition, volume, id);
            return Answer.done(
                    "Created snapshot " + name + " of " + group + "/" + volume + "."
                            + made.appliance()
                                    .map(here -> " It is an image of the whole volume on " + here
                                            + ", and is unavailable while " + here + " is down.")
                                    .orElse(""),
                    made);
        });
    }

    @Override
    public CompletionStage<Answer> destroy(String group, String volume, String name, Requests.Operator by) {
        return ifActive(group, by, (definition, state) -> {
            List<SnapshotView> copies = find(definition, volume, name);
            Optional<Reason> needed = SnapshotRules.neededBySync(definition, copies.get(0));
            if (needed.isPresent()) {
                return refused(List.of(needed.get()));
            }
            // Call the local destroy even if the snapshot's image is on another member. Only this host knows whether a
            // restore still needs the snapshot.
            host().destroy(group, volume, copies.get(0).id());
            for (SnapshotView copy : copies) {
                if (!isHere(copy)) {
                    members.ask(copy, SnapshotRequest.Verb.DESTROY, 0);
                }
            }
            return Answer.done("Destroyed snapshot " + name + " of " + group + "/" + volume + ".");
        });
    }

    @Override
    public CompletionStage<Answer> mount(
            String group, String volume, String name, Requests.Operator by, Consumer<Progress> progress) {
        return ifActive(group, by, (definition, state) -> {
            SnapshotView snapshot = find(definition, volume, name).get(0);
            fetch(snapshot, progress);
            Path point = host().mount(group, volume, snapshot.id());
            return Answer.done(
                    "Snapshot " + name + " is mounted read-only on " + access.self() + " at " + point,
                    local(definition, volume, snapshot.id()));
        });
    }

    @Override
    public CompletionStage<Answer> unmount(String group, String volume, String name, Requests.Operator by) {
        return ifActive(group, by, (definition, state) -> {
            SnapshotView snapshot = find(definition, volume, name).get(0);
            host().unmount(group, volume, snapshot.id());
            return Answer.done(
                    snapshot.mountedAt().isPresent()
                            ? "Unmounted snapshot " + name + "."
                            : "Snapshot " + name + " is not mounted.");
        });
    }

    @Override
    public CompletionStage<Answer> restore(
            String group,
            String volume,
            SnapshotRules.Arguments arguments,
            boolean dryRun,
            Requests.Operator by,
            Consumer<Progress> progress) {
        return ifActive(group, by, (definition, state) -> {
            SnapshotView snapshot =
                    find(definition, volume, arguments.snapshot()).get(0);
            List<Views.SurveyView> surveys = surveys(definition);
            SnapshotRestore request = SnapshotRules.request(
                    definition,
                    snapshot,
                    arguments,
                    access.mountPoint(group, volume).toString(),
                    state.claim(),
                    state.skipped(),
                    surveys,
                    by);
            List<Reason> against = SnapshotRules.againstRestore(surveys);
            if (!against.isEmpty()) {
                return refused(against);
            }
            if (dryRun && !isHere(snapshot)) {
                return Answer.done("The image is on " + snapshot.appliance().orElseThrow()
                        + ", so its files were not compared. A restore first copies it to " + access.self()
                        + ". To copy it now, run: sfo snapshot mount " + group + "/" + volume + " "
                        + arguments.snapshot());
            }
            fetch(snapshot, progress);
            return dryRun
                    ? Answer.done("Dry run. No changes were made.", host().preview(request))
                    : host().restore(request, progress);
        });
    }

    @Override
    public CompletionStage<Answer> abandon(String group, String volume, Requests.Operator by) {
        return ifActive(
                group,
                by,
                (definition, state) -> Answer.done(
                        host().abandon(group, volume)
                                ? "Abandoned the restore. Volume " + group + "/" + volume + " is served as it is."
                                : "Volume " + group + "/" + volume + " has no unfinished restore."));
    }

    /**
     * Lists the restores of a volume that is served here. If the volume cannot be read, returns an empty list, so that
     * the history still shows the other operations.
     */
    public static CompletableFuture<List<Views.SagaView>> history(Host host, String group, String volume) {
        return CompletableFuture.supplyAsync(
                        () -> {
                            try {
                                return host.snapshots().history(group, volume);
                            } catch (HostException e) {
                                throw new CompletionException(e);
                            }
                        },
                        THREADS)
                .orTimeout(2, TimeUnit.SECONDS)
                .exceptionally(e -> {
                    LOG.warn("The history omits the restores of {}/{}: {}", group, volume, e.toString());
                    return List.of();
                });
    }
}
