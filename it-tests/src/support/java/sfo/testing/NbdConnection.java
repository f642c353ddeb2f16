package sfo.testing;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/** The server's side of the NBD protocol, with the old-style handshake and simple replies. */
final class NbdConnection {
    static final int READ = 0;
    static final int WRITE = 1;
    static final int FLUSH = 3;
    static final int TRIM = 4;
    static final int WRITE_ZEROES = 6;

    private static final int DISCONNECT = 2;
    private static final long HANDSHAKE_MAGIC = 0x420281861253L;
    private static final int REPLY_MAGIC = 0x67446698;
    /** HAS_FLAGS, SEND_FLUSH, SEND_TRIM and SEND_WRITE_ZEROES. */
    private static final int FLAGS = 1 | 4 | 32 | 64;

    private static final int EIO = 5;

    @SuppressWarnings("ArrayRecordComponent")
    record Request(int command, long cookie, long offset, long length, byte[] payload) {}

    private final SocketChannel channel;

    NbdConnection(SocketChannel channel, long diskBytes) throws IOException {
        this.channel = channel;
        send(ByteBuffer.allocate(152)
                .put("NBDMAGIC".getBytes(StandardCharsets.US_ASCII))
                .putLong(HANDSHAKE_MAGIC)
                .putLong(diskBytes)
                .putInt(FLAGS));
    }

    /** @throws EOFException when the client has disconnected */
    Request next() throws IOException {
        ByteBuffer header = receive(28);
        int command = header.getShort(6);
        int length = header.getInt(24);
        if (command == DISCONNECT) {
            throw new EOFException();
        }
        return new Request(
                command,
                header.getLong(8),
                header.getLong(16),
                Integer.toUnsignedLong(length),
                receive(command == WRITE ? length : 0).array());
    }

    void succeed(Request request, byte[] data) throws IOException {
        reply(request, 0, data);
    }

    void fail(Request request) throws IOException {
        reply(request, EIO, new byte[0]);
    }

    private void reply(Request request, int error, byte[] data) throws IOException {
        send(ByteBuffer.allocate(16 + data.length)
                .putInt(REPLY_MAGIC)
                .putInt(error)
                .putLong(request.cookie())
                .put(data));
    }

    private ByteBuffer receive(int bytes) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(bytes);
        while (buffer.hasRemaining()) {
            if (channel.read(buffer) < 0) {
                throw new EOFException();
            }
        }
        return buffer;
    }

    /** @throws EOFException when the client has disconnected, which Java reports as a plain IOException */
    private void send(ByteBuffer buffer) throws IOException {
        buffer.rewind();
        try {
            while (buffer.hasRemaining()) {
                channel.write(buffer);
            }
        } catch (IOException e) {
            throw (EOFException) new EOFException("the client has disconnected").initCause(e);
        }
    }
}
