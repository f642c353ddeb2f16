package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.HoldingArea;
import sfo.ops.snapshot.files.SavedLinks;
import sfo.ops.snapshot.files.Tree;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.fs.SnapshotMounts;
import sfo.ops.volume.quota.VolumeLimits;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapServices;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.ops.volume.snapshot.VolumeIdentity;
import sfo.protocol.control.SnapshotView;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.SnapshotName;

/**
 * The snapshots of one volume on this host.
 *
 * <p>If the volume's snapshots are image files, a restore does not take a snapshot first. Instead it saves the files
 * that it replaces on the volume itself, so that they survive a failover. Each set of saved files is also listed as a snapshot. So are the files that were fetched from another host for an unfinished restore. */
record Catalog(Place place, SnapshotAccess access, String group, String volume) {
    static final String SAVED = ".sfo/replaced";
    private static final String FETCHED = ".fetched-";

    static String fetchedAt(Instant time) {
        return FETCHED + SnapshotName.stamp(time);
    }

    static boolean isFetched(String id) {
        return id.startsWith(FETCHED);
    }

    /** Whether a restore saves the files that it replaces, because the file system cannot take a snapshot. */
    boolean savesFiles() throws HostException {
        return place.anySnapshots(group, volume)
                .filter(store -> !(store instanceof SnapshotImages))
                .isEmpty();
    }

    /** Removes the fetched files, unless an unfinished restore needs them. */
    void removeFetched(Cancellation cancellation, Call call) throws IOException, HostException {
        for (Path saved : RunFiles.list(root().resolve(SAVED))) {
            String id = saved.getFileName().toString();
            if (isFetched(id) && use(id).isEmpty()) {
                remove(id, cancellation, call);
            }
        }
    }

    Path root() throws HostException {
        return place.root(group, volume);
    }

    boolean isServed() throws HostException {
        return access.root(group, volume).isPresent();
    }

    /** Works on a view of the volume in which no symbolic link is followed. The caller must have the volume's lock. */
    <T> T withLiveView(Call call, VolumeGuard.InView<T> work) throws IOException, HostException {
        Path point = point(SnapshotMounts.LIVE);
        access.unmount(point, call);
        try {
            access.confine(root(), point, call);
            return work.on(new Tree(point.toRealPath()));
        } finally {
            access.unmount(point, call);
        }
    }

    /** Empties the {@link HoldingArea}, and returns the paths that its files have now. */
    List<Path> putBack(Call call) throws IOException, HostException {
        if (!HoldingArea.exists(root())) {
            return List.of();
        }
        List<Path> placed = withLiveView(call, live -> {
            try (HoldingArea area = new HoldingArea(live)) {
                return new VolumeLimits(root()).without(HoldingArea.nested(root()), area::putBack);
            }
        });
        access.flush(group, volume, call);
        if (!placed.isEmpty()) {
            LoggerFactory.getLogger(Catalog.class).warn("Kept these files of volume {}/{}: {}", group, volume, placed);
        }
        return placed;
    }

    RestoreLog log() throws HostException {
        return new RestoreLog(root());
    }

    Snapshots store() throws HostException {
        return place.anySnapshots(group, volume)
                .orElseThrow(() -> new HostException("volume " + group + "/" + volume
                        + " has no snapshots; they need btrfs, ZFS, the built-in mirror or managed DRBD"));
    }

    SnapshotImages images() throws HostException {
        if (store() instanceof SnapshotImages images) {
            return images;
        }
        throw new HostException("the snapshots of volume " + group + "/" + volume + " are not images");
    }

    boolean hasImages() throws HostException {
        return place.anySnapshots(group, volume)
                .filter(SnapshotImages.class::isInstance)
                .isPresent();
    }

    boolean isSavedFiles(String id) throws HostException {
        return isFetched(id) || (savesFiles() && isUndo(id));
    }

    static boolean isUndo(String id) {
        return SnapshotName.parse(id)
                .filter(name -> name.kind().equals(SnapshotView.RESTORE))
                .isPresent();
    }

    Tree savedFiles(String id) throws HostException {
        return new Tree(root().resolve(SAVED).resolve(id).resolve("files"));
    }

    Tree savedAbsences(String id) throws HostException {
        return new Tree(savedFiles(id).root().resolveSibling("absent"));
    }

    SavedLinks savedLinks(String id) throws HostException {
        return new SavedLinks(new Tree(root().resolve(".sfo/removed-links").resolve(id)));
    }

    List<String> ids(Call call) throws IOException, HostException {
        List<String> ids = new ArrayList<>();
        Optional<? extends Snapshots> store = place.anySnapshots(group, volume);
        for (String id :
                store.isPresent() && (isServed() || hasImages()) ? store.get().names(call) : List.<String>of()) {
            if (access.isSnapshot(store.orElseThrow(), id)) {
                ids.add(id);
            }
        }
        if (isServed() && Files.isDirectory(root().resolve(SAVED))) {
            try (DirectoryStream<Path> saved = Files.newDirectoryStream(root().resolve(SAVED), "*Z")) {
                saved.forEach(each -> ids.add(each.getFileName().toString()));
            }
        }
        return ids;
    }

    void require(String id, Call call) throws IOException, HostException {
        if (!ids(call).contains(id)) {
            throw new HostException("snapshot " + SnapshotName.shown(id)
                    + " is not on this appliance; the member that has it must be running");
        }
    }

