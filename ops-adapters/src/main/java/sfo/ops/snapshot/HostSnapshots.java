package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.ServiceRuns;
import sfo.ops.api.TakenAway;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.exec.DaemonThreads;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.faults.Faults;
import sfo.ops.snapshot.files.HoldingArea;
import sfo.ops.volume.btrfs.ExclusiveBytes;
import sfo.ops.volume.snapshot.Place;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.SnapshotDirectory;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.control.SnapshotView;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.SnapshotName;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.BrowseRequest;
import sfo.protocol.peer.ImagePartRequest;
import sfo.protocol.plan.Resource;

/** The entry point of this package. It runs one job at a time on each volume. */
public final class HostSnapshots implements VolumeSnapshots, VolumeGuard {
    private static final Logger LOG = LoggerFactory.getLogger(HostSnapshots.class);
    private static final Duration WAIT = Duration.ofSeconds(10);
    private static final Poll POLL = Poll.every(Duration.ofMillis(200));
    private static final ExecutorService RECOVERY = DaemonThreads.pool("snapshot-recovery");

    private final String self;
    private final Exec exec;
    private final Place place;
    private final SnapshotAccess access;
    private final Path scratch;
    private final Optional<Faults> faults;
    private final Map<Catalog, VolumeLock> locks = new ConcurrentHashMap<>();
    /** The volumes that were cleaned up since they were mounted, or since the agent started. */
    private final Set<Catalog> clean = ConcurrentHashMap.newKeySet();

    private final Set<Catalog> recovering = ConcurrentHashMap.newKeySet();
    private final Set<RunningSync> syncs = ConcurrentHashMap.newKeySet();

    private final Map<Catalog, ImageParts> senders = new ConcurrentHashMap<>();
    private final Map<Catalog, SnapshotSpace> spaces = new ConcurrentHashMap<>();

    /** When each volume's current day of service began, as a value of {@code System.nanoTime()}. */
    private final Map<Catalog, Long> days = new ConcurrentHashMap<>();

    private record RunningSync(Catalog catalog, AutoService service) {}

    /** @param scratch a directory for lists of files */
    public HostSnapshots(
            String self, Exec exec, Place place, SnapshotAccess access, Path scratch, Optional<Faults> faults) {
        this.self = self;
        this.exec = exec;
        this.place = place;
        this.access = access;
        this.scratch = scratch;
        this.faults = faults;
    }

    private Catalog catalog(String group, String volume) {
        return new Catalog(place, access, group, volume);
    }

    private Path scratch(Catalog catalog) {
        return scratch.resolve(catalog.group() + "@" + catalog.volume());
    }

    private VolumeLock lock(Catalog catalog) {
        return locks.computeIfAbsent(catalog, any -> new VolumeLock(exec, "snapshot " + scratch(catalog)));
    }

    private SnapshotSpace space(Catalog catalog) {
        return spaces.computeIfAbsent(catalog, any -> new SnapshotSpace(exec, catalog, "measure " + scratch(catalog)));
    }

    private ImageParts sender(Catalog catalog) {
        return senders.computeIfAbsent(
                catalog, any -> new ImageParts(exec, catalog, Path.of(scratch(catalog) + ".sending")));
    }

    /** Warns if snapshots are filling the volume. Does not block. */
    public Optional<Reason> spaceWarning(String group, String volume) {
        return space(catalog(group, volume)).warning();
    }

    private <T> T locked(Catalog catalog, String what, VolumeLock.Job<T> job) throws HostException {
        return lock(catalog).run(what, WAIT, call -> {
            cleanUp(catalog, call);
            return job.run(call);
        });
    }

    private void cleanUp(Catalog catalog, Call call) throws IOException, HostException {
        if (clean.contains(catalog) || !catalog.isServed()) {
            return;
        }
        if (Files.exists(catalog.point(RestoreSteps.LIVE))
                || Files.exists(catalog.root().resolve(Catalog.SAVED))) {
            exec.endOrphans(call.tag(), call);
            RestoreSteps.removeViews(catalog, call);
            catalog.removeFetched(lock(catalog), call);
        }
        // An unfinished restore could delete the files again. It puts them back when it ends.
        if (HoldingArea.exists(catalog.root()) && catalog.log().unfinished().isEmpty()) {
            catalog.putBack(call);
        }
        if (place.anySnapshots(catalog.group(), catalog.volume()).isPresent()) {
            catalog.store().endTaking(SnapshotName::isRequested, call);
            access.cleanUp(catalog.store(), catalog.root(), call);
        }
        clean.add(catalog);
    }

