package sfo.ops.share.nfs;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** ONC RPC over one TCP connection (RFC 5531), with the subset of XDR (RFC 4506) that mount and lookup calls need. */
final class Rpc implements AutoCloseable {
    private static final int LAST_FRAGMENT = 0x80000000;
    private static final int MAX_REPLY = 1 << 20;
    private static final int AUTH_SYS = 1;

    /** The IDs that a call is made with. */
    record User(int uid, int gid) {
        static final User ROOT = new User(0, 0);

        private byte[] credentials() {
            return new Xdr()
                    .number(0)
                    .text("sfo")
                    .number(uid)
                    .number(gid)
                    .number(0)
                    .bytes
                    .toByteArray();
        }
    }

    /** Arguments of a call. */
    static final class Xdr {
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        Xdr number(int value) {
            bytes.writeBytes(ByteBuffer.allocate(4).putInt(value).array());
            return this;
        }

        Xdr numbers(int... values) {
            for (int value : values) {
                number(value);
            }
            return this;
        }

        Xdr opaque(byte[] value) {
            number(value.length);
            bytes.writeBytes(value);
            bytes.writeBytes(new byte[-value.length & 3]);
            return this;
        }

        Xdr text(String value) {
            return opaque(value.getBytes(StandardCharsets.UTF_8));
        }
    }

    private final Socket socket = new Socket();
    private final DataOutputStream out;
    private final DataInputStream in;
    private int xid = (int) System.nanoTime();

    /** Connects from a reserved port if one is free, because some exports require that. */
    Rpc(InetAddress server, int port, int millis) throws IOException {
        try {
            SocketAddress to = new InetSocketAddress(server, port);
            bindReserved();
            socket.setSoTimeout(millis);
            socket.setTcpNoDelay(true);
            socket.connect(to, millis);
            out = new DataOutputStream(socket.getOutputStream());
            in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private void bindReserved() throws IOException {
        for (int local = 1023; local > 767; local--) {
            try {
                socket.bind(new InetSocketAddress(local));
                // A port stays busy for a minute after an orderly close. When ports get scarce, close with a reset
                // instead, which NFS-Ganesha logs.
                socket.setSoLinger(local < 896, 0);
                return;
            } catch (java.net.BindException inUse) {
                // Try the next port.
            }
        }
    }

    /**
     * Makes a call as root and returns its result.
     *
     * @throws IOException if the server rejects the call
     */
    ByteBuffer call(int program, int version, int procedure, Xdr arguments) throws IOException {
        return call(User.ROOT, program, version, procedure, arguments);
    }

    ByteBuffer call(User user, int program, int version, int procedure, Xdr arguments) throws IOException {
        Xdr head = new Xdr().number(++xid).number(0).number(2);
        head.number(program).number(version).number(procedure);
        head.number(AUTH_SYS).opaque(user.credentials()).number(0).number(0);
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        int length = head.bytes.size() + arguments.bytes.size();
        message.writeBytes(new Xdr().number(length | LAST_FRAGMENT).bytes.toByteArray());
        head.bytes.writeTo(message);
        arguments.bytes.writeTo(message);
        message.writeTo(out);
        out.flush();
        return results(reply());
    }

    private ByteBuffer reply() throws IOException {
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        int mark;
        do {
            mark = in.readInt();
            int length = mark & ~LAST_FRAGMENT;
            if (length > MAX_REPLY - whole.size()) {
                throw new IOException("reply larger than " + MAX_REPLY + " bytes");
            }
            whole.writeBytes(in.readNBytes(length));
        } while ((mark & LAST_FRAGMENT) == 0);
        return ByteBuffer.wrap(whole.toByteArray());
    }

    private ByteBuffer results(ByteBuffer reply) throws IOException {
        int id = number(reply);
        int kind = number(reply);
        int denied = number(reply);
        if (id != xid || kind != 1 || denied != 0) {
            throw new IOException("the call was denied");
        }
        number(reply);
        opaque(reply);
        int refused = number(reply);
        if (refused != 0) {
            throw new IOException("the server does not support the call (RPC status " + refused + ")");
        }
        return reply;
    }

    static int number(ByteBuffer results) throws IOException {
        if (results.remaining() < Integer.BYTES) {
            throw new IOException("truncated reply");
        }
        return results.getInt();
    }

    static byte[] opaque(ByteBuffer results) throws IOException {
        int length = number(results);
        if (length < 0 || length > results.remaining()) {
            throw new IOException("truncated reply");
        }
        byte[] value = new byte[length];
        results.get(value);
        results.position(Math.min(results.limit(), results.position() + (-length & 3)));
        return value;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
