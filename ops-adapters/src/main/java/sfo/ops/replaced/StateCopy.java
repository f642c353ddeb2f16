package sfo.ops.replaced;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.fs.FileId;
import sfo.ops.volume.snapshot.VolumeIdentity;

/**
 * Keeps a copy of a volume's {@link StateFile}s in the run directory. Changes by the servers and the agent are saved to
 * the copy. Changes caused by restoring a backup are undone from the copy. A restore is recognised by a deleted file, a
 * database with a new inode, or a modification time that has gone back. Not thread-safe.
 */
final class StateCopy {
    private static final Logger LOG = LoggerFactory.getLogger(StateCopy.class);
    private static final Path TOP = Path.of("");
    /**
     * How old a change must be before it is accepted as legitimate. A restored file looks new at first, because copying
     * tools set the old modification time last.
     */
    private static final Duration SETTLED = Duration.ofMillis(300);

    private final Exec exec;
    private final Path point;
    private final Path live;
    private final Path home;
    private final Path saved;
    private final FileIds databases;
    private final Consumer<Path> watch;
    private Map<String, FileId> ids = new TreeMap<>();
    private boolean unsettled;
    private boolean trusted;

    /** @param watch called with each directory's path, relative to {@code .sfo}, before the directory is read */
    StateCopy(Exec exec, Path point, Path home, Consumer<Path> watch) {
        this.exec = exec;
        this.point = point;
        this.live = point.resolve(".sfo");
        this.home = home;
        this.saved = home.resolve(".sfo");
        this.databases = new FileIds(home.resolve("databases.json"));
        this.watch = watch;
    }

    /**
     * Saves legitimate changes and undoes those of a restore. Returns false if a change was too recent to classify.
     *
     * @param ownChange whether the recent changes are known to be the agent's
     */
    boolean reconcile(boolean ownChange) throws IOException, HostException {
        trusted = ownChange;
        RunFiles.folder(home, "rwx------");
        if (!Files.isDirectory(live)) {
            RunFiles.folder(live, "rwx------");
            Durable.sync(point);
        }
        if (!VolumeIdentity.isIntact(home)) {
            // Do not put a damaged identity file back, because the administrator is told to remove it.
            forgetIdentity();
        }
        ids = databases.read();
        unsettled = false;
        try {
            directory(TOP, false);
        } catch (NoSuchFileException changedMeanwhile) {
            unsettled = true;
        } finally {
            databases.write(ids);
        }
        return !unsettled;
    }

    void forgetIdentity() throws IOException {
        Files.deleteIfExists(home.resolve(VolumeIdentity.FILE));
    }

    private void directory(Path path, boolean recreated) throws IOException, HostException {
        Path here = live.resolve(path);
        Path copy = saved.resolve(path);
        watch.accept(path);
        if (!Files.exists(copy)) {
            Files.copy(here, copy, StandardCopyOption.COPY_ATTRIBUTES);
        }
        boolean restored = recreated || wentBack(path);
        boolean recent = isRecent(here);
        FileTime modified = Files.getLastModifiedTime(here);
        Set<Path> entries = new TreeSet<>();
        RunFiles.list(here).forEach(entry -> entries.add(live.relativize(entry)));
        RunFiles.list(copy).forEach(entry -> entries.add(saved.relativize(entry)));
        for (Path entry : entries) {
            StateFile kind = StateFile.of(entry).orElse(null);
            if (kind == null) {
                continue;
            }
            if (!Files.notExists(live.resolve(entry), LinkOption.NOFOLLOW_LINKS)) {
                present(entry, kind);
            } else if (kind != StateFile.CLIENT || restored) {
                putBack(entry);
            } else if (recent) {
                unsettled = true;
            } else {
                RunFiles.delete(saved.resolve(entry));
            }
        }
        Files.setLastModifiedTime(copy, modified);
    }

