package sfo.agent.operations.local.snapshot;

import java.nio.file.Files;
import java.nio.file.LinkOption;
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
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.SnapshotOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.appliance.LocalPeers;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.offsite.CopyStates;
import sfo.agent.rules.snapshot.SnapshotRules;
import sfo.ops.api.Call;
import sfo.ops.api.Host;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.exec.DaemonThreads;
import sfo.ops.snapshot.files.Tree;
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
import sfo.protocol.model.SnapshotName;
import sfo.protocol.peer.BrowseRequest;
import sfo.protocol.peer.ImagePartRequest;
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
    private final AtomicLong requests = new AtomicLong();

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

    private Answer run(GroupState state, Requests.Operator by, Work work) {
        Answer answer = attempt(state, work);
        LOG.info("At the request of {}: {}", by.user(), answer.text());
        requests.incrementAndGet();
        return answer;
    }

    /** Counts the requests that may have changed a snapshot here. */
    public long requests() {
        return requests.get();
    }

    private static Answer attempt(GroupState state, Work work) {
        try {
            return work.on(state.definition().orElseThrow(), state);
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
        Listing listing = members.list(group, volume, false);
        List<SnapshotView> copies = SnapshotRules.named(name, listing.snapshots());
        if (copies.isEmpty() && !listing.missing().isEmpty()) {
            Reason why = listing.missing().get(0);
            throw new VolumeSnapshots.Refused(ReasonCode.SNAPSHOTS_UNKNOWN.blocks(
                    "snapshot " + name + " was not found, but " + why.text(), why.mend()));
        }
        if (copies.isEmpty()) {
            throw SnapshotRules.notFound(group.name(), volume, name);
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
        LongConsumer reached = offset -> {
            if (offset >> 26 > shown[0]) {
                shown[0] = offset >> 26;
                progress.accept(new Progress(image.id(), "fetch", title, "running", 0, (offset >> 20) + " MiB"));
            }
        };
        VolumeSnapshots.RemoteParts parts = members.parts(image, "");
        host().receiveImage(image.group(), image.volume(), image.id(), offset -> {
            reached.accept(offset);
            return parts.read(offset);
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
    public CompletionStage<Listing> listInDetail(GroupDefinition group, String volume) {
        return CompletableFuture.supplyAsync(() -> members.list(group, volume, true), THREADS);
    }

    @Override
    public CompletionStage<byte[]> answer(String caller, ImagePartRequest request) {
        return CompletableFuture.supplyAsync(() -> members.answer(caller, request), THREADS);
    }

    @Override
    public CompletionStage<Listing> list(GroupDefinition group, String volume) {
        return CompletableFuture.supplyAsync(() -> members.list(group, volume, false), THREADS);
    }

    @Override
    public CompletionStage<SnapshotRequest.Reply> answer(String caller, SnapshotRequest request) {
        return CompletableFuture.supplyAsync(
                () -> {
                    SnapshotRequest.Reply reply = members.answer(caller, request);
                    if (request.verb() == SnapshotRequest.Verb.DESTROY) {
                        requests.incrementAndGet();
                    }
                    return reply;
                },
                THREADS);
    }

    @Override
    public CompletionStage<BrowseRequest.Reply> answer(String caller, BrowseRequest request) {
        return CompletableFuture.supplyAsync(() -> members.answer(caller, request), THREADS);
    }

    @Override
    public CompletionStage<Answer> browse(GroupDefinition group, String volume, String name, String path, String from) {
        Work work = (definition, state) -> {
            String directory = SnapshotRules.path(
                    "--path", path, access.mountPoint(group.name(), volume).toString());
            SnapshotView snapshot = find(definition, volume, name).get(0);
            return Answer.done(
                    "",
                    members.browse(
                            snapshot.appliance().orElse(state.claim().appliance()),
                            new BrowseRequest(group.name(), volume, snapshot.id(), directory, from)));
        };
        return access.snapshot(group.name()).thenApplyAsync(known -> attempt(known.state(), work), THREADS);
    }

    @Override
    public CompletionStage<Answer> create(String group, String volume, String name, Requests.Operator by) {
        return ifActive(group, by, (definition, state) -> {
            String id = SnapshotRules.newId(
                    name, members.list(definition, volume, false).snapshots(), Instant.now());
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
                    members.destroy(copy);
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
                    try {
                        return restore(definition, state, volume, arguments, dryRun, by, progress);
                    } catch (VolumeSnapshots.OtherSpelling e) {
                        return restore(
                                definition,
                                state,
                                volume,
                                arguments.withPath(e.path.substring(1)),
                                dryRun,
                                by,
                                progress);
                    }
                })
                .whenComplete((_, _) -> {
                    if (!dryRun) {
                        var _ = history(part.host(), group, volume).thenAccept(part.history()::add);
                    }
                });
    }

    private Answer restore(
            GroupDefinition definition,
            GroupState state,
            String volume,
            SnapshotRules.Arguments arguments,
            boolean dryRun,
            Requests.Operator by,
            Consumer<Progress> progress)
            throws HostException {
        Optional<SnapshotView> found = arguments.from().isPresent()
                ? Optional.empty()
                : Optional.of(find(definition, volume, arguments.snapshot()).get(0));
        List<Views.SurveyView> surveys = surveys(definition);
        Path root = access.mountPoint(definition.name(), volume);
        SnapshotRestore request = SnapshotRules.request(
                definition,
                volume,
                found.map(SnapshotView::id).orElse(""),
                arguments,
                new SnapshotRules.Mount(
                        root.toString(), path -> Files.isDirectory(Path.of(root + path), LinkOption.NOFOLLOW_LINKS)),
                state.claim(),
                state.skipped(),
                surveys,
                by);
        List<Reason> against = SnapshotRules.againstRestore(surveys);
        if (!against.isEmpty()) {
            return refused(against);
        }
        Answer answer = found.isEmpty()
                ? restoreFromCopy(request, arguments.from().orElseThrow(), arguments.snapshot(), dryRun, progress)
                : restoreFromSnapshot(request, found.get(), dryRun, progress);
        return dryRun && answer.exit() == ExitCode.DONE && !request.to().equals(request.path())
                ? answer.withText("The copy will be " + root + request.to() + ".\n" + answer.text())
                : answer;
    }

    private Answer restoreFromSnapshot(
            SnapshotRestore request, SnapshotView snapshot, boolean dryRun, Consumer<Progress> progress)
            throws HostException {
        if (!isHere(snapshot) && !request.path().equals("/")) {
            return host().restoreFetched(
                            request,
                            "snapshot " + snapshot.name() + " on "
                                    + snapshot.appliance().orElseThrow(),
                            host().unpacking(members.parts(snapshot, Tree.plainPart(request.path()))),
                            dryRun,
                            progress);
        }
        fetch(snapshot, progress);
        return dryRun
                ? Answer.done("Dry run. No changes were made.", host().preview(request))
                : host().restore(request, progress);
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

    private Answer restoreFromCopy(
            SnapshotRestore request, String location, String time, boolean dryRun, Consumer<Progress> progress)
            throws HostException {
        SiteCopies copies =
                part.host().siteCopies().orElseThrow(() -> new HostException("an embedded host cannot restore copies"));
        List<SiteCopies.Copy> states =
                copies.states(request.group(), location, Call.within(Duration.ofMinutes(10))).stream()
                        .filter(copy -> copy.manifest().service().volume().equals(request.volume()))
                        .toList();
        SiteCopies.Copy state = CopyStates.at(time, states, SiteCopies.Copy::manifest, request.group(), location);
        String path = Tree.plainPart(request.path()).substring(1);
        if (!state.manifest().covers(request.volume(), path)) {
            throw new Invalid(
                    "--path",
                    path,
                    state.manifest().directory() + " or a path in it, because the copy has only that directory");
        }
        return host().restoreFetched(
                        request,
                        "state " + SnapshotName.stamp(state.manifest().takenAt()) + " of " + location,
                        download -> copies.fetch(state, path, request.acceptLoss(), download),
                        dryRun,
                        progress);
    }

    /** Lists the restores of a volume that is served here. If the volume cannot be read, returns an empty list, so that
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
