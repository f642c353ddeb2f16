package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.exec.Exec;
import sfo.ops.path.Held;
import sfo.ops.snapshot.files.ByContent;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.Changes;
import sfo.ops.snapshot.files.Hints;
import sfo.ops.snapshot.files.HoldingArea;
import sfo.ops.snapshot.files.Inode;
import sfo.ops.snapshot.files.Removal;
import sfo.ops.snapshot.files.Selection;
import sfo.ops.snapshot.files.SparseFile;
import sfo.ops.snapshot.files.Tree;
import sfo.ops.snapshot.files.TreeCopy;
import sfo.ops.volume.fs.BtrfsVolume;
import sfo.ops.volume.fs.SnapshotMounts;
import sfo.ops.volume.quota.VolumeLimits;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Lun;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.SnapshotName;

/** The file operations of a restore. Each step can be repeated after an interruption, even on another appliance.
 *
 * @param plan the result of {@link #preview}, once there is one
 */
record RestoreSteps(
        Catalog catalog,
        SnapshotRestore request,
        Optional<SnapshotRestore.Preview> plan,
        Exec exec,
        Path scratch,
        Cancellation cancellation,
        Call call) {
    static final String LIVE = SnapshotMounts.LIVE;
    static final String SOURCE = ".source";
    private static final String STAGING = ".sfo/restoring";

    /** The bytes to keep free for the log and the file system's metadata. */
    private static final long RESERVE = 1L << 20;

    private interface Work<T> {
        T on(Tree source, Tree live) throws IOException, HostException;
    }

    private <T> T withViews(String snapshot, Work<T> work) throws IOException, HostException {
        Path source = catalog.point(SOURCE);
        Path live = catalog.point(LIVE);
        removeViews(catalog, call);
        try {
            Tree.createPrivateDirectory(scratch);
            catalog.access().confine(catalog.root(), live, call);
            catalog.mount(snapshot, source, call);
            return work.on(new Tree(source.toRealPath()), new Tree(live.toRealPath()));
        } finally {
            removeViews(catalog, call);
            Tree.delete(scratch, () -> {});
        }
    }

    static void removeViews(Catalog catalog, Call call) throws IOException, HostException {
        catalog.access().unmount(catalog.point(SOURCE), call);
        catalog.access().unmount(catalog.point(LIVE), call);
    }

    private Path path() {
        return Tree.named(request.path());
    }

    private Path to() {
        return Tree.named(request.to());
    }

    private TreeCopy copier() throws HostException {
        return copier(Optional::of);
    }

    /** @param destination where a path of the copy's target ends up on the volume, if it does */
    private TreeCopy copier(Function<Path, Optional<Path>> destination) throws HostException {
        Predicate<Path> limited = new VolumeLimits(catalog.root()).limitedFolders();
        return new TreeCopy(
                exec,
                catalog.place().keepsOwners(),
                path -> destination
                        .apply(path)
                        .map(Tree.TOP::relativize)
                        .filter(limited)
                        .isPresent(),
                call);
    }

    private Set<Path> resources(String prefix) throws HostException {
        RestoreLog log = catalog.log();
        return request.resources().entrySet().stream()
                .filter(resource -> resource.getKey().startsWith(prefix))
                .flatMap(resource -> log.places(resource.getValue()))
                .collect(Collectors.toSet());
    }

    SnapshotRestore.Preview preview() throws IOException, HostException {
        return withViews(request.snapshot(), (source, live) -> {
            requirePaths(source, live);
            // Restoring a deleted LUN file counts as replacing it, because the server may still have it open.
            boolean replaces =
                    live.find(to()).exists() || resources("lun:").stream().anyMatch(lun -> lun.startsWith(to()));
            if (replaces && !path().equals(to())) {
                throw Invalid.exists("--to", request.to().substring(1), "a path that does not exist yet");
            }
            if (replaces) {
                UnitUsers.requireNone(request, new Tree(catalog.root().toRealPath()).at(to()));
            }
            Changes changes =
                    replaces ? inPlace(request.snapshot(), source, live) : toStaging(source, scratch.resolve("empty"));
            List<String> kept = Stream.concat(
                            changes.kept().stream(),
                            foreignMounts(source).stream().filter(mount -> mount.startsWith(path())))
                    .map(each -> each.toString().substring(1))
                    .sorted()
                    .toList();
            boolean alters = replaces && changes.written() + changes.deleted() > 0;
            boolean oneFile = alters && isOneFile(source, live);
            List<String> stops = alters && !oneFile ? stops(live, changes) : List.of();
            requireNoInitiators(stops);
            return new SnapshotRestore.Preview(
                    changes.written(),
                    changes.deleted(),
                    stops,
                    kept,
                    alters,
                    hasRoomToSave(changes, live, alters),
                    catalog.predatesVolume(request.snapshot(), call),
                    oneFile,
                    Optional.of(changes.names()));
        });
    }

    /** Whether one plain file is restored, and there is room for it beside the present one and its saved copy. */
    private boolean isOneFile(Tree source, Tree live) throws IOException, HostException {
        Inode wanted = source.find(path());
        Inode found = live.find(to());
        return wanted.isFile()
                && found.isFile()
                && !found.isLinked()
                && !resources("lun:").contains(to())
                && (clones()
                        || live.at(Tree.parent(to())).toFile().getUsableSpace()
                                > wanted.size() + (catalog.savesFiles() ? found.size() : 0) + 2 * RESERVE);
    }

    private boolean clones() throws HostException {
        return !catalog.savesFiles() && catalog.store() instanceof BtrfsVolume;
    }

    private void requireNoInitiators(List<String> stops) throws HostException {
        for (String name : stops) {
            if (name.startsWith("lun:") && !request.ignoreInitiators()) {
                Path file =
                        new Tree(catalog.root()).at(Path.of(request.resources().getOrDefault(name, "/")));
                List<String> initiators =
                        catalog.access().initiators(catalog.group(), file, call.atMost(Duration.ofSeconds(10)));
                if (!initiators.isEmpty()) {
                    throw new VolumeSnapshots.Refused(Lun.inUse(name, initiators));
                }
            }
        }
    }

    /** The files of the LUNs that had not changed when the restore began. They stay online, so they must not be written. */
    private Set<Path> servedLuns() throws HostException {
        RestoreLog log = catalog.log();
        return request.resources().entrySet().stream()
                .filter(lun -> lun.getKey().startsWith("lun:")
                        && !request.skipped().contains(lun.getKey())
                        && plan.filter(known -> !known.stops().contains(lun.getKey()))
                                .isPresent())
                .flatMap(lun -> log.places(lun.getValue()))
                .collect(Collectors.toSet());
    }

    private List<String> stops(Tree live, Changes changes) throws IOException, HostException {
        RestoreLog log = catalog.log();
        List<String> concerned = log.concerned(request.resources(), request.to());
        // Restoring a file with hard links stops all shares, because its other links can be in any of them.
        boolean linked = live.find(to()).isLinked() && !resources("lun:").contains(to());
        return request.resources().keySet().stream()
                .filter(name -> concerned.contains(name) || (linked && !name.startsWith("lun:")))
                .filter(name -> !name.startsWith("lun:")
                        || log.places(request.resources().getOrDefault(name, "/"))
                                .anyMatch(changes.changedLuns()::contains))
                .filter(name -> !request.skipped().contains(name))
                .sorted()
                .toList();
    }

    private void requirePaths(Tree source, Tree live) throws IOException, HostException {
        String shown = request.path().substring(1);
        if (!source.find(path()).exists()) {
            Optional<Path> spelled = source.lookAlike(path());
            if (spelled.isPresent()) {
                throw new VolumeSnapshots.OtherSpelling(Tree.text(spelled.get()));
            }
            String advice = source.find(Path.of("/data", shown)).exists()
                    ? "; did you mean data/" + shown + "?"
                    : request.source().isPresent()
                            ? ""
                            : "; to browse it, run: sfo snapshot mount " + request.group() + "/" + request.volume()
                                    + " " + SnapshotName.shown(request.snapshot());
            throw Invalid.notFound(
                    "path",
                    shown,
                    "a path in the snapshot, from the volume's root and not through a symbolic link" + advice);
        }
        if (Stream.of(path(), to()).anyMatch(each -> each.endsWith(".sfo"))
                && !(source.find(path()).isFile() && !live.find(to()).isDirectory())) {
            throw new Invalid("path", shown, "a path to your own data; a directory named .sfo belongs to the agent");
        }
        Optional<Path> obstacle = live.obstacle(to());
        if (obstacle.isPresent()) {
            throw new Invalid(
                    "path",
                    request.to().substring(1),
                    "a path through directories, but "
                            + obstacle.get().toString().substring(1)
                            + " is now a file or a symbolic link; restore that path, or use --to");
        }
        Set<Path> writable = catalog.access().mountsBelow(live.root());
        for (Path mount : foreignMounts(source)) {
            if (path().startsWith(mount) || (to().startsWith(mount) && !writable.contains(mount))) {
                throw new Invalid(
                        "path",
                        request.to().substring(1),
                        "a path outside " + mount.toString().substring(1)
                                + ", where a file system is mounted that the snapshot does not include");
            }
        }
    }

    private Set<Path> foreignMounts(Tree source) throws HostException {
        Set<Path> mounts = new HashSet<>(catalog.access().mountsBelow(catalog.root()));
        mounts.removeAll(catalog.access().mountsBelow(source.root()));
        if (Catalog.isFetched(request.snapshot())) {
            // Fetched files have a plain directory in place of a child dataset.
            catalog.access().mountsBelow(catalog.point(LIVE)).stream()
                    .filter(child -> Files.isDirectory(source.at(child), LinkOption.NOFOLLOW_LINKS))
                    .forEach(mounts::remove);
        }
        mounts.removeIf(mount -> mount.toString().contains("/.zfs/"));
        return mounts;
    }

    private boolean hasRoomToSave(Changes changes, Tree live, boolean replaces) throws IOException, HostException {
        long free = live.at(nearestDirectory(live, to())).toFile().getUsableSpace();
        long toSave =
                RESERVE + (catalog.savesFiles() ? changes.replacedBytes() + changes.growth() : changes.writtenBytes());
        String grow = "free up space, or enlarge the volume";
        if (free < changes.growth()) {
            throw noRoom("the restored data", changes.growth(), free, grow);
        }
        // Unlike ext4, a file system that copies on write keeps no blocks for root.
        if (!catalog.savesFiles() && free < changes.growth() + RESERVE) {
            throw noRoom(
                    "the restore with its log",
                    changes.growth() + RESERVE,
                    free,
                    "destroy another snapshot, or enlarge the volume");
        }
        if (replaces && free < toSave && !request.acceptLoss()) {
            throw noRoom(
                    "saving what the restore replaces",
                    toSave,
                    free,
                    grow + "; to restore without a way to undo it, add --accept-loss");
        }
        return replaces && free >= toSave;
    }

    private HostException noRoom(String what, long needed, long free, String remedy) {
        return new VolumeSnapshots.Refused(ReasonCode.RESTORE_NO_ROOM.blocks(
                what + " needs " + ((needed >> 20) + 1) + " MiB on volume " + request.volume() + ", and " + (free >> 20)
                        + " MiB are free",
                remedy));
    }

    private static Path nearestDirectory(Tree tree, Path path) throws IOException {
        return path.equals(Tree.TOP) || tree.find(path).isDirectory()
                ? path
                : nearestDirectory(tree, Tree.parent(path));
    }

    private Set<Path> internal() throws IOException, HostException {
        Tree volume = new Tree(catalog.root());
        Set<Path> internal =
                SnapshotRestore.INTERNAL.stream().map(Tree.TOP::resolve).collect(Collectors.toCollection(HashSet::new));
        catalog.access().mountsBelow(catalog.root()).forEach(mount -> internal.add(mount.resolve(".zfs")));
        // Also exclude the .sfo directory of a nested subvolume or dataset, which holds the hard links to its LUNs.
        resources("lun:").stream()
                .flatMap(lun -> Tree.ancestors(lun).stream())
                .map(above -> above.resolve(".sfo"))
                .filter(links -> Files.exists(volume.at(links), LinkOption.NOFOLLOW_LINKS))
                .forEach(internal::add);
        HoldingArea.nested(catalog.root()).forEach(top -> internal.add(top.resolve(".sfo")));
        return internal;
    }

    private Changes inPlace(String snapshot, Tree source, Tree live) throws IOException, HostException {
        Set<Path> excluded = internal();
        excluded.addAll(foreignMounts(source));
        excluded.addAll(servedLuns());
        boolean fetched = Catalog.isFetched(snapshot);
        return find(new Selection(
                source,
                catalog.takenAt(snapshot, call),
                catalog.isSavedFiles(snapshot) && !fetched
                        ? Optional.of(catalog.savedAbsences(snapshot))
                        : Optional.empty(),
                live,
                path(),
                excluded,

                // A rollback protects no paths, so that it can remove a share or LUN that the restore has half created.
                snapshot.equals(request.snapshot()) ? resources("") : Set.of(),
                resources("lun:"),
                clones(),
                fetched
                        ? new ByContent(source, live, catalog.place().keepsOwners())
                        : catalog.savesFiles()
                                ? Hints.NONE
                                : catalog.access()
                                        .hints(catalog.store(), catalog.root(), snapshot, cancellation, call)));
    }

    private Changes toStaging(Tree source, Path staging) throws IOException, HostException {
        return find(new Selection(
                source,
                Instant.EPOCH,
                Optional.empty(),
                new Tree(staging),
                path(),
                internal(),
                Set.of(),
                Set.of(),
                clones(),
                Hints.NONE));
    }

    private Changes find(Selection selection) throws IOException, HostException {
        return Changes.find(selection, scratch.resolve("changes"), cancellation);
    }

    void save(String undo) throws IOException, HostException {
        catalog.remove(undo, cancellation, call);
        if (!catalog.savesFiles()) {
            catalog.store().take(undo, call);
            return;
        }
        withViews(request.snapshot(), (source, live) -> {
            copier().save(
                            inPlace(request.snapshot(), source, live),
                            catalog.savedFiles(undo),
                            catalog.savedAbsences(undo));
            return undo;
        });
    }

    /**
     * Makes the destination equal to a snapshot.
     *
     * @param undo the snapshot that has the replaced data
     */
    void replace(String snapshot, Optional<String> undo, TreeCopy.Saved saved) throws IOException, HostException {
        if (plan.orElseThrow().oneFile()) {
            stage(snapshot);
            catalog.withLiveView(call, live -> {
                try (Held staging = holdStaging(live);
                        Removal removal = new Removal(live)) {
                    Path copy = new Tree(staging.path()).at(path());
                    removal.replace(to(), copy, version -> saved.test(version, true));
                    place(copy, live);
                    return removal.discard();
                }
            });
            unstage(false);
            return;
        }
        withViews(snapshot, (source, live) -> {
            Changes changes = inPlace(snapshot, source, live);
            if (undo.isPresent() && !path().equals(Tree.TOP)) {
                catalog.savedLinks(undo.get()).save(changes);
            }
            copier().apply(changes, Optional.of(catalog.savedLinks(snapshot)), saved);
            for (Map.Entry<String, Long> lun : request.lunBytes().entrySet()) {
                Path file = Path.of(lun.getKey());
                // If the LUN has grown since the snapshot, extend the restored file to the LUN's current size.
                if (changes.changedLuns().contains(file)
                        && live.find(file).isFile()
                        && live.find(file).size() < lun.getValue()) {
                    try (SparseFile open = SparseFile.writing(live.at(file))) {
                        open.resize(lun.getValue());
                    }
                }
                if (changes.changedLuns().contains(file) && live.find(file).isFile() && catalog.savesFiles()) {
                    SparseFile.allocate(live.at(file));
                }
            }
            return snapshot;
        });
    }

    /** A directory that clients cannot enter, in the subvolume or dataset of the destination. */
    private Path staging(Tree live) throws IOException {
        return live.at(HoldingArea.top(live, to())).resolve(STAGING);
    }

    private Held holdStaging(Tree live) throws IOException {
        return HoldingArea.holdPrivate(live.at(HoldingArea.top(live, to())), STAGING);
    }

    /** Copies the data to a staging directory that clients cannot see. Used if the restore replaces one file or nothing. */
    void stage(String snapshot) throws IOException, HostException {
        withViews(snapshot, (source, live) -> {
            // A parent that has a quota becomes a subvolume, and the copy must be staged in that.
            if (Tree.ancestors(to()).stream().anyMatch(copier().limited())) {
                copier().createParents(source, live, to());
            }
            Path staging = staging(live);
            Tree.delete(staging, cancellation);
            try (Held directory = holdStaging(live)) {
                copier(staged -> Optional.of(staged)
                                .filter(each -> each.startsWith(path()))
                                .map(each -> to().resolve(path().relativize(each))))
                        .apply(
                                toStaging(source, directory.path().resolve(".")),
                                Optional.empty(),
                                (version, overwritten) -> true);
            }
            copier().createParents(source, live, to());
            return staging;
        });
    }

    /** Removes the staging directory. If {@code place}, first moves the copy to its destination. */
    void unstage(boolean place) throws IOException, HostException {
        catalog.withLiveView(call, live -> {
            Tree staging = new Tree(staging(live));
            if (place && staging.find(path()).exists()) {
                place(staging.at(path()), live);
            }
            Tree.delete(staging.root(), cancellation);
            try (Stream<Path> others = Files.list(staging.root().resolveSibling(""))) {
                if (others.findAny().isEmpty()) {
                    Files.delete(staging.root().resolveSibling(""));
                }
            } catch (NoSuchFileException neverCreated) {
                // Nothing to remove: a nested subvolume or dataset may have no .sfo directory.
            }
            return staging;
        });
    }

    /** Does nothing if the copy is in place already. */
    private void place(Path copy, Tree live) throws IOException, HostException {
        if (Inode.of(copy).exists()) {
            // Java cannot pass a name that is not valid UTF-8 as an argument.
            Tree.createPrivateDirectory(scratch);
            Path names = Files.write(scratch.resolve("names"), Tree.terminated(copy));
            Files.write(names, Tree.terminated(live.at(to())), StandardOpenOption.APPEND);
            try {
                exec.need(
                        call, "xargs", "--null", "--arg-file=" + names, "mv", "--no-clobber", "--no-target-directory");
            } finally {
                Tree.delete(scratch, () -> {});
            }
        }
        if (Inode.of(copy).exists()) {
            throw new HostException("a client has created " + request.to().substring(1) + " meanwhile");
        }
    }
}
