package sfo.ops.exec;

import com.sun.jna.LastErrorException;
import com.sun.jna.NativeLong;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import sfo.ops.libc.Libc;

/**
 * A new loop device, which the kernel detaches once this object is closed and the device is unmounted. Used instead of
 * {@code mount -o loop}, which examines the host's other loop devices and would hang on a volume whose writes are held.
 */
public final class LoopDevice implements AutoCloseable {
    private static final int O_RDWR_CLOEXEC = 0x80002;
    private static final NativeLong LOOP_CTL_GET_FREE = new NativeLong(0x4C82);
    private static final NativeLong LOOP_CONFIGURE = new NativeLong(0x4C0A);
    private static final int CONFIG_BYTES = 304;
    private static final int FLAGS = 60;
    private static final int AUTOCLEAR = 4;
    private static final int ATTEMPTS = 64;

    private final Path path;
    private final int fd;

    private LoopDevice(Path path, int fd) {
        this.path = path;
        this.fd = fd;
    }

    /** Needs root, and Linux 5.8 or later. */
    public static LoopDevice over(Path file) throws IOException {
        int control = -1;
        int backing = -1;
        try {
            control = Libc.open("/dev/loop-control", O_RDWR_CLOEXEC);
            backing = Libc.open(file.toString(), O_RDWR_CLOEXEC);
            ByteBuffer config = ByteBuffer.allocateDirect(CONFIG_BYTES).order(ByteOrder.nativeOrder());
            config.putInt(0, backing).putInt(FLAGS, AUTOCLEAR);
            for (int attempt = 1; ; attempt++) {
                Path path = Path.of("/dev/loop" + Libc.ioctl(control, LOOP_CTL_GET_FREE, config));
                int fd = Libc.open(path.toString(), O_RDWR_CLOEXEC);
                try {
                    Libc.ioctl(fd, LOOP_CONFIGURE, config);
                    return new LoopDevice(path, fd);
                } catch (LastErrorException e) {
                    Libc.close(fd);
                    // Another process may have taken the same free device.
                    if (e.getErrorCode() != Libc.EBUSY || attempt == ATTEMPTS) {
                        throw e;
                    }
                }
            }
        } catch (LastErrorException e) {
            throw new IOException("cannot attach a loop device to " + file + ": " + e.getMessage(), e);
        } finally {
            closeIfOpen(backing);
            closeIfOpen(control);
        }
    }

    private static void closeIfOpen(int fd) {
        if (fd >= 0) {
            Libc.close(fd);
        }
    }

    public Path path() {
        return path;
    }

    @Override
    public void close() {
        Libc.close(fd);
    }
}
