package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.share.ServerHost;

/** Sends a CREATE that also sets every attribute (RFC 1813), which libnfs cannot do. */
public final class NfsCreation implements AutoCloseable {
    private final Rpc nfs;
    private final byte[] directory;

    public NfsCreation(ServerHost host, String export) throws HostException, IOException {
        try (Rpc mount = connect(host, 20048)) {
            ByteBuffer reply = mount.call(100005, 3, 1, new Rpc.Xdr().text(export));
            assertThat(Rpc.number(reply)).isZero();
            directory = Rpc.opaque(reply);
        }
        nfs = connect(host, 2049);
    }

    private static Rpc connect(ServerHost host, int port) throws HostException {
        return host.client.call(
                () -> new Rpc(InetAddress.getAllByName(ServerHost.ADDRESS)[0], port, 30_000), Sandbox.call());
    }

    public void withAttributes(String name, int owner) throws IOException {
        Rpc.Xdr create = new Rpc.Xdr()
                .opaque(directory)
                .text(name)
                .number(1)
                .numbers(1, 0640, 1, owner, 1, 99, 1, 0, 5, 0, 2, 1_000_000_000, 0);
        assertThat(Rpc.number(nfs.call(100003, 3, 8, create))).isZero();
    }

    @Override
    public void close() throws IOException {
        nfs.close();
    }
}
