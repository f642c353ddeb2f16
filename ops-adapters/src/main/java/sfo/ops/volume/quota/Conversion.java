package sfo.ops.volume.quota;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.sun.jna.Native;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ProcFs;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;
import sfo.ops.path.Held;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.btrfs.BtrfsHandle;
import sfo.protocol.model.Sha256;

/**
 * Replaces a plain directory with a subvolume that has clones of its files. The two are exchanged in one step, so after a
 * crash the path has all files either way. The directory is deleted only if it has not changed since it was cloned.
 *
 * <p>Both pass through {@link #WORK}, under a name that is the directory's fingerprint, so tidying up needs no log.
 */
record Conversion(Exec exec, Path root) {
    private static final String WORK = ".sfo/converting";
    private static final String DOOMED = "removing";
    private static final String EMPTY = "empty-";
    private static final int RENAME_EXCHANGE = 2;

    /** @param folder relative to the volume's root. No client may be able to change it, unless it is empty */
    void convert(Path folder, boolean mustBeEmpty, Call call) throws IOException, HostException {
        RunFiles.folder(root.resolve(WORK), "rwx------");
        try (Held parent = Held.exactly(root, folder.resolveSibling(""), entry -> {});
                Held held = Held.entry(parent.path().resolve(folder.getFileName()))) {
            Path directory = held.path().resolve(".");
            String before = fingerprint(directory);
            if (mustBeEmpty && !before.startsWith(EMPTY)) {
                throw inUse(folder, "a client has just created a file in it");
            }
            Path copy = root.resolve(WORK).resolve(before);
            BtrfsHandle.createSubvolume(copy);
            exec.need(
                    call,
                    "cp",
                    "--recursive",
                    "--no-dereference",
                    "--preserve=mode,ownership,timestamps,links,xattr",
                    "--reflink=auto",
                    directory.toString(),
                    copy.toString());
            Durable.syncFileSystem(root);
            Optional<String> writer = writer(directory.toRealPath());
            if (writer.isPresent() || !fingerprint(directory).equals(before)) {
                throw inUse(folder, writer.orElse("it has changed meanwhile"));
            }
            byte[] place = Held.terminated(parent.path().resolve(folder.getFileName()));
            if (RawLibc.renameat2(Libc.AT_FDCWD, Held.terminated(copy), Libc.AT_FDCWD, place, RENAME_EXCHANGE) != 0) {
                throw new IOException("cannot replace " + folder + ": " + Libc.strerror(Native.getLastError()));
            }
            Durable.syncFileSystem(root);
        } finally {
            tidy(call);
        }
    }

    private HostException inUse(Path folder, String why) {
        return new HostException("cannot make " + root.resolve(folder) + " a subvolume for its quota, because " + why
                + "; repeat the command when nothing writes to it");
    }

    /** Deletes unfinished copies, and the directories whose files are all in their subvolumes. */
    void tidy(Call call) throws IOException, HostException {
        Path doomed = root.resolve(WORK).resolve(DOOMED);
        RunFiles.delete(doomed);
        for (Path entry : leftovers()) {
            String name = String.valueOf(entry.getFileName());
            if (BtrfsHandle.isSubvolume(entry)) {
                exec.need(call, "btrfs", "subvolume", "delete", entry.toString());
            } else if (name.startsWith(EMPTY)) {
                try {
                    Files.delete(entry);
                } catch (DirectoryNotEmptyException usedAtTheLastMoment) {
                    // It stays among the leftovers, which are reported.
                }
            } else if (writer(entry).isEmpty() && fingerprint(entry).equals(name)) {
                Files.move(entry, doomed, StandardCopyOption.ATOMIC_MOVE);
                RunFiles.delete(doomed);
            }
        }
    }

    /** What a crash has left, and the directories that were changed just as they were replaced. */
    List<Path> leftovers() throws HostException {
        return RunFiles.list(root.resolve(WORK));
    }

    /** Differs after any change to an entry. The directory's own change time is left out, because the exchange sets it. */
    private String fingerprint(Path directory) throws IOException, HostException {
        Object volume = Files.getAttribute(root, "unix:dev");
        String sum = "";
        long entries = -1;
        try (Stream<Path> files = Files.walk(directory)) {
            for (Iterator<Path> each = files.iterator(); each.hasNext(); entries++) {
                Path file = each.next();
                String names = entries < 0 ? "unix:dev,ino,mode,uid,gid" : "unix:dev,ino,size,ctime";
                Map<String, Object> inode = new TreeMap<>(Files.readAttributes(file, names, NOFOLLOW_LINKS));
                if (!volume.equals(inode.remove("dev"))) {
                    throw new HostException("cannot set a quota around " + file.toRealPath()
                            + ", which is in another subvolume or mount; move it out of the directory");
                }
                sum = Sha256.of(sum + inode);
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        return entries == 0 ? EMPTY + Files.getAttribute(directory, "unix:ino") : sum;
    }

    /** Names a process that has a file below the directory mapped, or open for writing. */
    private static Optional<String> writer(Path directory) throws HostException {
        return ProcFs.processes(process -> ProcFs.read(process.resolve("maps")).contains(" " + directory + "/")
                        || ProcFs.descriptors(process)
                                .anyMatch(link -> ProcFs.target(link).startsWith(directory) && writes(link)))
                .stream()
                .findFirst()
                .map(process -> "process " + process.pid() + " (" + ProcFs.name(Path.of("/proc/" + process.pid()))
                        + ") has a file in it open");
    }

    private static boolean writes(Path descriptor) {
        try {
            return Files.getPosixFilePermissions(descriptor, NOFOLLOW_LINKS).contains(PosixFilePermission.OWNER_WRITE);
        } catch (IOException closedMeanwhile) {
            return false;
        }
    }
}