    private RestoreSaga saga(Catalog catalog, Consumer<Progress> progress, Call call) {
        return new RestoreSaga(catalog, exec, scratch(catalog), faults, lock(catalog), progress, call);
    }

    /**
     * Wraps an adapter that mounts volumes, so that restores resume after a mount, and snapshots are released before an
     * unmount. Returns other adapters unchanged.
     */
    public <R extends Resource> Adapter<R> around(Adapter<R> adapter) {
        Class<?> kind = adapter.kind();
        return kind == Resource.MountedVolume.class || kind == Resource.ImportedPool.class
                ? new WithSnapshots<>(adapter, this)
                : adapter;
    }

    /** Continues an unfinished restore in the background. */
    void onServed(String group, String volume, Claim claim) {
        Catalog catalog = catalog(group, volume);
        if (recovering.add(catalog)) {
            RECOVERY.execute(() -> {
                try {
                    if (!clean.contains(catalog) || catalog.log().unfinished().isPresent()) {
                        locked(catalog, "an interrupted restore", call -> resume(catalog, claim, call));
                    }
                    if (System.nanoTime() - days.computeIfAbsent(catalog, any -> System.nanoTime())
                            > TimeUnit.DAYS.toNanos(1)) {
                        days.remove(catalog);
                        locked(catalog, "expiring snapshots", call -> {
                            new UndoExpiry(catalog).countDay(Instant.now(), lock(catalog), call);
                            return volume;
                        });
                    }
                } catch (Refused | TakenAway busy) {
                    LOG.debug("Volume {}/{} is checked for a restore at its next inspection", group, volume, busy);
                } catch (HostException e) {
                    LOG.warn("Cannot check volume {}/{} for an unfinished restore: {}", group, volume, e.getMessage());
                } finally {
                    recovering.remove(catalog);
                }
            });
        }
    }

    private boolean resume(Catalog catalog, Claim claim, Call call) throws IOException, HostException {
        Optional<RestoreState> state = catalog.log().unfinished();
        if (state.isPresent()) {
            saga(catalog, news -> {}, call).resume(state.get(), claim);
        }
        return state.isPresent();
    }

    /** Ends all use of the volume's snapshots, and then unmounts the volume. */
    void release(String group, String volume, Call call, Work<?> unmount) throws HostException {
        Catalog catalog = catalog(group, volume);
        try {
            try {
                lock(catalog).close(call);
                space(catalog).stop(call);
                if (catalog.isServed()) {
                    access.evict(catalog.root(), call);
                }
            } catch (IOException | HostException e) {
                // Only log the error. The unmount below fails if the volume cannot be released.
                LOG.warn("Cannot release the snapshots of volume {}/{}: {}", group, volume, e.toString());
            }
            unmount.run();
        } finally {
            clean.remove(catalog);
            days.remove(catalog);
            lock(catalog).open();
        }
    }

    @Override
    public <T> T exclusively(String group, AutoService service, Call call, Work<T> work) throws HostException {
        Catalog catalog = catalog(group, service.volume());
        return lock(catalog)
                .run(
                        "job " + service.name() + " (to end it, run: sfo job disable " + group + " " + service.name()
                                + ")",
                        call.left(),
                        own -> {
                            requireNoRestore(catalog);
                            return work.run();
                        });
    }

    @Override
    public <T> T confined(String group, String volume, Call call, InView<T> work) throws IOException, HostException {
        Catalog catalog = catalog(group, volume);
        try {
            return catalog.withLiveView(call, work);
        } catch (IOException | HostException | RuntimeException e) {
            clean.remove(catalog);
            throw e;
        }
    }

    @Override
    public <T> T syncing(String group, AutoService service, Call call, Sync<T> sync) throws HostException {
        var running = new RunningSync(catalog(group, service.volume()), service);
        return exclusively(group, service, call, () -> {
            syncs.add(running);
            try {
                return sync.run(lock(running.catalog)::unlock);
            } finally {
                syncs.remove(running);
            }
        });
    }

    private Optional<AutoService> runningSync(Catalog catalog) {
        return syncs.stream()
                .filter(sync -> sync.catalog.equals(catalog))
                .map(RunningSync::service)
                .findAny();
    }

    @Override
    public void awaitSync(String group, String volume, Call call) throws HostException {
        POLL.until(
                call,
                "waiting for the sync of volume " + volume,
                () -> runningSync(catalog(group, volume)).isEmpty());
    }

    private static String afterSync(Catalog catalog, AutoService sync) {
        return "wait for the sync; or, to end it, run: sfo job disable " + catalog.group() + " " + sync.name();
    }

