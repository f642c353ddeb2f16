package sfo.ops.share.smb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;

/** Changes one file at a time in a connected share. A refused request throws. The offsets are from MS-SMB2, section 2.2. */
final class Smb2File {
    private static final short CREATE = 5;
    private static final short CLOSE = 6;
    private static final short WRITE = 9;
    private static final short IOCTL = 11;
    private static final short QUERY_DIRECTORY = 14;
    private static final short SET_INFO = 17;

    private static final int ALL_ACCESS = 0x1F01FF;
    private static final int READ = 0x81;
    static final int EXISTING = 1;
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
        open(request(name, ALL_ACCESS, NEW_OR_EMPTIED));
    }

    void createDirectory(String name) throws IOException {
        open(request(name, ALL_ACCESS, NEW).putInt(40, 1));
    }

    /** Opens a file, directory or pipe for reading. */
    void open(String name) throws IOException {
        open(request(name, READ, EXISTING));
    }

    /** @param time the snapshot's time, in units of 100 ns since 1601 */
    void openVersion(String name, long time) throws IOException {
        byte[] plain = whole(request(name, READ, EXISTING));
        int context = (plain.length + 7) / 8 * 8;
        ByteBuffer body = bytes(context + 32).put(0, plain);
        body.putInt(48, Smb2.HEADER + context).putInt(52, 32);
        body.putShort(context + 4, (short) 16).putShort(context + 6, (short) 4);
        body.putShort(context + 10, (short) 24).putInt(context + 12, 8);
        open(body.put(context + 16, "TWrp".getBytes(StandardCharsets.US_ASCII)).putLong(context + 24, time));
    }

    /** A request to open a file, at the impersonation level and with all sharing allowed. */
    static ByteBuffer request(String name, int access, int disposition) {
        byte[] path = name.getBytes(StandardCharsets.UTF_16LE);
        ByteBuffer body = body(56, path).putInt(4, 2).putInt(24, access).putInt(32, 7);
        return body.putInt(36, disposition)
                .putShort(44, (short) (Smb2.HEADER + 56))
                .putShort(46, (short) path.length);
    }

    private void open(ByteBuffer request) throws IOException {
        send(CREATE, request).get(Smb2.HEADER + 64, id);
    }

    /** Whether a listing of the open directory has this name. */
    boolean lists(String name) throws IOException {
        byte[] pattern = name.getBytes(StandardCharsets.UTF_16LE);
        // FileDirectoryInformation, and the flag that begins a new listing.
        ByteBuffer body = body(32, pattern).put(2, (byte) 1).put(3, (byte) 0x10).put(8, id);
        body.putShort(24, (short) (Smb2.HEADER + 32))
                .putShort(26, (short) pattern.length)
                .putInt(28, 4096);
        return client.exchange(QUERY_DIRECTORY, body).getInt(8) == 0;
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
        if (reply.getInt(8) == Smb2.ACCESS_DENIED) {
            throw new AccessDeniedException("request " + command, null, Smb2.words(Smb2.ACCESS_DENIED));
        }
        Smb2.need("request " + command, reply.getInt(8), 0);
        return reply;
    }
}
