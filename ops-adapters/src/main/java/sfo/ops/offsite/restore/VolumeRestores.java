package sfo.ops.offsite.restore;

import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.SiteCopies;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.exec.Exec;
import sfo.ops.iscsi.ChapSecrets;
import sfo.ops.iscsi.LunDirectory;
import sfo.ops.offsite.Copying;
import sfo.ops.offsite.RestoreMark;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.SparseFile;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.json.Json;
import sfo.protocol.model.Destination;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;

/** Restores mounted volumes from off-site copies, and tracks its progress in a {@link RestoreMark} on each. */
public record VolumeRestores(Exec exec, Zfs zfs, Place place, RunningRestores running) implements SiteCopies {
    private static final String BY_HAND =
            "To get its files anyway, create the group and the volume, and copy them with rsync; see \"Restoring data\" in the manual";

    private CopySource source(String location) {
        return switch (Destination.parse(location).kind()) {
            case ZFS -> new ZfsSource(exec, zfs, location);
            case BTRFS -> new BtrfsSource(exec, location);
            case FOLDER, SSH, DAEMON -> new RsyncSource(exec, place, location);
        };
    }

    @Override
    public List<SiteCopies.Copy> find(String group, String location, Call call) throws HostException {
        return find(group, location, false, call);
    }

    @Override
    public List<SiteCopies.Copy> states(String group, String location, Call call) throws HostException {
        return find(group, location, true, call);
    }

    @Override
    public void fetch(SiteCopies.Copy copy, String path, boolean acceptLoss, VolumeSnapshots.Download download)
            throws HostException {
        String top = copy.manifest().directory();
        String within = Path.of("/", top).relativize(Path.of("/", path)).toString();
        CopySource source = source(copy.location());
        source.requireWhole(
                acceptLoss ? List.of() : copy.manifest().gap(within).stream().toList());
        source.fetch(
                copy,
                within,
                CopySource.Target.directory(download.directory(), top),
                acceptLoss,
                download::check,
                download.call());
    }

    /** Advice for an operator who has named a directory inside a copy. */
    private Optional<String> enclosingCopy(String location, Call call) {
        String parent = location.replaceFirst("/[^/]+/?$", "");
        try {
            return source(parent).find(call).stream()
                    .findAny()
                    .map(any -> location + " is a directory inside a copy. Name the copy itself: --from " + parent);
        } catch (HostException | Invalid none) {
            return Optional.empty();
        }
    }

    private List<SiteCopies.Copy> find(String group, String location, boolean earlier, Call call) throws HostException {
        if (!Copying.lacks().isEmpty()) {
            throw new HostException(
                    "this appliance lacks " + Copying.lacks().getFirst().sentence());
        }
        CopySource source = source(location);
        List<SiteCopies.Copy> all;
        try {
            all = earlier ? source.states(call) : source.find(call);
        } catch (Invalid e) {
            throw new HostException(
                    "the manifest of " + location + " is unusable: " + e.getMessage() + ". " + BY_HAND, e);
        } catch (HostException e) {
            throw new HostException("cannot read " + location + ": " + e.getMessage(), e);
        }
        if (all.isEmpty()) {
            throw new HostException(enclosingCopy(location, call)
                    .orElse(location
                            + " has no copy with a group's definition. It is not the destination of a sync, its first sync did not finish, or release 0.2.0 or earlier wrote it. If the old group still runs, upgrade it and run the sync again. "
                            + BY_HAND));
        }
        List<SiteCopies.Copy> own = all.stream()
                .filter(copy -> copy.manifest().group().name().equals(group))
                .toList();
        if (own.isEmpty()) {
            String other = all.get(0).manifest().group().name();
            throw new HostException(location + " is a copy of group " + other + ", not of " + group
                    + ". To restore that group, run: sfo restore " + other + " --from " + location);
        }
        return own;
    }

    @Override
    public SiteCopies.Check check(SiteCopies.Copy copy, Call call) throws HostException {
        return source(copy.location()).check(copy, call);
    }

    private static String origin(String volume, List<SiteCopies.Copy> copies) {
        return copies.stream()
                .flatMap(copy -> Stream.ofNullable(copy.manifest().volumeIds().get(volume)))
                .map(UUID::toString)
                .findFirst()
                .orElse(volume);
    }

