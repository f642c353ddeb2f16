package sfo.ops.volume.nbd;

import com.sun.jna.LastErrorException;
import com.sun.jna.NativeLong;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import sfo.ops.libc.Libc;

/**
 * A socket with a known file descriptor, which the kernel needs in order to take over the connection. JDK sockets do
 * not expose theirs.
 */
public final class KernelSocket implements AutoCloseable {
    private static final int AF_UNIX = 1;
    private static final int NETLINK_NETFILTER = 12;
    private static final int NETLINK_GENERIC = 16;
    private static final int SOCK_STREAM = 1;
    private static final int SO_RCVTIMEO = 20;
    private static final int MSG_WAITALL = 0x100;

    final int fd;

    private KernelSocket(int fd) {
        this.fd = fd;
    }

    /** Opens a generic netlink socket. */
    static KernelSocket netlink() throws IOException {
        return new KernelSocket(opened(Libc.AF_NETLINK, Libc.SOCK_RAW, NETLINK_GENERIC));
    }

    public static KernelSocket netfilter() throws IOException {
        return new KernelSocket(opened(Libc.AF_NETLINK, Libc.SOCK_RAW, NETLINK_NETFILTER));
    }

    /** @throws IOException if nothing listens on the socket */
    public static KernelSocket unix(Path path) throws IOException {
        byte[] name = path.toString().getBytes(StandardCharsets.UTF_8);
        ByteBuffer address = ByteBuffer.allocate(Short.BYTES + name.length + 1).order(ByteOrder.nativeOrder());
        address.putShort((short) AF_UNIX).put(name);
        KernelSocket socket = new KernelSocket(opened(AF_UNIX, SOCK_STREAM, 0));
        try {
            Libc.connect(socket.fd, address.array(), address.capacity());
            return socket;
        } catch (LastErrorException e) {
            socket.close();
            throw new IOException("cannot connect to " + path + ": " + e.getMessage(), e);
        }
    }

    private static int opened(int domain, int type, int protocol) throws IOException {
        try {
            return Libc.socket(domain, type | Libc.SOCK_CLOEXEC, protocol);
        } catch (LastErrorException e) {
            throw new IOException("cannot open a socket: " + e.getMessage(), e);
        }
    }

    /** Sets the receive timeout; zero means none. It still applies after the kernel takes the socket over. */
    public void patience(Duration limit) throws IOException {
        ByteBuffer time = ByteBuffer.allocate(2 * Long.BYTES).order(ByteOrder.nativeOrder());
        time.putLong(limit.toSeconds()).putLong(limit.toNanosPart() / 1000);
        try {
            Libc.setsockopt(fd, Libc.SOL_SOCKET, SO_RCVTIMEO, time.array(), time.capacity());
        } catch (LastErrorException e) {
            throw new IOException("cannot set the socket timeout: " + e.getMessage(), e);
        }
    }

    public void send(byte[] message) throws IOException {
        try {
            Libc.send(fd, message, new NativeLong(message.length), 0);
        } catch (LastErrorException e) {
            throw new IOException("cannot send: " + e.getMessage(), e);
        }
    }

    /** Reads exactly this many bytes from a stream. */
    ByteBuffer receive(int bytes) throws IOException {
        ByteBuffer all = received(bytes, MSG_WAITALL);
        if (all.remaining() < bytes) {
            throw new IOException("the connection closed after " + all.remaining() + " of " + bytes + " bytes");
        }
        return all;
    }

    /** Reads one datagram. */
    public ByteBuffer receive() throws IOException {
        return received(1 << 16, 0);
    }

    /** Reads one datagram, and discards all but its first bytes. */
    public ByteBuffer receiveStart(int bytes) throws IOException {
        return received(bytes, 0);
    }

    private ByteBuffer received(int most, int flags) throws IOException {
        byte[] buffer = new byte[most];
        try {
            int length = Libc.recv(fd, buffer, new NativeLong(most), flags).intValue();
            return ByteBuffer.wrap(buffer, 0, length);
        } catch (LastErrorException e) {
            throw new IOException("no response: " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        Libc.close(fd);
    }
}
