package sfo.ops.replaced;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntUnaryOperator;
import sfo.ops.api.HostException;
import sfo.ops.path.Held;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;

/**
 * Keeps the agent's files on a volume closed to local accounts, unless a share needs them. An earlier release or a
 * restore may have left them open. Follows no client's symbolic link.
 *
 * @param shares the shares on this volume, with their Previous Versions configured
 * @param adoptedSamba whether an earlier release started the SMB server, whose sessions then lack {@link SnapshotVolume#FOLDER_GROUP}
 */
record VolumeModes(Path root, List<Share> shares, boolean adoptedSamba) {
    private static final int OWNER = 0700;
    private static final int GROUP_AND_OTHERS = 0077;

    static VolumeModes of(Path root, String volume, List<Share> shares, boolean adoptedSamba) {
        return new VolumeModes(
                root,
                shares.stream().filter(share -> share.volume().equals(volume)).toList(),
                adoptedSamba);
    }

    /** @param luns the LUNs on this volume */
    void close(List<Lun> luns) throws IOException {
        close(root.resolve(Share.RECORDS));
        if (!isShared(SnapshotVolume.FOLDER) && !showsVersions()) {
            close(root.resolve(SnapshotVolume.FOLDER));
        }
        if (!isShared(Share.LUNS)) {
            close(root.resolve(Share.LUNS));
        }
        for (Lun lun : luns) {
            if (!isShared(Share.LUNS) || !Path.of(lun.path()).normalize().startsWith(Share.LUNS)) {
                LunFile file = LunFile.of(root, lun.path());
                close(file.path());
                close(file.restored());
            }
        }
    }

    /** Lets the shares' clients into the directories that {@link #close} has closed. They get no LUN file that way. */
    void open() throws HostException, IOException {
        Path snapshots = root.resolve(SnapshotVolume.FOLDER);
        if (Files.isDirectory(snapshots, LinkOption.NOFOLLOW_LINKS)) {
            boolean forSamba = Files.getAttribute(snapshots, "unix:gid").equals(SnapshotVolume.FOLDER_GROUP);
            if (isShared(SnapshotVolume.FOLDER) || (showsVersions() && adoptedSamba)) {
                if (forSamba || isClosed(snapshots)) {
                    change(snapshots, mode -> mode | 0055);
                }
            } else if (showsVersions()) {
                if (!forSamba) {
                    Files.setAttribute(snapshots, "unix:gid", SnapshotVolume.FOLDER_GROUP, LinkOption.NOFOLLOW_LINKS);
                }
                change(snapshots, mode -> 0750);
            }
        }
        if (isShared(Share.LUNS) && isClosed(root.resolve(Share.LUNS))) {
            for (Path file : RunFiles.list(root.resolve(Share.LUNS))) {
                if (Files.isRegularFile(file)) {
                    close(file);
                }
            }
            change(root.resolve(Share.LUNS), mode -> mode | 0055);
        }
    }

    private boolean isShared(String directory) {
        return shares.stream()
                .anyMatch(share -> Path.of(share.directory()).normalize().startsWith(directory));
    }

    private boolean showsVersions() {
        return shares.stream()
                .anyMatch(share -> !share.options()
                        .getOrDefault(SmbModules.PREVIOUS_VERSIONS, "no")
                        .equalsIgnoreCase("no"));
    }

    private static boolean isClosed(Path directory) throws IOException {
        return Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)
                && (mode(directory) & 0777) == OWNER
                && Files.getAttribute(directory, "unix:uid").equals(0);
    }

    /** This also empties the mask of an ACL. */
    private void close(Path path) throws IOException {
        try {
            change(path, mode -> mode & ~GROUP_AND_OTHERS);
        } catch (NoSuchFileException absent) {
            // There is nothing to protect.
        }
    }

    private void change(Path path, IntUnaryOperator change) throws IOException {
        int mode = mode(path);
        if (change.applyAsInt(mode) != mode) {
            try (Held parent = Held.open(
                            root, root.relativize(path.resolveSibling("")).toString());
                    Held file = Held.entry(parent.path().resolve(path.getFileName()))) {
                int now = (int) Files.getAttribute(file.path(), "unix:mode") & 07777;
                Files.setAttribute(file.path(), "unix:mode", change.applyAsInt(now));
            } catch (Held.Redirected link) {
                // The link's target is not the agent's file.
            }
        }
    }

    private static int mode(Path path) throws IOException {
        return (int) Files.getAttribute(path, "unix:mode", LinkOption.NOFOLLOW_LINKS) & 07777;
    }
}
