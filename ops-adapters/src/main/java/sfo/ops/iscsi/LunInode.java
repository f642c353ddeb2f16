package sfo.ops.iscsi;

import com.sun.jna.LastErrorException;
import com.sun.jna.NativeLong;
import com.sun.jna.ptr.IntByReference;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import sfo.ops.libc.Libc;

/** An open LUN file or directory, for the system calls that the JDK lacks. Probes use it, so it starts no process. */
final class LunInode implements AutoCloseable {
    private static final int O_WRONLY = 1;
    private static final int STATX_SIZE_BLOCKS_BTIME = 0xE00;
    private static final int STX_SIZE = 40;
    private static final int STX_BLOCKS = 48;
    private static final int STX_BTIME = 80;
    private static final int FALLOC_FL_KEEP_SIZE = 1;
    private static final NativeLong FS_IOC_GETFLAGS = new NativeLong(0x80086601L);
    private static final NativeLong FS_IOC_SETFLAGS = new NativeLong(0x40086602L);
    private static final int FS_NOCOW_FL = 0x800000;
    /** FS_COMPR_FL and FS_NOCOMP_FL, which btrfs rejects together with {@link #FS_NOCOW_FL}. */
    private static final int COMPRESSION_FLAGS = 0x404;

    /** @param holes the bytes that have no space on the volume */
    record Status(long bytes, long holes, Instant created) {}

    private interface SystemCall {
        int make();
    }

    private final Path path;
    private final int fd;

    private LunInode(Path path, int mode) throws IOException {
        this.path = path;
        this.fd = checked("open", () -> Libc.open(path.toString(), mode | Libc.O_NONBLOCK_CLOEXEC));
    }

    static LunInode reading(Path path) throws IOException {
        return new LunInode(path, 0);
    }

    /** Refuses a path that leads out of the volume, because the clients of a share may have put a link in it. */
    static LunInode writing(Path path, Path mount) throws IOException {
        try (LunInode found = reading(path)) {
            Path opened = Path.of("/proc/self/fd/" + found.fd);
            if (!Files.readSymbolicLink(opened).startsWith(mount.toRealPath())) {
                throw new IOException(path + " leads out of " + mount);
            }
            return new LunInode(opened, O_WRONLY);
        }
    }

    Status status() throws IOException {
        ByteBuffer found = ByteBuffer.allocate(Libc.STATX_BYTES).order(ByteOrder.nativeOrder());
        checked("inspect", () -> Libc.statx(fd, "", Libc.AT_EMPTY_PATH, STATX_SIZE_BLOCKS_BTIME, found.array()));
        long bytes = found.getLong(STX_SIZE);
        return new Status(
                bytes,
                Math.max(0, bytes - 512 * found.getLong(STX_BLOCKS)),
                Instant.ofEpochSecond(found.getLong(STX_BTIME), found.getInt(STX_BTIME + Long.BYTES)));
    }

    /** Allocates the holes in a range. Changes neither the data nor the size. */
    void allocate(long offset, long length) throws IOException {
        checked("allocate", () -> Libc.fallocate(fd, FALLOC_FL_KEEP_SIZE, offset, length));
    }

    /** For btrfs only. */
    boolean isCopyOnWrite() throws IOException {
        return (flags() & FS_NOCOW_FL) == 0;
    }

    /**
     * Makes btrfs overwrite the file in place, without checksums, as {@code chattr +C} does. Takes effect only on an
     * empty file, or on the future files of a directory.
     */
    void disableCopyOnWrite() throws IOException {
        IntByReference flags = new IntByReference((flags() & ~COMPRESSION_FLAGS) | FS_NOCOW_FL);
        checked("set the attributes of", () -> Libc.ioctl(fd, FS_IOC_SETFLAGS, flags));
    }

    private int flags() throws IOException {
        IntByReference flags = new IntByReference();
        checked("read the attributes of", () -> Libc.ioctl(fd, FS_IOC_GETFLAGS, flags));
        return flags.getValue();
    }

    private int checked(String action, SystemCall call) throws IOException {
        try {
            return call.make();
        } catch (LastErrorException e) {
            throw new IOException("cannot " + action + " " + path + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        Libc.close(fd);
    }
}
