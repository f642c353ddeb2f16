package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.protocol.model.Volume;

/** Creates a file system with the standard directories of a volume. */
public final class FileSystems {
    /** The exit code of blkid if it finds no signature. */
    private static final int NOTHING_FOUND = 2;

    /** Matches mke2fs 1.47 and later. */
    private static final Pattern PREZEROED_SINCE = Pattern.compile("mke2fs (1\\.(4[7-9]|[5-9]\\d)|[2-9])\\.");

    private static final Duration MKFS_PATIENCE = Duration.ofSeconds(45);

    private FileSystems() {}

    /**
     * Runs mkfs, and retries after one known race: before it writes, mkfs.btrfs examines every mounted loop device, and
     * fails while an unrelated loop device is being detached or has lost its file. This can be recognized only by the error message.
     */
    public static void runMkfs(Exec exec, List<String> argv, Call call) throws HostException {
        Call patience = call.atMost(MKFS_PATIENCE);
        while (true) {
            try {
                exec.need(call, argv, "");
                return;
            } catch (HostException e) {
                if (patience.left().isZero() || !String.valueOf(e.getMessage()).contains("cannot check mount status")) {
                    throw e;
                }
                Poll.every(Duration.ofMillis(100)).pause();
            }
        }
    }

    /**
     * Like {@link #make}, but keeps an existing file system of the same type with its data. An existing pool is never
     * reused.
     */
    public static void makeIfNone(Exec exec, Path disk, String group, Volume volume, Path point, Call call)
            throws HostException {
        if (volume.hasPool()) {
            new Zfs(exec, List.of()).format(disk, volume.pool(group), point.resolve(volume.name()), call);
            return;
        }
        Volume.FileSystem type = volume.fileSystem();
        Exec.Output found = exec.run(call, "blkid", "--probe", "-o", "value", "-s", "TYPE", disk.toString());
        if (!found.out().strip().equalsIgnoreCase(type.name())) {
            make(exec, disk, type, point, call);
        }
    }

    /** @param point a temporary mount point, which is created and removed */
    public static void make(Exec exec, Path disk, Volume.FileSystem type, Path point, Call call) throws HostException {
        make(exec, disk, type, point, false, call);
    }

    /**
     * @param zeroed whether the disk reads as zeros, so that ext4 can skip zeroing its inode tables (1.6% of the disk)
     *     in the background
     */
    public static void make(Exec exec, Path disk, Volume.FileSystem type, Path point, boolean zeroed, Call call)
            throws HostException {
        // Remove any mount that an interrupted format has left.
        Mounts.unmount(exec, point, call);
        needEmpty(exec, disk, call);
        List<String> argv = new ArrayList<>(
                switch (type) {
                    case EXT4 -> List.of("mkfs.ext4", "-q", "-E", ext4Options(exec, zeroed, call));
                    case XFS -> List.of("mkfs.xfs", "-q", "-K");
                    // Set the sector size. Before btrfs-progs 6.7 it defaults to the page size, and a peer with smaller
                    // pages could not mount the file system.
                    case BTRFS -> List.of("mkfs.btrfs", "-q", "-K", "--sectorsize", "4096");
                    case ZFS -> throw new IllegalArgumentException("a ZFS pool is not created with mkfs");
                });
        argv.add(disk.toString());
        runMkfs(exec, argv, call.whileProgressing(() -> Mounts.transferred(disk)));
        Io.TERSE.run("cannot create the directories of " + disk, () -> {
            Files.createDirectories(point);
            Mounts.mount(exec, disk, type, point, call);
            try {
                folders(point);
                Durable.sync(point);
            } finally {
                Mounts.unmount(exec, point, call);
            }
            Files.delete(point);
        });
    }

    private static String ext4Options(Exec exec, boolean zeroed, Call call) throws HostException {
        boolean supported = zeroed
                && PREZEROED_SINCE
                        .matcher(exec.run(call, "mkfs.ext4", "-V").err())
                        .find();
        return supported ? "nodiscard,assume_storage_prezeroed=1" : "nodiscard";
    }

    /** @throws HostException if the disk has any known signature */
    static void needEmpty(Exec exec, Path disk, Call call) throws HostException {
        Exec.Output probe = exec.run(call, "blkid", "--probe", disk.toString());
        if (probe.exit() != NOTHING_FOUND) {
            throw new HostException(disk + " is not empty: " + (probe.out() + probe.err()).strip()
                    + "; expected a volume that was never formatted");
        }
    }

    public static boolean hasFolders(Path root) {
        return Files.isDirectory(root.resolve("data")) && Files.isDirectory(root.resolve(".sfo"));
    }

    /** Creates the standard directories: the world-writable {@code data} and the private {@code .sfo}. */
    public static void folders(Path root) throws IOException {
        Files.createDirectories(root.resolve("data"));
        Files.setPosixFilePermissions(root.resolve("data"), PosixFilePermissions.fromString("rwxrwxrwx"));
        Files.createDirectories(root.resolve(".sfo"));
        Files.setPosixFilePermissions(root.resolve(".sfo"), PosixFilePermissions.fromString("rwx------"));
    }

    /** Looks for {@code .sfo} through a read-only loop device, without replaying the journal. */
    public static boolean hasStateDirectory(Exec exec, Path disk, Volume.FileSystem type, Path point, Call call)
            throws HostException {
        return readOnly(exec, disk, type, point, root -> Files.isDirectory(root.resolve(".sfo")), call);
    }

    /** Reads from a mounted file system. */
    @FunctionalInterface
    public interface Reader<T> {
        T read(Path root) throws HostException;
    }

    /** Mounts the disk at {@code point} for the reader, through a read-only loop device and without replaying the journal. */
    public static <T> T readOnly(Exec exec, Path disk, Volume.FileSystem type, Path point, Reader<T> reader, Call call)
            throws HostException {
        String options = switch (type) {
            case XFS -> "norecovery,nouuid";
            case BTRFS -> "rescue=nologreplay";
            default -> "noload";
        };
        try {
            Files.createDirectories(point);
            try {
                exec.need(
                        call.whileProgressing(),
                        "mount",
                        "-t",
                        type.name().toLowerCase(Locale.ROOT),
                        "-o",
                        "loop,ro," + options,
                        disk.toString(),
                        point.toString());
                return reader.read(point);
            } finally {
                Mounts.unmount(exec, point, call);
                Files.delete(point);
            }
        } catch (IOException e) {
            throw new HostException("cannot use " + point + " as a mount point: " + e.getMessage(), e);
        }
    }
}