    List<SnapshotView> views(List<String> ids, String self, Call call) throws IOException, HostException {
        List<SnapshotView> views = new ArrayList<>();
        // Each of these reads the mount table, so they are not repeated for every snapshot.
        boolean images = hasImages();
        Optional<Path> root = isServed() ? Optional.of(root()) : Optional.empty();
        for (String id : ids) {
            views.add(view(id, self, images, root, call));
        }
        return views;
    }

    /** @param root empty if the volume is not served */
    private SnapshotView view(String id, String self, boolean images, Optional<Path> root, Call call)
            throws IOException, HostException {
        Optional<SnapshotName> name = SnapshotName.parse(id);
        Optional<String> service = name.filter(parts -> parts.kind().isEmpty()).map(SnapshotName::label);
        String origin = service.isEmpty()
                ? name.map(SnapshotName::kind).orElse(SnapshotView.OTHER)
                : !images && root.isPresent() && isSync(root.get(), service.get())
                        ? SnapshotView.SYNC
                        : SnapshotView.SCHEDULED;
        Optional<Path> point = root.map(top -> SnapshotMounts.point(top, SnapshotName.shown(id)));
        return new SnapshotView(
                group,
                volume,
                SnapshotName.shown(id),
                takenAt(id, call),
                origin,
                service,
                images && !isSavedFiles(id) ? Optional.of(self) : Optional.empty(),
                point.isPresent() && access.isMounted(point.get()) ? point.map(Path::toString) : Optional.empty(),
                id,
                Optional.empty(),
                Optional.empty());
    }

    Instant takenAt(String id, Call call) throws IOException, HostException {
        if (isFetched(id)) {
            return SnapshotName.time(id.substring(FETCHED.length())).orElse(Instant.EPOCH);
        }
        Optional<SnapshotName> name = SnapshotName.parse(id);
        return name.isPresent()
                ? name.get().takenAt()
                : hasImages()
                        ? Files.getLastModifiedTime(images().file(id)).toInstant()
                        : access.takenAt(store(), root(), id, call);
    }

    private static boolean isSync(Path root, String service) throws IOException {
        Path kind = root.resolve(SnapServices.kindFile(service));
        return Files.exists(kind) && Files.readString(kind).equals(AutoService.Kind.SYNC.name());
    }

    Path point(String id) throws HostException {
        return SnapshotMounts.point(root(), SnapshotName.shown(id));
    }

    boolean isMounted(String id) throws HostException {
        return isServed() && access.isMounted(point(id));
    }

    void mount(String id, Path point, Call call) throws IOException, HostException {
        require(id, call);
        try {
            if (isSavedFiles(id)) {
                access.bind(savedFiles(id).root(), point, call);
            } else {
                access.mount(store(), root(), id, point, call);
            }
        } catch (HostException e) {
            access.unmount(point, call);
            if (!isSavedFiles(id)) {
                access.cleanUp(store(), root(), call);
            }
            throw e;
        }
    }

    /** Why the snapshot must not be removed. */
    Optional<Reason> use(String id) throws HostException {
        String name = SnapshotName.shown(id);
        if (isMounted(id)) {
            return Optional.of(ReasonCode.SNAPSHOT_IN_USE.blocks(
                    "snapshot " + name + " is mounted at " + point(id),
                    "run: sfo snapshot unmount " + group + "/" + volume + " " + name));
        }
        return !isServed()
                ? Optional.empty()
                : log().unfinished()
                        .filter(state -> state.request().snapshot().equals(id)
                                || state.undo().equals(Optional.of(id)))
                        .map(state -> ReasonCode.SNAPSHOT_IN_USE.blocks(
                                "an unfinished restore needs snapshot " + name, state.remedy()));
    }

    /** Does nothing if there is no such snapshot. */
    void remove(String id, Cancellation cancellation, Call call) throws IOException, HostException {
        if (isUndo(id) && isServed()) {
            Tree.delete(savedLinks(id).handles().root(), cancellation);
        }
        if (!ids(call).contains(id)) {
            return;
        }
        if (isSavedFiles(id)) {
            // Rename before deleting, so that a partly deleted directory is never mistaken for the snapshot.
            Path doomed = root().resolve(SAVED).resolve("removing");
            Tree.delete(doomed, cancellation);
            Tree.delete(Files.move(doomed.resolveSibling(id), doomed), cancellation);
        } else {
            store().remove(id, call);
            noteChange();
        }
    }

    /**
     * Rewrites a marker file to trigger snapshot replication, which sends nothing while the files are unchanged. A
     * failure, as on a full volume, only delays replication.
     */
    void noteChange() throws HostException {
        if (!hasImages()) {
            try {
                place.write(
                        group,
                        volume,
                        SnapServices.CHANGED,
                        Instant.now().toString().getBytes(StandardCharsets.UTF_8));
            } catch (HostException e) {
                LoggerFactory.getLogger(Catalog.class)
                        .warn("The standby may learn late of a change to the snapshots: {}", e.getMessage());
            }
        }
    }

    /**
     * Whether the snapshot is an image of an earlier volume with the same name. Images are kept when a volume is
     * destroyed.
     */
    boolean predatesVolume(String id, Call call) throws IOException, HostException {
        return hasImages()
                && !isFetched(id)
                && VolumeIdentity.read(root())
                        .map(VolumeIdentity::created)
                        .orElse(Instant.EPOCH)
                        .isAfter(takenAt(id, call));
    }
}
