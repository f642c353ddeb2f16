package sfo.ops.volume.sendreceive;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.api.ServiceRuns.Seen;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Streaming;
import sfo.ops.exec.Tools;
import sfo.ops.volume.btrfs.SubvolumeTree;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** A btrfs subvolume, with its read-only snapshots next to it in {@code .sfo/GROUP/NAME}. */
final class Subvolume extends SnapshotStore {
    /** A marker file in a subvolume that existed before it became a volume. It is replicated with the data. */
    private static final String ADOPTED = ".sfo/adopted";
    /** The inode number of the placeholder that a snapshot contains instead of a nested subvolume. */
    private static final Long PLACE = 2L;

    private final Exec exec;
    private final Path path;
    private final Path folder;
    private final SubvolumeIdentity identity;
    private final SubvolumeVersions versions;

    /** @param path the location of the writable subvolume */
    Subvolume(Exec exec, String group, Path path, SubvolumeIdentity identity) {
        this.identity = identity;
        this.exec = exec;
        this.path = path;
        this.folder = path.resolveSibling(".sfo").resolve(group).resolve(String.valueOf(path.getFileName()));
        this.versions = new SubvolumeVersions(exec, path, folder);
    }

    @Override
    Versions versions() {
        return versions;
    }

    static List<Lack> lacks() {
        return Tools.lacks(Map.of("btrfs", "btrfs-progs"), false, "btrfs");
    }

    @Override
    Path path() {
        return path;
    }

    @Override
    Seen look(Call call) throws HostException {
        return Files.isDirectory(folder)
                ? new Seen("", kept())
                : Seen.nothing("the volume's btrfs pool is not mounted; mount it as it is mounted at boot");
    }

    @Override
    void prepare(Call call) throws HostException {
        if (Files.exists(path)) {
            throw new HostException(path
                    + " already exists; expected a name that is unused on every member except the active appliance; if it is no longer needed, run: btrfs subvolume delete "
                    + path);
        }
        makeFolder(call);
        identity.write(SubvolumeIdentity.NONE);
    }

    @Override
    boolean adopt(Call call) throws HostException {
        if (!exists(call)) {
            return false;
        }
        try {
            if (!SubvolumeTree.ROOT.equals(Files.getAttribute(path, "unix:ino")) || !Files.isWritable(path)) {
                throw new HostException(path
                        + " already exists; expected a writable subvolume or an unused name; see: btrfs subvolume list "
                        + path.getParent());
            }
            List<String> inside = btrfs(call, "subvolume", "list", "-o", path.toString())
                    .lines()
                    .map(line -> line.replaceFirst(".* path ", ""))
                    .toList();
            if (!inside.isEmpty()) {
                throw new HostException(path + " contains nested subvolumes, which its snapshots would omit: "
                        + String.join(", ", inside)
                        + "; expected none; make each a separate volume or replace it with a directory");
            }
            makeFolder(call);
            Files.createDirectories(path.resolve(".sfo"));
            Files.setPosixFilePermissions(path.resolve(".sfo"), PosixFilePermissions.fromString("rwx------"));
            Durable.write(path.resolve(ADOPTED), new byte[0]);
            recordIdentity(call);
            return true;
        } catch (IOException e) {
            throw new HostException("cannot create a volume from " + path + ": " + e.getMessage(), e);
        }
    }

    @Override
    boolean isAdopted() {
        return Files.exists(path.resolve(ADOPTED));
    }

    private void makeFolder(Call call) throws HostException {
        Path pool = path.toAbsolutePath().getParent();
        Io.TERSE.run("cannot create " + folder, () -> {
            if (pool == null
                    || !Files.isDirectory(pool)
                    || !Files.getFileStore(pool).type().equals("btrfs")) {
                throw new HostException(pool
                        + " is not a directory on a btrfs file system; expected such a directory on every member, mounted at boot; see: "
                        + "findmnt -t btrfs");
            }
            Files.createDirectories(folder);
            if (!names(call).isEmpty()) {
                throw new HostException(folder
                        + " has snapshots of an earlier volume with the same name; if they are no longer needed, run:"
                        + " btrfs subvolume delete " + folder + "/*");
            }
        });
    }

    @Override
    void unprepare(Call call) throws HostException {
        identity.delete();
        if (Files.isDirectory(folder) && names(call).isEmpty()) {
            removeFolder();
        }
    }

    private void removeFolder() throws HostException {
        Io.TERSE.run("cannot remove " + folder, () -> Files.delete(folder));
    }

