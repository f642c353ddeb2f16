package sfo.ops.snapshot.files;

import com.sun.jna.NativeLong;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Set;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.exec.Native;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;

/** An open file, with the Linux calls for holes and clones. Where those are not supported, the whole file counts as data. */
public final class SparseFile implements AutoCloseable {
    private static final int O_RDWR = 2;
    private static final int SEEK_HOLE = 4;
    private static final int PUNCH_HOLE_KEEP_SIZE = 3;
    private static final long FICLONE = 0x40049409L;
    private static final int AT_STATX_FORCE_SYNC = 0x2000;
    private static final int STATX_BLOCKS = 0x400;
    private static final int STX_BLOCKS_OFFSET = 48;
    private static final int BLOCK = 4096;
    private static final int CHUNK = 128 << 10;
    private static final byte[] ZEROS = new byte[CHUNK];

    private final FileChannel channel;
    private final int descriptor;

    private SparseFile(Path file, FileChannel channel, int flags) {
        this.channel = channel;
        this.descriptor = Native.isAvailable()
                ? RawLibc.open(Tree.terminated(file.toAbsolutePath()), flags | Libc.O_NONBLOCK_CLOEXEC)
                : -1;
    }

    public static SparseFile reading(Path file) throws IOException {
        return new SparseFile(file, FileChannel.open(file, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS), 0);
    }

    /** Opens a file for writing. A missing file is created with access for its owner only. */
    public static SparseFile writing(Path file) throws IOException {
        return new SparseFile(
                file,
                FileChannel.open(
                        file,
                        Set.of(
                                StandardOpenOption.READ,
                                StandardOpenOption.WRITE,
                                StandardOpenOption.CREATE,
                                LinkOption.NOFOLLOW_LINKS),
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))),
                O_RDWR);
    }

    /** Fills a LUN's holes with reserved space, as in a new LUN. A file system that cannot do that leaves the file sparse. */
    public static void allocate(Path lun) throws IOException {
        FileTime modified = Files.getLastModifiedTime(lun);
        try (SparseFile file = writing(lun)) {
            if (file.descriptor >= 0
                    && lun.toFile().getUsableSpace() > file.size() - file.dataBytes() + CHUNK
                    && RawLibc.fallocate(file.descriptor, 0, 0, file.size()) != 0) {
                LoggerFactory.getLogger(SparseFile.class)
                        .info("{} stays sparse: errno {}", lun, com.sun.jna.Native.getLastError());
            }
        }
        Files.setLastModifiedTime(lun, modified);
    }

    public long size() throws IOException {
        return channel.size();
    }

    /** The first position at or after {@code offset} that may have data; {@link Long#MAX_VALUE} if there is none. */
    public long nextData(long offset) {
        if (descriptor < 0) {
            return offset;
        }
        long found = RawLibc.lseek(descriptor, offset, Libc.SEEK_DATA);
        return found < 0 && com.sun.jna.Native.getLastError() == Libc.ENXIO ? Long.MAX_VALUE : Math.max(found, offset);
    }

    /** The space that a sparse copy needs. */
    long dataBytes() throws IOException {
        long size = size();
        ByteBuffer status = ByteBuffer.allocate(Libc.STATX_BYTES).order(ByteOrder.nativeOrder());
        if (descriptor < 0
                || RawLibc.statx(descriptor, "", Libc.AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, STATX_BLOCKS, status.array())
                        != 0) {
            return size;
        }
        long bytes = 0;
        for (long at = nextData(0); at < size; ) {
            long hole = RawLibc.lseek(descriptor, at, SEEK_HOLE);
            long end = hole > at ? hole : size;
            bytes += end - at;
            at = nextData(end);
        }
        return Math.min(bytes, status.getLong(STX_BLOCKS_OFFSET) * 512);
    }

    /** Bytes beyond the end read as zero. */
    public byte[] read(long offset, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(length);
        int count = 0;
        while (buffer.hasRemaining() && count >= 0) {
            count = channel.read(buffer, offset + buffer.position());
        }
        return buffer.array();
    }

    public void write(long offset, ByteBuffer data) throws IOException {
        for (long at = offset; data.hasRemaining(); ) {
            at += channel.write(data, at);
        }
    }

    public void resize(long size) throws IOException {
        if (size > size()) {
            // A channel can extend a file only by writing, so write one extra byte and truncate it below.
            write(size, ByteBuffer.allocate(1));
        }
        channel.truncate(size);
    }

    /** Shares the source's blocks. Returns false if the file system cannot. */
    boolean cloneFrom(SparseFile source) {
        return descriptor >= 0 && RawLibc.ioctl(descriptor, new NativeLong(FICLONE), source.descriptor) == 0;
    }

    /** Makes a range equal to the source's, and writes only the blocks that differ. */
    void patch(SparseFile source, long start, long end, Cancellation cancellation) throws IOException, HostException {
        for (long at = start; (at = Math.min(nextData(at), source.nextData(at))) < end; at += CHUNK) {
            cancellation.check();
            int length = (int) Math.min(CHUNK, end - at);
            byte[] wanted = source.read(at, length);
            byte[] found = read(at, length);
            for (int from = 0; from < length; ) {
                Block kind = compare(wanted, found, from);
                int to = from;
                while (to < length && compare(wanted, found, to) == kind) {
                    to = Math.min(length, to + BLOCK);
                }
                if (kind == Block.DATA || (kind == Block.HOLE && !punch(at + from, to - from))) {
                    write(at + from, ByteBuffer.wrap(wanted, from, to - from));
                }
                from = to;
            }
        }
    }

    private enum Block {
        EQUAL,
        HOLE,
        DATA
    }

    private static Block compare(byte[] wanted, byte[] found, int from) {
        int to = Math.min(wanted.length, from + BLOCK);
        if (Arrays.equals(wanted, from, to, found, from, to)) {
            return Block.EQUAL;
        }
        return Arrays.equals(wanted, from, to, ZEROS, from, to) ? Block.HOLE : Block.DATA;
    }

    private boolean punch(long offset, long length) {
        return descriptor >= 0 && RawLibc.fallocate(descriptor, PUNCH_HOLE_KEEP_SIZE, offset, length) == 0;
    }

    @Override
    public void close() throws IOException {
        if (descriptor >= 0) {
            RawLibc.close(descriptor);
        }
        channel.close();
    }
}
