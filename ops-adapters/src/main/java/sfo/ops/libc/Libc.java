package sfo.ops.libc;

import com.sun.jna.LastErrorException;
import com.sun.jna.Native;
import com.sun.jna.NativeLong;
import com.sun.jna.Pointer;
import com.sun.jna.ptr.IntByReference;
import java.nio.ByteBuffer;

/** Direct bindings to the system calls that the JDK lacks. A failed call throws with its errno; see also {@link RawLibc}. */
public final class Libc {
    public static final int AF_INET = 2;
    public static final int AF_INET6 = 10;
    public static final int AF_NETLINK = 16;
    public static final int AF_PACKET = 17;
    public static final int SOCK_RAW = 3;
    public static final int SOCK_CLOEXEC = 0x80000;
    public static final int IPPROTO_ICMP = 1;
    public static final int IPPROTO_ICMPV6 = 58;
    public static final int IPPROTO_RAW = 255;
    public static final int MSG_DONTWAIT = 0x40;
    public static final int SOL_SOCKET = 1;
    public static final int SO_BINDTODEVICE = 25;
    public static final int SO_ATTACH_FILTER = 26;
    public static final int SOL_PACKET = 263;
    public static final short PACKET_MR_UNICAST = 3;
    public static final int PACKET_ADD_MEMBERSHIP = 1;
    public static final short POLLIN = 1;
    public static final int O_RDONLY_CLOEXEC = 0x80000;
    public static final int CLONE_NEWNET = 0x40000000;

    public static final int EAGAIN = 11;
    public static final int EINTR = 4;
    public static final int ENODEV = 19;
    public static final int ENOBUFS = 105;
    public static final int O_NONBLOCK = 0x800;
    public static final int O_CLOEXEC = 0x80000;
    public static final int EBUSY = 16;
    public static final int ENOENT = 2;
    public static final int ENXIO = 6;
    public static final int SEEK_DATA = 3;
    public static final int O_NONBLOCK_CLOEXEC = 0x80800;
    public static final int AT_EMPTY_PATH = 0x1000;
    public static final int STATX_BYTES = 256;
    public static final int O_PATH_CLOEXEC = 0x280000;
    public static final int AT_FDCWD = -100;
    /** LOCK_EX and LOCK_NB. */
    public static final int LOCK_EXCLUSIVE_NOW = 6;

    static {
        Native.register(Libc.class, "c");
    }

    private Libc() {}

    public static native int socket(int domain, int type, int protocol) throws LastErrorException;

    public static native int bind(int fd, byte[] address, int length) throws LastErrorException;

    public static native NativeLong sendto(int fd, byte[] data, NativeLong length, int flags, byte[] to, int toLength)
            throws LastErrorException;

    public static native NativeLong send(int fd, byte[] data, NativeLong length, int flags) throws LastErrorException;

    public static native NativeLong recv(int fd, byte[] buffer, NativeLong length, int flags) throws LastErrorException;

    public static native int setsockopt(int fd, int level, int option, byte[] value, int length)
            throws LastErrorException;

    public static native int setsockopt(int fd, int level, int option, Pointer value, int length)
            throws LastErrorException;

    public static native int poll(byte[] fds, NativeLong count, int millis) throws LastErrorException;

    public static native int open(String path, int flags) throws LastErrorException;

    /** Does not throw, because the descriptor is gone even after an error. */
    public static native int close(int fd);

    public static native int flock(int fd, int operation) throws LastErrorException;

    public static native int syncfs(int fd) throws LastErrorException;

    public static native int setns(int fd, int kind) throws LastErrorException;

    public static native int if_nametoindex(String name) throws LastErrorException;

    public static native int memfd_create(String name, int flags) throws LastErrorException;

    public static native long lseek(int fd, long offset, int whence) throws LastErrorException;

    public static native int ioctl(int fd, NativeLong request, ByteBuffer argument) throws LastErrorException;

    public static native NativeLong syscall(NativeLong number, NativeLong a, NativeLong b, NativeLong c)
            throws LastErrorException;

    public static native int setsockopt(int fd, int level, int name, IntByReference value, int length)
            throws LastErrorException;

    public static native int getsockopt(int fd, int level, int name, ByteBuffer value, IntByReference length)
            throws LastErrorException;

    public static native int shutdown(int fd, int how) throws LastErrorException;

    public static native int statvfs(String path, ByteBuffer found) throws LastErrorException;

    public static native int prctl(int option, NativeLong a, NativeLong b, NativeLong c, NativeLong d)
            throws LastErrorException;

    public static native int mlock(Pointer address, NativeLong bytes) throws LastErrorException;

    public static native int mlockall(int flags) throws LastErrorException;

    public static native int fcntl(int fd, int command, ByteBuffer lock) throws LastErrorException;

    public static native int statx(int fd, String path, int flags, int mask, byte[] result) throws LastErrorException;

    public static native int fallocate(int fd, int mode, long offset, long length) throws LastErrorException;

    public static native int ioctl(int fd, NativeLong request, IntByReference flags) throws LastErrorException;

    public static native int connect(int fd, byte[] address, int length) throws LastErrorException;

    public static native String strerror(int errno);

    /** A message for each errno that the agent expects. */
    public static String words(LastErrorException e) {
        return switch (e.getErrorCode()) {
            case 1 -> "not permitted (EPERM): root or CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN are needed";
            case 2 -> "no such file (ENOENT)";
            case 19 -> "no such device (ENODEV)";
            case 22 -> "invalid argument (EINVAL)";
            case 100 -> "the interface is down (ENETDOWN)";
            case 101 -> "network unreachable (ENETUNREACH)";
            case 113 -> "no route to host (EHOSTUNREACH)";
            default -> "errno " + e.getErrorCode();
        };
    }
}
