package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import sfo.ops.Sandbox;
import sfo.ops.share.ServerHost;

/**
 * Creates a file over a dedicated SMB connection, to test requests that smbclient cannot send. The offsets are from
 * MS-SMB2, section 2.2.
 */
public final class SmbFile {
    private static final short CREATE = 5;
    private static final short FLUSH = 7;
    private static final short WRITE = 9;
    private static final int HEADER = 64;
    private static final int READ_AND_WRITE = 3;
    private static final int OPEN_OR_CREATE = 3;

    /** How a client asks for its write to be stored. */
    public enum Request {
        NONE,
        FLUSH,
        WRITE_THROUGH,
        OPEN_WRITE_THROUGH
    }

    private SmbFile() {}

    public static void write(ServerHost host, String share, String name, String text, Request request)
            throws Exception {
        try (Smb2 client = host.client.call(
                () -> new Smb2(InetAddress.getByName(ServerHost.ADDRESS), 445, 20_000), Sandbox.call())) {
            assertThat(client.tree(ServerHost.ADDRESS, share)).isZero();
            byte[] path = name.getBytes(StandardCharsets.UTF_16LE);
            ByteBuffer create = body(56, path)
                    .putInt(4, 2)
                    .putInt(24, READ_AND_WRITE)
                    .putInt(32, 7)
                    .putInt(36, OPEN_OR_CREATE)
                    .putInt(40, request == Request.OPEN_WRITE_THROUGH ? 2 : 0)
                    .putShort(44, (short) (HEADER + 56))
                    .putShort(46, (short) path.length);
            byte[] id = new byte[16];
            send(client, CREATE, create).get(HEADER + 64, id);
            byte[] data = text.getBytes(StandardCharsets.UTF_8);
            send(
                    client,
                    WRITE,
                    body(48, data)
                            .putShort(2, (short) (HEADER + 48))
                            .putInt(4, data.length)
                            .put(16, id)
                            .putInt(44, request == Request.WRITE_THROUGH ? 1 : 0));
            if (request == Request.FLUSH) {
                send(client, FLUSH, body(24, new byte[0]).put(8, id));
            }
        }
    }

    private static ByteBuffer body(int fixed, byte[] rest) {
        return ByteBuffer.allocate(fixed + rest.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putShort(0, (short) (fixed + Math.min(1, rest.length)))
                .put(fixed, rest);
    }

    private static ByteBuffer send(Smb2 client, short command, ByteBuffer body) throws IOException {
        ByteBuffer reply = client.exchange(command, body);
        assertThat(reply.getInt(8)).as("the status of command %d", command).isZero();
        return reply;
    }
}
