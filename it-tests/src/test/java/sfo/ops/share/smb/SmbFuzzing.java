package sfo.ops.share.smb;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;

/** Lets the fuzzer reach the SMB client of the probes, and the comparison of two configurations. */
public final class SmbFuzzing {
    private SmbFuzzing() {}

    /** @param parts the running server's smb.conf, the next one, and the output of id(1) */
    public static void change(String[] parts) {
        ConfChange.withResets("[docs]\n", parts[0]);
        ConfChange change = new ConfChange(ConfChange.withoutResets(parts[0]), parts[1]);
        change.altersShares();
        change.affects(
                new SmbClients.Session(1, 1001, "10.77.0.5", Set.of("docs")),
                SmbAccount.parse(parts[2]).values().stream().findFirst());
    }

    public static void probe(InetSocketAddress server) throws IOException {
        try (Smb2 session = new Smb2(server.getAddress(), server.getPort(), 2000)) {
            session.tree("host", "share");
            session.lookUp("name");
        }
    }
}
