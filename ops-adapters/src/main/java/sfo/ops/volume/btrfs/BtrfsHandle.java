package sfo.ops.volume.btrfs;

import com.sun.jna.Native;
import com.sun.jna.NativeLong;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.UUID;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;
import sfo.ops.path.Held;

/**
 * An open directory on btrfs, with the requests of linux/btrfs.h. They are for work on each of many subvolumes, where a
 * process for each would be too slow.
 */
public final class BtrfsHandle implements AutoCloseable {
    private static final long INO_LOOKUP = 0xd0009412L;
    private static final long SNAP_CREATE_V2 = 0x50009417L;
    private static final long SUBVOL_CREATE_V2 = 0x50009418L;
    private static final long SUBVOL_SETFLAGS = 0x4008941aL;
    private static final long FS_INFO = 0x8400941fL;
    private static final long QGROUP_LIMIT = 0x8030942bL;
    private static final long QUOTA_RESCAN = 0x4040942cL;

    private static final int NAME_OFFSET = 56;
    private static final long READ_ONLY = 2;
    private static final long LIMITS_REFERENCED = 1;
    private static final long NO_LIMIT = -1;

    private static final int QUOTAS_DISABLED = 107;
    private static final int ALREADY_RUNNING = 115;

    private final Path path;
    private final int descriptor;

    /** Follows symbolic links, so a path that clients can change must be {@link Held}. */
    public BtrfsHandle(Path directory) throws IOException {
        path = directory;
        descriptor = RawLibc.open(Held.terminated(directory.toAbsolutePath()), Libc.O_NONBLOCK_CLOEXEC);
        if (descriptor < 0) {
            throw new IOException("cannot open " + directory + ": errno " + Native.getLastError());
        }
    }

    /** Whether an entry on btrfs is the top of a subvolume. */
    public static boolean isSubvolume(Path entry) throws IOException {
        return Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)
                && SubvolumeTree.ROOT.equals(Files.getAttribute(entry, "unix:ino", LinkOption.NOFOLLOW_LINKS));
    }

    public static void createSubvolume(Path entry) throws IOException {
        try (BtrfsHandle parent = new BtrfsHandle(entry.resolveSibling(""))) {
            parent.request("create a subvolume in", SUBVOL_CREATE_V2, named(entry), 0);
        }
    }

    /** Takes a writable snapshot. It has the limit of this subvolume. */
    void snapshot(Path entry) throws IOException {
        try (BtrfsHandle parent = new BtrfsHandle(entry.resolveSibling(""))) {
            parent.request("create a snapshot in", SNAP_CREATE_V2, named(entry).putLong(0, descriptor), 0);
        }
    }

    private static ByteBuffer named(Path entry) {
        byte[] withSlash = Held.terminated(Path.of("/").resolve(entry.getFileName()));
        return argument().put(NAME_OFFSET, withSlash, 1, withSlash.length - 1);
    }

    void setReadOnly(boolean readOnly) throws IOException {
        request("set the flags of", SUBVOL_SETFLAGS, argument().putLong(0, readOnly ? READ_ONLY : 0), 0);
    }

    public long subvolumeId() throws IOException {
        return request("identify", INO_LOOKUP, argument().putLong(8, SubvolumeTree.ROOT), 0)
                .getLong(0);
    }

    /** The file system's quota groups in sysfs. The directory exists only while quotas are enabled. */
    public Path quotaGroups() throws IOException {
        ByteBuffer info = request("identify", FS_INFO, argument(), 0).order(ByteOrder.BIG_ENDIAN);
        return Path.of("/sys/fs/btrfs", new UUID(info.getLong(16), info.getLong(24)).toString(), "qgroups");
    }

    /** Limits the bytes that this subvolume refers to. With 0, there is no limit. */
    public void limit(long bytes) throws IOException {
        ByteBuffer limit = argument().putLong(8, LIMITS_REFERENCED).putLong(16, bytes == 0 ? NO_LIMIT : bytes);
        request("limit", QGROUP_LIMIT, limit, bytes == 0 ? QUOTAS_DISABLED : 0);
    }

    /** Starts to count the usage of all subvolumes again, in the background. */
    public void recount() throws IOException {
        request("count the usage of", QUOTA_RESCAN, argument(), ALREADY_RUNNING);
    }

    /** See {@link TreeCursor.Requests}. */
    boolean query(long number, ByteBuffer argument) throws IOException {
        return send("search", number, argument, Libc.ENOENT);
    }

    private static ByteBuffer argument() {
        return ByteBuffer.allocateDirect(4096).order(ByteOrder.nativeOrder());
    }

    /** @param harmless an errno that is no failure */
    private ByteBuffer request(String action, long number, ByteBuffer argument, int harmless) throws IOException {
        send(action, number, argument, harmless);
        return argument;
    }

    private boolean send(String action, long number, ByteBuffer argument, int harmless) throws IOException {
        boolean done = RawLibc.ioctl(descriptor, new NativeLong(number), argument) >= 0;
        if (!done && Native.getLastError() != harmless) {
            throw new IOException("btrfs cannot " + action + " " + path + ": " + Libc.strerror(Native.getLastError()));
        }
        return done;
    }

    @Override
    public void close() {
        RawLibc.close(descriptor);
    }
}
