package sfo.ops.snapshot.files;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.exec.Native;
import sfo.ops.exec.ProcessStarts;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;

/**
 * A write lease; see fcntl(2). The kernel grants it only if nothing else has the file open or mapped, including the
 * kernel's own NFS and iSCSI servers. Whoever opens the file meanwhile waits until the lease is closed.
 *
 * @param path reaches the file even after it was renamed or deleted
 */
record Lease(int descriptor, Path path) implements AutoCloseable {
    private static final int F_SETSIG = 10;
    private static final int F_SETLEASE = 1024;
    private static final int F_GETLEASE = 1025;
    private static final int F_WRLCK = 1;
    private static final int F_UNLCK = 2;
    private static final int SIGURG = 23;

    /** Empty if the regular file is open elsewhere. */
    static Optional<Lease> on(Path file) throws IOException {
        if (!Native.isAvailable()) {
            return Optional.of(new Lease(-1, file)); // Embedded clients keep no file open.
        }
        Optional<Lease> lease = attempt(file);
        if (lease.isPresent()) {
            return lease;
        }
        ProcessStarts.await();
        return attempt(file);
    }

    private static Optional<Lease> attempt(Path file) throws IOException {
        int descriptor = RawLibc.open(Tree.terminated(file), Libc.O_NONBLOCK_CLOEXEC);
        if (descriptor >= 0 && take(descriptor)) {
            return Optional.of(new Lease(descriptor, Path.of("/proc/self/fd/" + descriptor)));
        }
        int error = com.sun.jna.Native.getLastError();
        if (descriptor >= 0) {
            RawLibc.close(descriptor);
        }
        if (error == Libc.EAGAIN) {
            return Optional.empty();
        }
        throw error == Libc.ENOENT
                ? new NoSuchFileException(file.toString())
                : new IOException("cannot find out whether " + file + " is open: errno " + error
                        + "; expected a file system with leases, and the sysctl fs.leases-enable=1");
    }

    /** Whether the descriptor is the only one of its file. If so, it has the lease until it is closed. */
    static boolean take(int descriptor) {
        // The default notification, SIGIO, would end this process. SIGURG is ignored.
        return RawLibc.fcntl(descriptor, F_SETSIG, SIGURG) == 0 && RawLibc.fcntl(descriptor, F_SETLEASE, F_WRLCK) == 0;
    }

    /** False once something has tried to open the file. */
    boolean isIntact() {
        return descriptor < 0 || RawLibc.fcntl(descriptor, F_GETLEASE, 0) == F_WRLCK;
    }

    @Override
    public void close() {
        if (descriptor >= 0) {
            // Closing is not enough while a command that is being started has a copy of the descriptor.
            RawLibc.fcntl(descriptor, F_SETLEASE, F_UNLCK);
            RawLibc.close(descriptor);
        }
    }
}
