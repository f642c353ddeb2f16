package sfo.ops.share;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.path.Held;
import sfo.ops.share.smb.UserFolders;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.model.ShellWord;
import sfo.protocol.model.SmbModules;

/**
 * Gives a share's directory its {@link Permissions}, and its files to the share's Unix group. Clients change the tree
 * meanwhile, so each directory is held open and no symbolic link is followed.
 */
final class DirectoryRights {
    private static final int TYPE = 0170000;
    private static final int DIRECTORY = 0040000;
    private static final int REGULAR = 0100000;
    private static final int SET_GROUP = 02000;
    private static final int OWNER = 0700;
    private static final int GROUP_READS = 040;
    private static final int OTHERS = 07;
    private static final int OTHERS_READ = 04;
    /** Each level takes two descriptors. */
    private static final int DEEPEST = 200;

    record Inode(int mode, int uid, int gid, Object key) {
        static Inode of(Path path) throws IOException {
            Map<String, Object> unix = Files.readAttributes(path, "unix:mode,uid,gid,fileKey", NOFOLLOW_LINKS);
            return new Inode(
                    (int) Objects.requireNonNull(unix.get("mode")),
                    (int) Objects.requireNonNull(unix.get("uid")),
                    (int) Objects.requireNonNull(unix.get("gid")),
                    Objects.requireNonNull(unix.get("fileKey")));
        }

        boolean isDirectory() {
            return (mode & TYPE) == DIRECTORY;
        }

        int permissions() {
            return mode & ~TYPE;
        }
    }

    private final Permissions.Directory wanted;
    /** The name of the folder of the recycle bins, which stay private. */
    private final String bins;

    private final int uid;
    private final int gid;
    private int formerGid;
    private boolean entriesChanged;
    private long left;
    private String firstLeft = "";

    DirectoryRights(Permissions.Directory wanted, int uid, int gid) {
        this.wanted = wanted;
        this.bins = UserFolders.binsOf(wanted.share());
        this.uid = uid;
        this.gid = gid;
    }

    /** Whether {@link #apply} has finished, as far as the directory itself tells. */
    boolean holds(Path directory) throws IOException {
        Inode is = Inode.of(directory);
        return is.uid == uid && is.gid == gid && is.permissions() == wanted.mode();
    }

    /** @return a warning if something stays closed to the share's users */
    Optional<Reason> apply(Path mount, String setRights) throws HostException {
        Path directory = mount.resolve(wanted.share().directory()).normalize();
        try (Held open = Held.exactly(mount, Path.of(wanted.share().directory()), entry -> {})) {
            Path held = open.path();
            Inode was = Inode.of(held.resolve("."));
            formerGid = was.gid;
            if (!holds(held.resolve("."))) {
                // The set-group-ID bit comes last, so that an interruption is noticed.
                Files.setAttribute(held, "unix:mode", wanted.mode() & ~SET_GROUP);
                Files.setAttribute(held, "unix:gid", gid);
                Files.setAttribute(held, "unix:uid", uid);
            }
            // Samba discards the Windows ACL of a file whose Unix permissions have changed.
            if (!SmbModules.hasWindowsAcls(wanted.share())) {
                adoptEntries(held, directory, directory.equals(mount), 0);
            }
            if (entriesChanged) {
                Durable.syncFileSystem(held);
            }
            Files.setAttribute(held, "unix:mode", wanted.mode());
            Durable.sync(held);
        } catch (IOException | DirectoryIteratorException e) {
            throw new HostException("cannot set the permissions of " + directory + ": " + e, e);
        }
        return left == 0
                ? Optional.empty()
                : Optional.of(ReasonCode.RIGHTS_NOT_APPLIED.warns(
                        "share " + wanted.share().name() + ": " + firstLeft
                                + (left > 1 ? " and " + (left - 1) + " more files or folders are" : " is")
                                + " closed to other users, and kept so",
                        "to open one to the share's users, run: chmod -R o+rX " + ShellWord.of(firstLeft) + " && "
                                + setRights));
    }

    /** @param shown the directory's ordinary path */
    private void adoptEntries(Path held, Path shown, boolean isVolumeRoot, int depth) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(held)) {
            for (Path entry : entries) {
                String name = entry.getFileName().toString();
                if ((isVolumeRoot && Share.VOLUMES_OWN.contains(name)) || name.equals(bins)) {
                    continue;
                }
                try {
                    adopt(entry, shown, depth);
                } catch (NoSuchFileException | Held.Redirected removedByAClient) {
                    // It needs no permissions any more.
                }
            }
        }
    }

    private void adopt(Path entry, Path parent, int depth) throws IOException {
        Inode is = Inode.of(entry);
        if (!is.isDirectory() && (is.mode & TYPE) != REGULAR) {
            return;
        }
        if (!isShared(is) || depth >= DEEPEST) {
            firstLeft = left++ == 0 ? parent.resolve(entry.getFileName()).toString() : firstLeft;
            return;
        }
        // The group gets what the owner has. A program loses its set-ID bits, because others can now change it.
        int mode =
                (is.permissions() | (is.mode & OWNER) >> 3) & ((wanted.fileMask() & OTHERS_READ) == 0 ? ~OTHERS : ~0);
        if (!is.isDirectory() && is.gid == gid && mode == is.permissions()) {
            return;
        }
        try (Held open = Held.entry(entry)) {
            Path held = open.path();
            if (!is.key.equals(Files.getAttribute(held, "fileKey"))) {
                return;
            }
            entriesChanged |= is.gid != gid || (is.isDirectory() ? mode | SET_GROUP : mode) != is.permissions();
            if (is.gid != gid) {
                Files.setAttribute(held, "unix:gid", gid);
            }
            if (is.isDirectory()) {
                if ((mode | SET_GROUP) != is.permissions()) {
                    Files.setAttribute(held, "unix:mode", mode | SET_GROUP);
                }
                adoptEntries(held, parent.resolve(entry.getFileName()), false, depth + 1);
            } else if (mode != is.permissions()) {
                Files.setAttribute(held, "unix:mode", mode & 0777);
            }
        }
    }

    /** Whether everybody who could enter the share's directory could read this. Anything else was closed on purpose. */
    private boolean isShared(Inode inode) {
        return (inode.mode & OTHERS_READ) != 0
                || ((inode.mode & GROUP_READS) != 0
                        && (inode.gid == gid || (inode.gid == formerGid && formerGid != 0)));
    }
}
