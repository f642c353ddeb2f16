package sfo.ops.exec;

import com.sun.jna.LastErrorException;
import com.sun.jna.NativeLong;
import com.sun.jna.ptr.IntByReference;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import sfo.ops.libc.Libc;

/**
 * System calls that the JDK lacks, for file systems and for the sockets of other processes and libraries. Access to
 * another user's process needs root. A method that duplicates another process's socket closes the duplicate before
 * returning, so the connection still ends when that process dies.
 */
public final class Native {
    private static final int SYS_PIDFD_OPEN = 434;
    private static final int SYS_PIDFD_GETFD = 438;
    private static final int SO_KEEPALIVE = 9;
    private static final int IPPROTO_TCP = 6;
    private static final int TCP_NODELAY = 1;
    private static final int TCP_CONGESTION = 13;
    private static final int ALGORITHM_BYTES = 16;
    private static final byte[] CUBIC = "cubic".getBytes(StandardCharsets.US_ASCII);
    private static final int TCP_KEEPIDLE = 4;
    private static final int TCP_KEEPINTVL = 5;
    private static final int TCP_KEEPCNT = 6;
    private static final int TCP_INFO = 11;
    private static final int TCP_USER_TIMEOUT = 18;
    /** The number of keepalive probes within an idle connection's timeout. */
    private static final int KEEPALIVE_PROBES = 4;

    private static final int STATVFS_BYTES = 112;
    private static final int FILES = 40;
    private static final int FILES_FREE = 56;
    private static final int STATE = 0;
    private static final int ESTABLISHED = 1;
    private static final int LISTEN = 10;
    private static final int LAST_DATA_RECEIVED = 52;
    private static final int LAST_ACK_RECEIVED = 56;
    private static final int LAST_DATA_SENT = 44;
    private static final int BYTES_ACKED = 120;
    private static final int BYTES_RECEIVED = 128;
    private static final int TCP_INFO_BYTES = 136;
    private static final int O_EXCL = 0x80;
    private static final int PR_SET_IO_FLUSHER = 57;
    private static final int EPERM = 1;
    private static final int SHUT_RDWR = 2;
    private static final int ENOTCONN = 107;
    /**
     * Errors that mean that a descriptor was closed after it was listed (EBADF, ENOTSOCK), or is not a TCP socket
     * (ENOPROTOOPT, EOPNOTSUPP).
     */
    private static final Set<Integer> NOT_A_TCP_SOCKET = Set.of(9, 88, 92, 95);

    /**
     * A TCP socket that listens or is connected.
     *
     * @param fd the descriptor number in the owning process
     * @param silence the time since data or an acknowledgement last arrived; empty for a listening socket
     * @param transferred the bytes received, plus the sent bytes that the peer has acknowledged
     * @param sinceSent the time since the socket last sent data
     * @param unanswered whether no data has arrived since the socket last sent data
     */
    public record Tcp(int fd, Optional<Duration> silence, long transferred, Duration sinceSent, boolean unanswered) {}

    private static final boolean AVAILABLE = Architecture.current().isPresent() && loads();

    private Native() {}

    /** Whether Linux system calls can be made. Only agents on the embedded adapters run without them. */
    public static boolean isAvailable() {
        return AVAILABLE;
    }

    private static boolean loads() {
        try {
            return com.sun.jna.Native.LONG_SIZE == Long.BYTES;
        } catch (LinkageError noLibrary) {
            return false;
        }
    }

    /**
     * Sets every TCP socket of process {@code pid} to time out when its peer is silent for {@code limit}, even on an
     * idle connection, and tunes it for low latency. Returns the sockets. Accepted connections inherit the timeout. The
     * cost does not depend on how many other connections the host has.
     */
    public static List<Tcp> boundSilence(long pid, Duration limit) throws IOException {
        List<Tcp> found = new ArrayList<>();
        try (DirectoryStream<Path> fds = Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
            int process = call("pidfd_open of process " + pid, SYS_PIDFD_OPEN, (int) pid, 0, 0);
            try {
                for (Path fd : fds) {
                    if (isSocket(fd)) {
                        fetched(process, Integer.parseInt(fd.getFileName().toString()), limit)
                                .ifPresent(found::add);
                    }
                }
            } finally {
                Libc.close(process);
            }
        }
        return found;
    }

    /** Like {@link #boundSilence(long, Duration)} for one socket; empty unless it is listening or connected. */
    public static Optional<Tcp> boundSilence(long pid, int fd, Duration limit) throws IOException {
        int process = call("pidfd_open of process " + pid, SYS_PIDFD_OPEN, (int) pid, 0, 0);
        try {
            return fetched(process, fd, limit);
        } finally {
            Libc.close(process);
        }
    }

