package sfo.ops.volume.repair;

import com.sun.jna.Native;
import com.sun.jna.NativeLong;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;

/** A file that is open for ioctl(2). Close it soon, because it keeps its file system from being unmounted. */
record Descriptor(int fd) implements AutoCloseable {
    static final int O_PATH = 0x200000;

    static Optional<Descriptor> open(Path path, int flags) {
        int fd = RawLibc.open(path.toString(), flags | Libc.O_NONBLOCK | Libc.O_CLOEXEC);
        return fd < 0 ? Optional.empty() : Optional.of(new Descriptor(fd));
    }

    static ByteBuffer argument(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns the errno, or 0. */
    int ioctl(long request, ByteBuffer argument) {
        return RawLibc.ioctl(fd, new NativeLong(request), argument) < 0 ? Native.getLastError() : 0;
    }

    Path path() {
        return Path.of("/proc/self/fd/" + fd);
    }

    @Override
    public void close() {
        RawLibc.close(fd);
    }
}
