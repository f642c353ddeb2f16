package sfo.ops.share.smb;

import java.io.IOException;
import java.net.InetSocketAddress;

/** Lets the fuzzer reach the SMB client of the probes. */
public final class SmbFuzzing {
    private SmbFuzzing() {}

    public static void probe(InetSocketAddress server) throws IOException {
        try (Smb2 session = new Smb2(server.getAddress(), server.getPort(), 2000)) {
            session.tree("host", "share");
            session.lookUp("name");
        }
    }
}