    /** Ends an established TCP connection of process {@code pid}. Its pending reads and writes return at once. */
    public static void shutDown(long pid, int fd) throws IOException {
        int process = call("pidfd_open of process " + pid, SYS_PIDFD_OPEN, (int) pid, 0, 0);
        int socket = -1;
        try {
            socket = syscall(SYS_PIDFD_GETFD, process, fd, 0);
            if (get(socket, TCP_INFO, TCP_INFO_BYTES).get(STATE) == ESTABLISHED) {
                Libc.shutdown(socket, SHUT_RDWR);
            }
        } catch (LastErrorException e) {
            if (e.getErrorCode() != ENOTCONN && !NOT_A_TCP_SOCKET.contains(e.getErrorCode())) {
                throw new IOException("cannot shut down socket " + fd + ": " + e.getMessage(), e);
            }
        } finally {
            if (socket >= 0) {
                Libc.close(socket);
            }
            Libc.close(process);
        }
    }

    /** Whether this host itself uses a block device, or a part of it: a mount, a RAID, a volume manager, a pool, swap. */
    public static boolean isUsed(Path device) throws IOException {
        try {
            Libc.close(Libc.open(device.toString(), O_EXCL | Libc.O_CLOEXEC));
            return false;
        } catch (LastErrorException e) {
            if (e.getErrorCode() == Libc.EBUSY) {
                return true;
            }
            throw new IOException("cannot open " + device + ": " + e.getMessage(), e);
        }
    }

    /**
     * The offset of the next data in a sparse file, or {@link Long#MAX_VALUE} if only a hole follows. Without SEEK_DATA
     * support, the whole file counts as data.
     */
    public static long nextData(Path file, long from) throws IOException {
        int fd;
        try {
            fd = Libc.open(file.toString(), Libc.O_CLOEXEC);
        } catch (LastErrorException e) {
            throw new IOException("cannot open " + file + ": " + e.getMessage(), e);
        }
        try {
            return Libc.lseek(fd, from, Libc.SEEK_DATA);
        } catch (LastErrorException e) {
            return e.getErrorCode() == Libc.ENXIO ? Long.MAX_VALUE : from;
        } finally {
            Libc.close(fd);
        }
    }

    /**
     * Sets PR_SET_IO_FLUSHER for this thread and the processes that it starts. Their memory allocations then never wait
     * for writeback, which would deadlock a storage daemon. Needs CAP_SYS_RESOURCE.
     *
     * @return false if the capability is missing
     */
    public static boolean startsDisks(boolean so) throws IOException {
        NativeLong none = new NativeLong(0);
        try {
            Libc.prctl(PR_SET_IO_FLUSHER, new NativeLong(so ? 1 : 0), none, none, none);
            return true;
        } catch (LastErrorException e) {
            if (e.getErrorCode() == EPERM) {
                return false;
            }
            throw new IOException("prctl PR_SET_IO_FLUSHER: " + e.getMessage(), e);
        }
    }

