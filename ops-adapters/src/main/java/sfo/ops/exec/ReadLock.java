package sfo.ops.exec;

import com.sun.jna.LastErrorException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.libc.Libc;

/** A shared fcntl lock. Unlike Java's own locks, it is not released when another thread closes the same file. */
public final class ReadLock {
    private static final int F_OFD_SETLK = 37;
    private static final int FLOCK_BYTES = 32;
    private static final int L_START = 8;

    private ReadLock() {}

    /** Reads the whole file while everything from {@code offset} on is locked. */
    public static byte[] read(Path file, long offset, Call call) throws IOException, HostException {
        try {
            int fd = Libc.open(file.toString(), Libc.O_RDONLY_CLOEXEC);
            try {
                Poll.every(Duration.ofMillis(10))
                        .until(call, "waiting for a lock on " + file, () -> tryLock(fd, offset));
                return Files.readAllBytes(Path.of("/proc/self/fd/" + fd));
            } finally {
                Libc.close(fd);
            }
        } catch (LastErrorException e) {
            throw new IOException("cannot lock " + file + ": " + e.getMessage(), e);
        }
    }

    private static boolean tryLock(int fd, long offset) {
        // A struct flock. Only l_start is set; the zeros elsewhere mean F_RDLCK, SEEK_SET and an unlimited length.
        ByteBuffer lock = ByteBuffer.allocateDirect(FLOCK_BYTES).order(ByteOrder.nativeOrder());
        try {
            Libc.fcntl(fd, F_OFD_SETLK, lock.putLong(L_START, offset));
            return true;
        } catch (LastErrorException e) {
            if (e.getErrorCode() != Libc.EAGAIN) {
                throw e;
            }
            return false;
        }
    }
}