    @Override
    public SiteCopies.Content content(String group, String volume, List<SiteCopies.Copy> copies) throws HostException {
        Path root = place.root(group, volume);
        Optional<RestoreMark> mark = RestoreMark.read(root);
        if (mark.isPresent()) {
            return mark.get().origin().equals(origin(volume, copies))
                    ? mark.get().content()
                    : SiteCopies.Content.FOREIGN;
        }
        for (Path entry : RunFiles.list(root)) {
            boolean standard = Set.of("data", "lost+found", SnapshotVolume.FOLDER)
                            .contains(entry.getFileName().toString())
                    && Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS);
            if (!entry.endsWith(".sfo") && !(standard && RunFiles.list(entry).isEmpty())) {
                return SiteCopies.Content.FOREIGN;
            }
        }
        return SiteCopies.Content.EMPTY;
    }

    @Override
    public void reserve(String group, Volume volume, List<SiteCopies.Copy> copies, Call call) throws HostException {
        if (content(group, volume.name(), copies) == SiteCopies.Content.EMPTY) {
            for (SiteCopies.Copy copy : copies) {
                source(copy.location()).requireVacant(copy, group, volume, call);
            }
            mark(
                    group,
                    volume.name(),
                    new RestoreMark(origin(volume.name(), copies), List.of(), SiteCopies.Content.COPYING));
        }
    }

    @Override
    public void restore(GroupDefinition group, Volume volume, List<SiteCopies.Copy> copies, Call call)
            throws HostException {
        running.restore(group.name(), call, tagged -> {
            WrittenBytes written = new WrittenBytes(place.root(group.name(), volume.name()), call.progress());
            written.report();
            try {
                // One figure covers all commands of the restore.
                fill(group, volume, copies, tagged.reportingTo(_ -> {}));
            } finally {
                written.stop();
            }
        });
    }

    private void fill(GroupDefinition group, Volume volume, List<SiteCopies.Copy> copies, Call call)
            throws HostException {
        Path root = place.root(group.name(), volume.name());
        reserve(group.name(), volume, copies, call);
        SiteCopies.Content content = content(group.name(), volume.name(), copies);
        if (content == SiteCopies.Content.FOREIGN || content == SiteCopies.Content.FINISHED) {
            throw new HostException("volume " + volume.name() + " contains other data, and was not changed");
        }
        List<String> digests =
                copies.stream().map(copy -> copy.manifest().digest()).toList();
        boolean resumes = RestoreMark.read(root).orElseThrow().copies().equals(digests);
        if (content == SiteCopies.Content.COPIED && resumes) {
            return;
        }
        String origin = origin(volume.name(), copies);
        mark(group.name(), volume.name(), new RestoreMark(origin, digests, SiteCopies.Content.COPYING));

        List<Lun> luns = copies.stream()
                .flatMap(copy -> copy.manifest().group().targets().stream())
                .flatMap(target -> target.luns().stream())
                .filter(lun -> lun.volume().equals(volume.name()))
                .toList();
        if (volume.fileSystem() == Volume.FileSystem.BTRFS
                && luns.stream().anyMatch(lun -> Path.of(lun.path()).startsWith(Share.LUNS))) {
            // The restored files inherit the directory's No_COW attribute, which a file cannot get later.
            new LunDirectory(new Zfs(exec, List.of()), root, volume.pool(group.name())).create(call);
        }
        for (SiteCopies.Copy copy : copies) {
            source(copy.location())
                    .restore(
                            copy,
                            new CopySource.Target(
                                    group, volume, root, resumes, () -> running.requireNotStopping(group.name())),
                            call);
        }
        for (Lun lun : luns) {
            if (!volume.hasPool() && lunBytes(group.name(), lun) > 0) {
                Io.TYPED.run(
                        "cannot allocate " + lun.path(),
                        () -> SparseFile.allocate(root.resolve(lun.path()).toRealPath()));
            }
        }
        for (Volume each : group.volumes()) {
            exec.need(
                    call,
                    "sync",
                    "--file-system",
                    place.root(group.name(), each.name()).toString());
        }
        mark(group.name(), volume.name(), new RestoreMark(origin, digests, SiteCopies.Content.COPIED));
    }

    private void mark(String group, String volume, RestoreMark mark) throws HostException {
        place.write(group, volume, RestoreMark.FILE, Json.bytes(mark));
    }

    @Override
    public long lunBytes(String group, Lun lun) throws HostException {
        Path root = place.root(group, lun.volume());
        Path file = root.resolve(lun.path());
        return Io.TYPED.get(
                "cannot inspect " + file,
                () -> Files.isRegularFile(file) && file.toRealPath().startsWith(root.toRealPath())
                        ? Files.size(file)
                        : 0);
    }

    @Override
    public boolean lockIfSecretMissing(String group, IscsiTarget target) throws HostException {
        Set<Path> mounts = new HashSet<>();
        for (Lun lun : target.luns()) {
            mounts.add(place.root(group, lun.volume()));
        }
        return target.chapUser().isPresent()
                && ChapSecrets.lockIfMissing(target.chapUser().get(), mounts);
    }

    @Override
    public void finish(String group, String volume, List<SiteCopies.Copy> takenOver) throws HostException {
        RestoreMark copied = RestoreMark.read(place.root(group, volume))
                .orElseThrow(() -> new HostException("volume " + volume + " has not been restored"));
        mark(
                group,
                volume,
                new RestoreMark(
                        copied.origin(),
                        takenOver.stream()
                                .map(copy -> copy.manifest().digest())
                                .filter(copied.copies()::contains)
                                .toList(),
                        SiteCopies.Content.FINISHED));
    }

    /** The warning for a mounted volume whose restore has not finished. */
    public static Optional<Reason> unfinished(String group, String volume, Path root) {
        try {
            return RestoreMark.read(root)
                    .filter(mark -> mark.content() != SiteCopies.Content.FINISHED)
                    .map(mark -> ReasonCode.RESTORE_UNFINISHED.warns(
                            "the restore of volume " + volume + " has not finished",
                            "if it is no longer running, repeat: sfo restore " + group + " --from DESTINATION"));
        } catch (HostException unreadable) {
            return Optional.empty(); // The health probes report a volume that cannot be read.
        }
    }
}