    private void present(Path path, StateFile kind) throws IOException, HostException {
        Path file = live.resolve(path);
        Path copy = saved.resolve(path);
        if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
            directory(path, false);
        } else if (Files.exists(copy) && isRestored(path, kind)) {
            putBack(path);
        } else if (!Files.exists(copy) || micros(file) != micros(copy)) {
            // Let a recent change settle before saving it. A new file is saved at once, unless it is a database, which
            // is incomplete at first.
            if (isRecent(file) && (Files.exists(copy) || kind == StateFile.DATABASE)) {
                unsettled = true;
            } else {
                save(path);
            }
        }
    }

    private boolean isRestored(Path path, StateFile kind) throws IOException {
        Path file = live.resolve(path);
        FileId id = ids.get(path.toString());
        return switch (kind) {
            case CONSTANT -> Files.mismatch(file, saved.resolve(path)) >= 0;
            // A database that was replaced and then written to does not count as restored. Samba itself replaces and
            // writes a database when it converts the format.
            case DATABASE ->
                wentBack(path) || (id != null && !id.isAt(file) && !isRecent(file) && !wasLastWritten(file));
            default -> wentBack(path);
        };
    }

    /** Whether the modification time has gone back. A write after the clock was set back does not count. */
    private boolean wentBack(Path path) throws IOException {
        return micros(live.resolve(path)) < micros(saved.resolve(path)) && !wasLastWritten(live.resolve(path));
    }

    /** Whether the last change was a write, as opposed to a rename or a change of the times. */
    private static boolean wasLastWritten(Path file) throws IOException {
        Map<String, Object> times = Files.readAttributes(file, "unix:lastModifiedTime,ctime");
        return Objects.equals(times.get("lastModifiedTime"), times.get("ctime"));
    }

    /** The modification time in microseconds, which is the precision that {@link Files#copy} keeps. */
    private static long micros(Path file) throws IOException {
        return Files.getLastModifiedTime(file).to(TimeUnit.MICROSECONDS);
    }

    private boolean isRecent(Path file) throws IOException {
        return !trusted
                && Duration.between(Files.getLastModifiedTime(file).toInstant(), Instant.now())
                                .abs()
                                .compareTo(SETTLED)
                        < 0;
    }

    private void save(Path path) throws IOException {
        Path file = live.resolve(path);
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Path draft = home.resolve("draft");
        Files.copy(file, draft, StandardCopyOption.COPY_ATTRIBUTES, StandardCopyOption.REPLACE_EXISTING);
        if (micros(draft) == micros(file)) {
            Files.move(draft, saved.resolve(path), StandardCopyOption.ATOMIC_MOVE);
            identify(path);
        } else {
            unsettled = true;
        }
    }

    private void identify(Path path) throws IOException {
        if (StateFile.of(path).equals(Optional.of(StateFile.DATABASE))) {
            FileId.of(live.resolve(path)).ifPresent(id -> ids.put(path.toString(), id));
        }
    }

    private void putBack(Path path) throws IOException, HostException {
        Path file = live.resolve(path);
        Path copy = saved.resolve(path);
        if (Files.isDirectory(copy)) {
            Files.copy(copy, file, StandardCopyOption.COPY_ATTRIBUTES);
            directory(path, true);
        } else {
            Path draft = live.resolve("put-back.new");
            Files.copy(copy, draft, StandardCopyOption.COPY_ATTRIBUTES, StandardCopyOption.REPLACE_EXISTING);
            if (path.startsWith("reservations")
                    && !exec.run(Call.within(Duration.ofSeconds(10)), "chattr", "+S", draft.toString())
                            .ok()) {
                LOG.warn("Cannot enable synchronous writes on {}; a power cut can lose its latest change", file);
            }
            Durable.sync(draft);
            Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
            // Give the copy the time that the volume stored. The volume may round it, and the difference would look
            // like another restore.
            Files.setLastModifiedTime(copy, Files.getLastModifiedTime(file));
            identify(path);
        }
        Durable.sync(file.resolveSibling(""));
        LOG.warn("{} was replaced or deleted; the current version has been put back", file);
    }
}
