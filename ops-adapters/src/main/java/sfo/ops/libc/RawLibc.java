package sfo.ops.libc;

import com.sun.jna.Native;
import com.sun.jna.NativeLong;
import java.nio.ByteBuffer;

/**
 * Like {@link Libc}, but a failed call returns -1 and leaves its errno in {@link Native#getLastError}. This is for calls
 * that often fail, because an exception would cost more than the call.
 */
public final class RawLibc {
    static {
        Native.register(RawLibc.class, "c");
    }

    private RawLibc() {}

    public static native int close(int fd);

    public static native int fallocate(int fd, int mode, long offset, long length);

    public static native int fcntl(int fd, int command, int argument);

    public static native int ioctl(int fd, NativeLong request, ByteBuffer argument);

    public static native int ioctl(int fd, NativeLong request, int argument);

    public static native int linkat(int fromDirectory, String from, int toDirectory, String to, int flags);

    public static native long lseek(int fd, long offset, int whence);

    public static native int name_to_handle_at(int directory, String path, byte[] handle, int[] mount, int flags);

    public static native int open(String path, int flags);

    public static native int open(byte[] path, int flags);

    public static native int open_by_handle_at(int mount, byte[] handle, int flags);

    public static native NativeLong read(int fd, byte[] buffer, NativeLong bytes);

    public static native int renameat2(int fromDirectory, byte[] from, int toDirectory, byte[] to, int flags);

    public static native int statx(int fd, String path, int flags, int mask, byte[] result);

    public static native NativeLong write(int fd, byte[] data, NativeLong bytes);
}
