package sfo.ops.exec;

import com.sun.jna.LastErrorException;
import com.sun.jna.NativeLong;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;

/**
 * Reads the kernel messages that are logged after this object is created. The log stays open for the life of the
 * process.
 */
public final class KernelLog {
    private static final int SEEK_END = 2;
    /** Unread messages were overwritten. The next read continues with the oldest one left. */
    private static final int EPIPE = 32;

    private static final int LONGEST_RECORD = 8192;
    private static final int MOST_RECORDS = 10_000;

    private final int fd;
    private final byte[] buffer = new byte[LONGEST_RECORD];

    public KernelLog() throws IOException {
        try {
            fd = Libc.open("/dev/kmsg", Libc.O_NONBLOCK | Libc.O_CLOEXEC);
            Libc.lseek(fd, 0, SEEK_END);
        } catch (LastErrorException e) {
            throw new IOException("cannot open /dev/kmsg: " + e.getMessage(), e);
        }
    }

    /** The messages since the last call, without their headers. Never waits. */
    public synchronized List<String> read() throws IOException {
        List<String> messages = new ArrayList<>();
        while (messages.size() < MOST_RECORDS) {
            int length = RawLibc.read(fd, buffer, new NativeLong(buffer.length)).intValue();
            int errno = length < 0 ? com.sun.jna.Native.getLastError() : 0;
            if (length > 0) {
                String record = new String(buffer, 0, length, StandardCharsets.UTF_8);
                messages.add(record.substring(record.indexOf(';') + 1));
            } else if (length == 0 || errno == Libc.EAGAIN) {
                break;
            } else if (errno != EPIPE) {
                throw new IOException("cannot read /dev/kmsg: errno " + errno);
            }
        }
        return messages;
    }
}
