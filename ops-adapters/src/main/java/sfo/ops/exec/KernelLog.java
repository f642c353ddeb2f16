package sfo.ops.exec;

import com.sun.jna.LastErrorException;
import com.sun.jna.NativeLong;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the kernel messages that are logged after this object is created. The log stays open for the life of the
 * process.
 */
public final class KernelLog {
    private static final int O_NONBLOCK = 0x800;
    private static final int O_CLOEXEC = 0x80000;
    private static final int SEEK_END = 2;
    private static final int EAGAIN = 11;
    /** Unread messages were overwritten. The next read continues with the oldest one left. */
    private static final int EPIPE = 32;

    private static final int LONGEST_RECORD = 8192;
    private static final int MOST_RECORDS = 10_000;

    private static final class C {
        static {
            com.sun.jna.Native.register(C.class, "c");
        }

        private C() {}

        static native int open(String path, int flags) throws LastErrorException;

        static native long lseek(int fd, long offset, int whence) throws LastErrorException;

        /**
         * Returns -1 on failure instead of throwing. Nearly every call fails with EAGAIN, and an exception would cost
         * more than the call.
         */
        static native NativeLong read(int fd, byte[] buffer, NativeLong bytes);
    }

    private final int fd;
    private final byte[] buffer = new byte[LONGEST_RECORD];

    public KernelLog() throws IOException {
        try {
            fd = C.open("/dev/kmsg", O_NONBLOCK | O_CLOEXEC);
            C.lseek(fd, 0, SEEK_END);
        } catch (LastErrorException e) {
            throw new IOException("cannot open /dev/kmsg: " + e.getMessage(), e);
        }
    }

    /** The messages since the last call, without their headers. Never waits. */
    public synchronized List<String> read() throws IOException {
        List<String> messages = new ArrayList<>();
        while (messages.size() < MOST_RECORDS) {
            int length = C.read(fd, buffer, new NativeLong(buffer.length)).intValue();
            int errno = length < 0 ? com.sun.jna.Native.getLastError() : 0;
            if (length > 0) {
                String record = new String(buffer, 0, length, StandardCharsets.UTF_8);
                messages.add(record.substring(record.indexOf(';') + 1));
            } else if (length == 0 || errno == EAGAIN) {
                break;
            } else if (errno != EPIPE) {
                throw new IOException("cannot read /dev/kmsg: errno " + errno);
            }
        }
        return messages;
    }
}
