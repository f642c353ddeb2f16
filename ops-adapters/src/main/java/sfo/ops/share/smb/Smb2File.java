package sfo.ops.share.smb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/** Changes one file at a time in a connected share. A refused request throws. The offsets are from MS-SMB2, section 2.2. */
final class Smb2File {
    private static final short CREATE = 5;
    private static final short CLOSE = 6;
    private static final short WRITE = 9;
    private static final short IOCTL = 11;
    private static final short SET_INFO = 17;

    private static final int ALL_ACCESS = 0x1F01FF;
    private static final int NEW = 2;
    private static final int NEW_OR_EMPTIED = 5;

    private final Smb2 client;
    private final byte[] id = new byte[16];

    Smb2File(Smb2 client) {
        this.client = client;
    }

    static ByteBuffer bytes(int size) {
        return ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Creates or empties a file, and opens it. */
    void create(String name) throws IOException {
        open(name, NEW_OR_EMPTIED, 0);
    }

    void createDirectory(String name) throws IOException {
        open(name, NEW, 1);
    }

    private void open(String name, int disposition, int options) throws IOException {
        byte[] path = name.getBytes(StandardCharsets.UTF_16LE);
        ByteBuffer body = body(56, path).putInt(4, 2).putInt(24, ALL_ACCESS).putInt(32, 7);
        body.putInt(36, disposition).putInt(40, options);
        body.putShort(44, (short) (Smb2.HEADER + 56)).putShort(46, (short) path.length);
        send(CREATE, body).get(Smb2.HEADER + 64, id);
    }

    void write(byte[] data) throws IOException {
        send(
                WRITE,
                body(48, data)
                        .putShort(2, (short) (Smb2.HEADER + 48))
                        .putInt(4, data.length)
                        .put(16, id));
    }

    void set(int informationClass, ByteBuffer value) throws IOException {
        send(SET_INFO, information(whole(value)).put(2, (byte) 1).put(3, (byte) informationClass));
    }

    void setAcl(byte[] securityDescriptor) throws IOException {
        send(SET_INFO, information(securityDescriptor).put(2, (byte) 3).putInt(12, 4));
    }

    private ByteBuffer information(byte[] value) {
        return body(32, value)
                .putInt(4, value.length)
                .putShort(8, (short) (Smb2.HEADER + 32))
                .put(16, id);
    }

    /** Sends a file system control request, and returns its output. */
    ByteBuffer control(int code, ByteBuffer input) throws IOException {
        ByteBuffer body = body(56, whole(input)).putInt(4, code).put(8, id);
        body.putInt(24, Smb2.HEADER + 56)
                .putInt(28, input.capacity())
                .putInt(44, 1024)
                .putInt(48, 1);
        ByteBuffer reply = send(IOCTL, body);
        return reply.slice(reply.getInt(Smb2.HEADER + 32), reply.getInt(Smb2.HEADER + 36));
    }

    void close() throws IOException {
        send(CLOSE, bytes(24).putShort((short) 24).put(8, id));
    }

    private static byte[] whole(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.capacity()];
        buffer.get(0, bytes);
        return bytes;
    }

    private static ByteBuffer body(int fixed, byte[] rest) {
        return bytes(fixed + Math.max(1, rest.length))
                .putShort((short) (fixed + 1))
                .put(fixed, rest);
    }

    private ByteBuffer send(short command, ByteBuffer body) throws IOException {
        ByteBuffer reply = client.exchange(command, body);
        Smb2.need("request " + command, reply.getInt(8), 0);
        return reply;
    }
}
