package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.share.ServerHost;

/**
 * An NFSv3 client that locks files in the export {@code n}, and ignores notifications. Results are NLM status codes.
 */
record NlmClient(ServerHost host) {
    static final int NO_LOCKS = 2;
    static final int GRACE = 4;

    private static final int PROGRAM = 100021;

    int lock(String file) throws HostException {
        return host.client.call(() -> request(file, 0, 1, 0), Sandbox.call());
    }

    int lockOrQueue(String file) throws HostException {
        return host.client.call(() -> request(file, 1, 1, 0), Sandbox.call());
    }

    int reclaim(String file) throws HostException {
        return host.client.call(() -> request(file, 0, 1, 1), Sandbox.call());
    }

    int lockShared(String file) throws HostException {
        return host.client.call(() -> request(file, 0, 0, 0), Sandbox.call());
    }

    int reclaimShared(String file) throws HostException {
        return host.client.call(() -> request(file, 0, 0, 1), Sandbox.call());
    }

    /** Asks for a share reservation that denies writes. */
    int reserve(String file) throws HostException {
        return host.client.call(() -> share(handleOf(file)), Sandbox.call());
    }

    /** The same with a handle of an export that does not exist. */
    int reserveWithoutAccess() throws HostException {
        return host.client.call(
                () -> {
                    byte[] handle = handleOf("file");
                    handle[2] = handle[3] = 77;
                    return share(handle);
                },
                Sandbox.call());
    }

    private static int share(byte[] handle) throws IOException {
        Rpc.Xdr share = new Rpc.Xdr().text("1").text("client").opaque(handle).text("1@client");
        ByteBuffer reply =
                call(port(), PROGRAM, 4, 20, share.number(2).number(1).number(0));
        Rpc.opaque(reply);
        return reply.getInt();
    }

    private static byte[] handleOf(String file) throws IOException {
        byte[] export = handle(call(20048, 100005, 3, 1, new Rpc.Xdr().text("/n")));
        return handle(call(2049, 100003, 3, 3, new Rpc.Xdr().opaque(export).text(file)));
    }

    private static int port() throws IOException {
        int port = call(
                        111,
                        100000,
                        2,
                        3,
                        new Rpc.Xdr().number(PROGRAM).number(4).number(6).number(0))
                .getInt();
        assertThat(port).as("the lock manager's port").isPositive();
        return port;
    }

    private static int request(String file, int block, int exclusive, int reclaim) throws IOException {
        // A lock on the whole file
        Rpc.Xdr lock = new Rpc.Xdr()
                .text("1")
                .number(block)
                .number(exclusive)
                .text("client")
                .opaque(handleOf(file))
                .text("1@client");
        lock.number(1).number(0).number(0).number(0).number(0).number(reclaim);
        // Linux omits its state number from a reclaim.
        lock.number(reclaim == 0 ? 3 : 0);
        ByteBuffer reply = call(port(), PROGRAM, 4, 2, lock);
        Rpc.opaque(reply);
        return reply.getInt();
    }

    private static byte[] handle(ByteBuffer reply) throws IOException {
        assertThat(reply.getInt()).isZero();
        return Rpc.opaque(reply);
    }

    private static ByteBuffer call(int port, int program, int version, int procedure, Rpc.Xdr arguments)
            throws IOException {
        try (Rpc rpc = new Rpc(InetAddress.getByName(ServerHost.ADDRESS), port, 20_000)) {
            return rpc.call(program, version, procedure, arguments);
        }
    }
}