    /**
     * Compares the subvolume's UUID with the recorded one. They can differ after an upgrade or an interrupted
     * promotion, so on a mismatch the volume's snapshots are used to decide whether the subvolume belongs to the
     * volume.
     */
    @Override
    boolean isTaken(Call call) throws HostException {
        if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            return false;
        }
        if (!isSubvolume()) {
            return true;
        }
        String shown = btrfs(call, "subvolume", "show", path.toString());
        Optional<String> recorded = identity.read();
        if (recorded.equals(Optional.of(value(shown, "UUID")))) {
            return false;
        }
        if (!Files.isDirectory(folder)) {
            return true;
        }
        List<String> snapshots = snapshots(call);
        for (String name : snapshots) {
            String snapshot =
                    btrfs(call, "subvolume", "show", folder.resolve(name).toString());
            if (value(snapshot, "Parent UUID").equals(value(shown, "UUID"))
                    || value(shown, "Parent UUID").equals(value(snapshot, "UUID"))) {
                return false;
            }
        }
        boolean justCreated = recorded.orElse(SubvolumeIdentity.NONE).equals(SubvolumeIdentity.NONE)
                && within(path).isEmpty();
        boolean fromEarlierRelease = recorded.isEmpty()
                && (isAdopted() || FileSystems.hasFolders(path) || Files.exists(path.resolve(".sfo/claim")));
        return !snapshots.isEmpty() || !(justCreated || fromEarlierRelease);
    }

    private boolean isSubvolume() throws HostException {
        return Io.TERSE.get(
                "cannot inspect " + path,
                () -> Files.isDirectory(path) && SubvolumeTree.ROOT.equals(Files.getAttribute(path, "unix:ino")));
    }

    private void recordIdentity(Call call) throws HostException {
        identity.write(value(btrfs(call, "subvolume", "show", path.toString()), "UUID"));
    }

    @Override
    Reason foreign() {
        return ReasonCode.REPLICA_FOREIGN.blocks(
                path + " does not belong to this volume and was left untouched",
                "Mount the correct file system, or move " + path
                        + " away. If you restored the volume there, write the UUID from" + " 'btrfs subvolume show "
                        + path + "' to " + identity.file());
    }

    @Override
    List<String> children(Call call) throws HostException {
        return new SubvolumeTree(exec, path).children(call);
    }

    @Override
    boolean exists(Call call) {
        return Files.isDirectory(path);
    }

    @Override
    boolean isSeen() {
        return Files.isDirectory(path);
    }

    @Override
    void open(Call call) throws HostException {
        makeWritable(call);
        versions.restore();
    }

    private void makeWritable(Call call) throws HostException {
        if (exists(call)) {
            recordIdentity(call);
            return;
        }
        Optional<String> last = last(call);
        if (last.isPresent()) {
            btrfs(call, "subvolume", "snapshot", folder.resolve(last.get()).toString(), path.toString());
            removePlaces();
        } else {
            btrfs(call, "subvolume", "create", path.toString());
        }
        if (!exists(call)) {
            throw new HostException(
                    "btrfs succeeded, but did not create " + path + "; see: btrfs subvolume list " + folder);
        }
        recordIdentity(call);
    }

    /** Removes the empty placeholder directories that a snapshot contains instead of nested auto-snap snapshots. */
    private void removePlaces() throws HostException {
        Path nested = path.resolve(SnapshotVolume.FOLDER);
        if (Files.isDirectory(nested)) {
            Io.TERSE.run("cannot empty " + nested, () -> {
                for (Path place : within(nested)) {
                    if (PLACE.equals(Files.getAttribute(place, "unix:ino", LinkOption.NOFOLLOW_LINKS))) {
                        Files.delete(place);
                    }
                }
            });
        }
    }

    private static List<Path> within(Path folder) throws HostException {
        try (Stream<Path> all = Files.list(folder)) {
            return all.sorted().toList();
        } catch (IOException e) {
            throw new HostException("cannot list " + folder + ": is its pool mounted? " + e.getMessage(), e);
        }
    }

    // --- Snapshots

    @Override
    List<String> names(Call call) throws HostException {
        return within(folder).stream()
                .map(each -> String.valueOf(each.getFileName()))
                .toList();
    }

    @Override
    boolean isAsIn(String snapshot, Call call) throws HostException {
        // Sync first, so that the subvolume's generation number is current.
        btrfs(call, "filesystem", "sync", folder.toString());
        String now = btrfs(call, "subvolume", "show", path.toString());
        String then = btrfs(call, "subvolume", "show", folder.resolve(snapshot).toString());
        // Newer kernels do not advance the generation of an unchanged subvolume when a snapshot is taken.
        boolean takenOfIt = value(then, "Parent UUID").equals(value(now, "UUID"))
                && Long.parseLong(value(now, "Generation")) <= Long.parseLong(value(then, "Gen at creation"));
        boolean madeFromIt = value(now, "Parent UUID").equals(value(then, "UUID"))
                && value(now, "Generation").equals(value(now, "Gen at creation"));
        return takenOfIt || madeFromIt;
    }

    private static String value(String shown, String key) throws HostException {
        Matcher line = Pattern.compile("(?m)^\\s*" + key + ":\\s+(\\S+)\\s*$").matcher(shown);
        if (!line.find()) {
            throw new HostException("btrfs subvolume show: expected a line \"" + key + ":\", found " + shown);
        }
        return line.group(1);
    }

    @Override
    void snapshot(String name, Call call) throws HostException {
        requireOwn(call);
        versions.updateAccessTimes();
        btrfs(
                call,
                "subvolume",
                "snapshot",
                "-r",
                path.toString(),
                folder.resolve(name).toString());
    }

    @Override
    void rename(String name, String next, Call call) throws HostException {
        btrfs(call, "filesystem", "sync", folder.toString());
        Io.TERSE.run(
                "cannot rename " + folder.resolve(name),
                () -> Files.move(folder.resolve(name), folder.resolve(next), StandardCopyOption.ATOMIC_MOVE));
        btrfs(call, "filesystem", "sync", folder.toString());
    }

    @Override
    void delete(String name, Call call) throws HostException {
        delete(folder.resolve(name), call);
    }

    @Override
    Streaming send(String name, Optional<String> parent) throws HostException {
        List<String> argv = new ArrayList<>(List.of("btrfs", "send", "-q"));
        parent.ifPresent(p -> argv.addAll(List.of("-p", folder.resolve(p).toString())));
        argv.add(folder.resolve(unfinished(name)).toString());
        return exec.stream(argv);
    }

    /** Ignores {@code name}, because btrfs takes the snapshot's name from the stream. */
    @Override
    void receive(String name, Source stream, Call call) throws IOException, HostException {
        try (Streaming receive = exec.stream(List.of("btrfs", "receive", "-q", folder.toString()))) {
            stream.into(receive);
        }
    }

    // --- Removal

    /** A subvolume that has nested subvolumes cannot be deleted, so it is set aside even if it is unchanged. */
    @Override
    void leave(String as, Call call) throws HostException {
        if (!exists(call)) {
            return;
        }
        Optional<String> last = last(call);
        boolean known = last.isPresent() && isAsIn(last.get(), call);
        if (!isTaken(call)) {
            versions.store(call);
        }
        if (known
                && exec.run(call, "btrfs", "subvolume", "delete", path.toString())
                        .ok()) {
            return;
        }
        Path kept = path.resolveSibling(keptPrefix() + as);
        Io.TERSE.run("cannot save the split-brain copy of " + path, () -> {
            if (Files.exists(kept)) {
                throw new FileAlreadyExistsException(kept.toString(), null, "move it away");
            }
            Files.move(path, kept, StandardCopyOption.ATOMIC_MOVE);
        });
        btrfs(call, "property", "set", "-ts", kept.toString(), "ro", "true");
        btrfs(call, "filesystem", "sync", folder.toString());
    }

    /** Deletes the newest snapshot last, so that a repeated call finds the copy that it has already saved. */
    @Override
    void giveUp(List<String> later, Optional<String> common, String as, Call call) throws HostException {
        String newest = later.get(later.size() - 1);
        Path kept = path.resolveSibling(keptPrefix() + as + "-" + newest);
        if (!Files.exists(kept)) {
            btrfs(call, "subvolume", "snapshot", "-r", folder.resolve(newest).toString(), kept.toString());
        }
        btrfs(call, "filesystem", "sync", folder.toString());
        for (String name : later) {
            delete(name, call);
        }
    }

    private String keptPrefix() {
        return path.getFileName() + ".kept-";
    }

    private List<String> kept() throws HostException {
        return Io.TERSE
                .list("cannot list the split-brain copies of " + path, path.resolveSibling(""), keptPrefix() + "*")
                .stream()
                .map(Path::toString)
                .sorted()
                .toList();
    }

    /** Nothing to complete, because the rename is atomic. */
    @Override
    void endLeave(String as, Call call) {}

    @Override
    void close(String as, Call call) throws HostException {
        if (exists(call) && !isTaken(call)) {
            versions.store(call);
            delete(path, call);
        }
    }

    /** Also deletes the auto-snap snapshots. */
    @Override
    void deleteAll(Call call) throws HostException {
        versions.stopRestoring();
        if (!isTaken(call) && !isAdopted()) {
            Path nested = path.resolve(SnapshotVolume.FOLDER);
            if (Files.isDirectory(nested)) {
                for (Path each : within(nested)) {
                    new SubvolumeTree(exec, each).delete(call);
                }
            }
            if (exists(call)) {
                delete(path, call);
            }
        }
        if (Files.isDirectory(folder)) {
            for (String name : names(call)) {
                delete(name, call);
            }
            versions.deleteAll(call);
            removeFolder();
        }
        identity.delete();
    }

    private void delete(Path subvolume, Call call) throws HostException {
        btrfs(call, "subvolume", "delete", subvolume.toString());
    }

    private String btrfs(Call call, String... words) throws HostException {
        List<String> argv = new ArrayList<>(List.of("btrfs"));
        argv.addAll(List.of(words));
        return exec.need(call, argv, "");
    }
}
