package sfo.ops.share.nfs;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.share.ServerHost;

/** A session from the client of a {@link ServerHost}, with the requests that only tests send. */
final class Nfs41Client extends Nfs4Session {
    static final int DENIED = 10010;
    static final int SHARE_DENIED = 10015;

    private static final int CLOSE = 4;
    private static final int GETATTR = 9;
    private static final int LOCKU = 14;
    private static final int RENAME = 29;
    private static final int SAVEFH = 32;

    Nfs41Client(ServerHost host, String name) throws IOException, HostException {
        super(
                host.client.call(
                        () -> new Rpc(InetAddress.getByName(ServerHost.ADDRESS), 2049, 20_000), Sandbox.call()),
                Rpc.User.ROOT,
                name);
    }

    int lease() throws IOException {
        ByteBuffer reply = call(2, out -> out.numbers(PUTROOTFH, GETATTR, 1, 1 << 10));
        need(status);
        return reply.getInt(reply.limit() - 4);
    }

    /** Opens an existing file with a share reservation that denies writes. */
    int reserve(String export, String file) throws IOException {
        deny = 2;
        return open(export, file);
    }

    int rename(String export, String from, String to) throws IOException {
        call(
                4,
                out -> out.numbers(PUTROOTFH, LOOKUP)
                        .text(export)
                        .numbers(SAVEFH, RENAME)
                        .text(from)
                        .text(to));
        return status;
    }

    int unlockAndClose() throws IOException {
        call(3, out -> {
            out.number(PUTFH)
                    .opaque(handle)
                    .numbers(LOCKU, 2, 0)
                    .numbers(lockState)
                    .numbers(0, 0, 0, 10);
            out.numbers(CLOSE, 0).numbers(state);
        });
        return status;
    }
}