    /** Refuses the temporary snapshot of a running sync, because the sync removes it without taking the lock. */
    private void requireNotTemporary(Catalog catalog, String id) throws Refused {
        Optional<AutoService> sync = runningSync(catalog).filter(service -> id.equals(".sync-" + service.name()));
        if (sync.isPresent()) {
            throw new Refused(ReasonCode.SNAPSHOT_IN_USE.blocks(
                    "job " + sync.get().name() + " is copying snapshot " + id, afterSync(catalog, sync.get())));
        }
    }

    @Override
    public boolean isInUse(String group, String volume, String snapshot) throws HostException {
        return catalog(group, volume).use(snapshot).isPresent();
    }

    private static void requireNoRestore(Catalog catalog) throws HostException {
        Optional<RestoreState> state = catalog.isServed() ? catalog.log().unfinished() : Optional.empty();
        if (state.isPresent()) {
            throw new Refused(ReasonCode.VOLUME_BUSY.blocks(
                    "the restore of " + state.get().subject() + " is unfinished",
                    state.get().remedy()));
        }
    }

    @Override
    public List<SnapshotView> list(String group, Volume volume, Call call) throws HostException {
        Catalog catalog = catalog(group, volume.name());
        return Io.TYPED.get("cannot list the snapshots of volume " + volume.name(), () -> {
            // Hide the snapshots that replication takes, because operators must not use them.
            List<String> ids = catalog.ids(call).stream()
                    .filter(id -> volume.dataset().isEmpty() || !id.startsWith(SnapshotName.RESERVED))
                    .toList();
            return catalog.views(ids, self, call).stream()
                    .sorted(Comparator.comparing(SnapshotView::takenAt))
                    .toList();
        });
    }

    @Override
    public List<SnapshotView> listInDetail(String group, Volume volume, Call call) throws HostException {
        Catalog catalog = catalog(group, volume.name());
        List<SnapshotView> views = list(group, volume, call);
        Call measuring = call.atMost(call.left().dividedBy(2));
        Map<String, String> undone = new HashMap<>();
        Io.TYPED.run("cannot read the restores of volume " + volume.name(), () -> {
            for (RestoreState state : catalog.isServed() ? catalog.log().all() : List.<RestoreState>of()) {
                state.undo().ifPresent(id -> undone.put(id, state.request().to()));
            }
        });
        var known = new ExclusiveBytes.Subvolumes();
        // The oldest comes last, because it takes the longest on btrfs.
        return views.reversed().stream()
                .map(view -> view.withDetails(
                        space(catalog).of(view.id(), known, measuring), Optional.ofNullable(undone.get(view.id()))))
                .toList()
                .reversed();
    }

    @Override
    public void create(String group, String volume, String id) throws HostException {
        Catalog catalog = catalog(group, volume);
        locked(catalog, "taking a snapshot", call -> {
            requireNoRestore(catalog);
            String name = SnapshotName.shown(id);
            if (catalog.ids(call).stream().map(SnapshotName::shown).anyMatch(name::equals)) {
                throw Invalid.exists("snapshot", name, "a name that is not in use");
            }
            try {
                catalog.store().take(id, call);
            } catch (ServiceRuns.ViewInUse e) {
                throw new Refused(ReasonCode.VOLUME_BUSY.blocks(
                        String.valueOf(e.getMessage()),
                        runningSync(catalog)
                                .map(sync -> afterSync(catalog, sync))
                                .orElse("try again")));
            }
            catalog.noteChange();
            return id;
        });
    }

    @Override
    public void destroy(String group, String volume, String id) throws HostException {
        Catalog catalog = catalog(group, volume);
        locked(catalog, "destroying a snapshot", call -> {
            requireNotTemporary(catalog, id);
            Optional<Reason> use = catalog.use(id);
            if (use.isPresent()) {
                throw new Refused(use.get());
            }
            sender(catalog).close();
            catalog.remove(id, lock(catalog), call);
            return id;
        });
    }

    @Override
    public SnapshotDirectory browse(BrowseRequest request) throws HostException {
        Catalog catalog = catalog(request.group(), request.volume());
        return locked(catalog, "listing a snapshot", call -> {
            requireNotTemporary(catalog, request.id());
            return DirectoryPage.read(catalog, request, Path.of(scratch(catalog) + ".listing"), lock(catalog), call);
        });
    }

    @Override
    public Path mount(String group, String volume, String id) throws HostException {
        Catalog catalog = catalog(group, volume);
        return locked(catalog, "mounting a snapshot", call -> {
            requireNotTemporary(catalog, id);
            if (!catalog.isMounted(id)) {
                catalog.mount(id, catalog.point(id), call);
            }
            return catalog.point(id);
        });
    }

