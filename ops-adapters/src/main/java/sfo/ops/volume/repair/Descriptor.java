package sfo.ops.volume.repair;

import com.sun.jna.Native;
import com.sun.jna.NativeLong;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Optional;

/** A file that is open for ioctl(2). Close it soon, because it keeps its file system from being unmounted. */
record Descriptor(int fd) implements AutoCloseable {
    static final int O_PATH = 0x200000;
    private static final int O_NONBLOCK = 0x800;
    private static final int O_CLOEXEC = 0x80000;

    private static final class C {
        static {
            Native.register(C.class, "c");
        }

        private C() {}

        static native int open(String path, int flags);

        static native int ioctl(int fd, NativeLong request, ByteBuffer argument);

        static native int close(int fd);
    }

    static Optional<Descriptor> open(Path path, int flags) {
        int fd = C.open(path.toString(), flags | O_NONBLOCK | O_CLOEXEC);
        return fd < 0 ? Optional.empty() : Optional.of(new Descriptor(fd));
    }

    static ByteBuffer argument(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns the errno, or 0. */
    int ioctl(long request, ByteBuffer argument) {
        return C.ioctl(fd, new NativeLong(request), argument) < 0 ? Native.getLastError() : 0;
    }

    Path path() {
        return Path.of("/proc/self/fd/" + fd);
    }

    @Override
    public void close() {
        C.close(fd);
    }
}
