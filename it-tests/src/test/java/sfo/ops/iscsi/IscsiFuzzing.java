package sfo.ops.iscsi;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;

/** Lets the fuzzer reach the iSCSI initiator of the probes. */
public final class IscsiFuzzing {
    private IscsiFuzzing() {}

    public static void probe(InetSocketAddress server, boolean chap) throws IOException {
        Optional<Iscsi.Chap> login =
                Optional.of(new Iscsi.Chap("user", "correct-horse")).filter(any -> chap);
        try (Iscsi session = new Iscsi(
                server.getAddress(), server.getPort(), "iqn.2020-01.test:me", "iqn.2020-01.test:disk", login, 2000)) {
            session.serial(1);
            session.bytes(1);
            session.registrations(1);
        }
    }
}