    @Override
    public void unmount(String group, String volume, String id) throws HostException {
        Catalog catalog = catalog(group, volume);
        locked(catalog, "unmounting a snapshot", call -> {
            requireNotTemporary(catalog, id);
            access.unmount(catalog.point(id), call);
            return id;
        });
    }

    @Override
    public void receiveImage(String group, String volume, String id, RemoteParts parts) throws HostException {
        Catalog catalog = catalog(group, volume);
        locked(catalog, "copying an image", call -> {
            if (!catalog.ids(call).contains(id)) {
                ImageParts.receive(exec, parts, catalog.images(), id, lock(catalog), call);
            }
            return id;
        });
    }

    @Override
    public byte[] readPart(ImagePartRequest request) throws HostException {
        return Io.TYPED.get(
                "cannot read snapshot " + request.id(),
                () -> sender(catalog(request.group(), request.volume())).read(request));
    }

    @Override
    public Fetch unpacking(RemoteParts parts) {
        return download ->
                ImageParts.unpack(exec, parts, download.directory(), List.of(), download::check, download.call());
    }

    @Override
    public Answer restoreFetched(
            SnapshotRestore request, String source, Fetch fetch, boolean dryRun, Consumer<Progress> progress)
            throws HostException {
        Catalog catalog = catalog(request.group(), request.volume());
        SnapshotRestore fetching = request.fetching(Catalog.fetchedAt(Instant.now()), source);
        return locked(catalog, "a restore", call -> {
            requireNoRestore(catalog);
            try {
                long began = System.nanoTime();
                Consumer<String> running = detail -> progress.accept(
                        new Progress(fetching.snapshot(), "fetch", "Fetch " + source, "running", 0, detail));
                running.accept("");
                FetchedFiles.download(
                        exec, catalog, fetching.snapshot(), fetch, lock(catalog), call.reportingTo(running));
                progress.accept(new Progress(
                        fetching.snapshot(),
                        "fetch",
                        "Fetch " + source,
                        "done",
                        Duration.ofNanos(System.nanoTime() - began).toMillis(),
                        ""));
                RestoreSaga saga = saga(catalog, progress, call);
                return dryRun
                        ? Answer.done("Dry run. No changes were made.", saga.preview(fetching))
                        : saga.begin(fetching);
            } finally {
                // If the volume is being released, the next host to serve it removes the files.
                clean.remove(catalog);
                if (!lock(catalog).isCancelled()) {
                    cleanUp(catalog, call);
                }
            }
        });
    }

    /** The unfinished restore, if the request repeats it. */
    private static Optional<RestoreState> repeated(Catalog catalog, SnapshotRestore request) throws HostException {
        Optional<RestoreState> same = catalog.log()
                .unfinished()
                .filter(state -> state.request().snapshot().equals(request.snapshot())
                        && state.request().path().equals(request.path())
                        && state.request().to().equals(request.to()));
        if (same.isEmpty()) {
            requireNoRestore(catalog);
        }
        return same;
    }

    @Override
    public SnapshotRestore.Preview preview(SnapshotRestore request) throws HostException {
        Catalog catalog = catalog(request.group(), request.volume());
        return locked(catalog, "comparing a snapshot", call -> {
            requireNotTemporary(catalog, request.snapshot());
            Optional<RestoreState> same = repeated(catalog, request);
            return same.isPresent()
                    ? same.get().plan()
                    : saga(catalog, news -> {}, call).preview(request);
        });
    }

    @Override
    public Answer restore(SnapshotRestore request, Consumer<Progress> progress) throws HostException {
        Catalog catalog = catalog(request.group(), request.volume());
        return locked(catalog, "a restore", call -> {
            requireNotTemporary(catalog, request.snapshot());
            Optional<RestoreState> same = repeated(catalog, request);
            RestoreSaga saga = saga(catalog, progress, call);
            return same.isPresent() ? saga.finish(same.get()) : saga.begin(request);
        });
    }

    @Override
    public boolean abandon(String group, String volume) throws HostException {
        Catalog catalog = catalog(group, volume);
        return locked(catalog, "abandoning a restore", call -> {
            Optional<RestoreState> state = catalog.log().unfinished();
            if (state.isPresent()) {
                saga(catalog, news -> {}, call).abandon(state.get());
            }
            return state.isPresent();
        });
    }

    @Override
    public List<Views.SagaView> history(String group, String volume) throws HostException {
        Catalog catalog = catalog(group, volume);
        return Io.TYPED.get(
                "cannot read the restores of volume " + volume,
                () -> catalog.isServed()
                        ? catalog.log().all().stream().map(RestoreState::view).toList()
                        : List.of());
    }
}