    /**
     * Locks a file in memory for as long as the returned buffer is reachable.
     *
     * @throws IOException also if the memory lock limit is too low
     */
    public static MappedByteBuffer lock(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            MappedByteBuffer mapped = channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size());
            Libc.mlock(com.sun.jna.Native.getDirectBufferPointer(mapped), new NativeLong(channel.size()));
            return mapped;
        } catch (LastErrorException e) {
            throw new IOException("mlock of " + file + ": " + e.getMessage(), e);
        }
    }

    /** The number of free inodes; empty if the file system has no such limit, or system calls are not available. */
    public static OptionalLong freeFiles(Path on) throws IOException {
        if (!AVAILABLE) {
            return OptionalLong.empty();
        }
        ByteBuffer found = ByteBuffer.allocateDirect(STATVFS_BYTES).order(ByteOrder.nativeOrder());
        try {
            Libc.statvfs(on.toString(), found);
        } catch (LastErrorException e) {
            throw new IOException("statvfs of " + on + ": " + e.getMessage(), e);
        }
        return found.getLong(FILES) == 0 ? OptionalLong.empty() : OptionalLong.of(found.getLong(FILES_FREE));
    }

    /**
     * Like {@link #boundSilence(long, Duration)} for this process, so that connections from peers that lost power are
     * closed.
     */
    public static void boundOwnSilence(Duration limit) throws IOException {
        try (DirectoryStream<Path> fds = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (Path fd : fds) {
                if (isSocket(fd)) {
                    int number = Integer.parseInt(fd.getFileName().toString());
                    try {
                        bound(number, number, limit);
                    } catch (LastErrorException e) {
                        refused(number, e);
                    }
                }
            }
        }
    }

    private static boolean isSocket(Path fd) {
        return ProcFs.target(fd).toString().startsWith("socket:");
    }

    private static Optional<Tcp> fetched(int process, int fd, Duration limit) throws IOException {
        int socket = -1;
        try {
            socket = syscall(SYS_PIDFD_GETFD, process, fd, 0);
            return bound(fd, socket, limit);
        } catch (LastErrorException e) {
            refused(fd, e);
            return Optional.empty();
        } finally {
            if (socket >= 0) {
                Libc.close(socket);
            }
        }
    }

    /** {@code fd} is the descriptor in the owning process, and {@code socket} this process's duplicate of it. */
    private static Optional<Tcp> bound(int fd, int socket, Duration limit) {
        ByteBuffer info = get(socket, TCP_INFO, TCP_INFO_BYTES);
        int state = info.get(STATE);
        if (state != ESTABLISHED && state != LISTEN) {
            return Optional.empty();
        }
        if (get(socket, TCP_USER_TIMEOUT, Integer.BYTES).getInt(0) != limit.toMillis()) {
            int beat = (int) Math.max(1, limit.toSeconds() / KEEPALIVE_PROBES);
            set(socket, Libc.SOL_SOCKET, SO_KEEPALIVE, 1);
            set(socket, IPPROTO_TCP, TCP_KEEPIDLE, beat);
            set(socket, IPPROTO_TCP, TCP_KEEPINTVL, beat);
            set(socket, IPPROTO_TCP, TCP_KEEPCNT, KEEPALIVE_PROBES - 1);
            set(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, (int) limit.toMillis());
            tuneForRequests(socket);
        }
        if (state == LISTEN) {
            return Optional.of(new Tcp(fd, Optional.empty(), 0, Duration.ZERO, false));
        }
        long data = Integer.toUnsignedLong(info.getInt(LAST_DATA_RECEIVED));
        long ack = Integer.toUnsignedLong(info.getInt(LAST_ACK_RECEIVED));
        long sent = Integer.toUnsignedLong(info.getInt(LAST_DATA_SENT));
        return Optional.of(new Tcp(
                fd,
                Optional.of(Duration.ofMillis(Math.min(data, ack))),
                info.getLong(BYTES_ACKED) + info.getLong(BYTES_RECEIVED),
                Duration.ofMillis(sent),
                sent < data));
    }

    /**
     * Sets TCP_NODELAY and replaces BBR with CUBIC. Without TCP_NODELAY, a reply waits until the previous one is
     * acknowledged. BBR paces a burst at the rate that it has measured, and a link that alternates between requests and
     * replies always looks slow to it.
     */
    private static void tuneForRequests(int socket) {
        set(socket, IPPROTO_TCP, TCP_NODELAY, 1);
        String algorithm = StandardCharsets.US_ASCII
                .decode(get(socket, TCP_CONGESTION, ALGORITHM_BYTES))
                .toString();
        if (algorithm.startsWith("bbr")) {
            try {
                Libc.setsockopt(socket, IPPROTO_TCP, TCP_CONGESTION, CUBIC, CUBIC.length);
            } catch (LastErrorException e) {
                // Keep BBR if the kernel lacks CUBIC or does not allow this user to select it. The link still works.
                if (e.getErrorCode() != Libc.ENOENT && e.getErrorCode() != EPERM) {
                    throw e;
                }
            }
        }
    }

    /** Throws unless the error only means that the descriptor is closed or is not a TCP socket. */
    private static void refused(int fd, LastErrorException e) throws IOException {
        if (!NOT_A_TCP_SOCKET.contains(e.getErrorCode())) {
            throw new IOException("cannot set TCP timeouts on socket " + fd + ": " + e.getMessage(), e);
        }
    }

    private static int call(String what, int number, int a, int b, int c) throws IOException {
        try {
            return syscall(number, a, b, c);
        } catch (LastErrorException e) {
            throw new IOException(what + " failed: " + e.getMessage(), e);
        }
    }

    private static int syscall(int number, int a, int b, int c) {
        return Libc.syscall(new NativeLong(number), new NativeLong(a), new NativeLong(b), new NativeLong(c))
                .intValue();
    }

    private static ByteBuffer get(int socket, int name, int bytes) {
        ByteBuffer value = ByteBuffer.allocateDirect(bytes).order(ByteOrder.nativeOrder());
        Libc.getsockopt(socket, IPPROTO_TCP, name, value, new IntByReference(bytes));
        return value;
    }

    private static void set(int socket, int level, int name, int value) {
        Libc.setsockopt(socket, level, name, new IntByReference(value), Integer.BYTES);
    }
}
