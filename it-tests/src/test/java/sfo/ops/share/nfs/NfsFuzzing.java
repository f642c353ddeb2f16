package sfo.ops.share.nfs;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import sfo.ops.api.HostException;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Share;

/** Lets the fuzzer reach the RPC client of the probes. */
public final class NfsFuzzing {
    private static final NfsExport EXPORT = export();

    private NfsFuzzing() {}

    private static NfsExport export() {
        try {
            return NfsConf.decode(List.of(
                            new Share("n", Share.Protocol.NFS, "tank", "", false, false, List.of(), 1, Map.of())))
                    .get(0);
        } catch (HostException e) {
            throw new IllegalStateException(e);
        }
    }

    public static void probe(InetSocketAddress server) throws IOException {
        try (Rpc rpc = new Rpc(server.getAddress(), server.getPort(), 2000)) {
            NfsProbe.port(rpc, 100003);
            NfsProbe.askOne(rpc, rpc, EXPORT);
            NfsProbe.askByVersion4(rpc, EXPORT);
        }
    }
}
