package sfo.ops.offsite.view;

import java.io.IOException;
import java.nio.file.Path;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.LoopDevice;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.ScratchSpace;
import sfo.ops.volume.fs.Mounts;

/**
 * Holds the old blocks that a point-in-time view of a volume saves when clients overwrite them. The store is a file
 * system in a sparse file, so its size is limited even while no agent runs. When it is full, the mirror engine
 * (built-in or DRBD) invalidates the view and lets the clients' writes continue.
 *
 * @param stores the parent directory of all stores
 */
record BlockStore(Exec exec, Path stores, String name, Path point) {
    private static final String IMAGE = "store.img";
    private static final long SMALLEST = 16L << 20;
    private static final long OVERHEAD = 64L << 20;
    private static final long NEARLY_FULL = 2L << 20;
    /**
     * The largest volume whose store can use ext4. Saved blocks are kept in a sparse file of the volume's size, and
     * ext4 limits a file to 16 TiB.
     */
    private static final long LARGEST_ON_EXT4 = 15L << 40;

    private static final Object SIZING = new Object();

    void create(long volumeBytes, Call call) throws HostException {
        Path image = stores.resolve(name).resolve(IMAGE);
        synchronized (SIZING) {
            // Take at most half of the available space, to leave room for other syncs and other users of the disk.
            long bytes = Math.min(volumeBytes + volumeBytes / 16 + OVERHEAD, unpromised() / 2);
            if (bytes < SMALLEST) {
                throw new HostException("other syncs may need the free space of " + stores);
            }
            exec.need(call, "truncate", "--size=" + (bytes >> 20) + "M", image.toString());
        }
        boolean ext4 = volumeBytes <= LARGEST_ON_EXT4 && Exec.find("mkfs.ext4").isPresent();
        if (ext4) {
            exec.need(
                    call,
                    "mkfs.ext4",
                    "-qF",
                    "-b4096",
                    "-m0",
                    "-N64",
                    "-O^has_journal,^resize_inode,sparse_super2",
                    "-Enum_backup_sb=0",
                    image.toString());
        } else {
            exec.need(call, "mkfs.xfs", "-q", "-lsize=64m", image.toString());
        }
        RunFiles.folder(point, "rwx------");
        try (LoopDevice loop = LoopDevice.over(image)) {
            // Ignore a failure: direct I/O only saves page cache, and not every file system supports it.
            exec.run(call, "losetup", "--direct-io=on", loop.path().toString());
            exec.need(call, "mount", "-t", ext4 ? "ext4" : "xfs", loop.path().toString(), point.toString());
        } catch (IOException e) {
            throw new HostException(String.valueOf(e.getMessage()), e);
        }
    }

    /** The space available for a new store: the spare disk space minus the full size of every existing store. */
    private long unpromised() throws HostException {
        return new ScratchSpace(stores).spare()
                - RunFiles.list(stores).stream()
                        .mapToLong(other -> other.resolve(IMAGE).toFile().length())
                        .sum();
    }

    boolean isFull() {
        return point.toFile().getUsableSpace() < NEARLY_FULL && point.toFile().exists();
    }

    void unmount(Call call) throws HostException {
        Mounts.clearDead(exec, point, call);
    }
}
