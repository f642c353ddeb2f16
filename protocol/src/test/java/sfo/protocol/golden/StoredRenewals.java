package sfo.protocol.golden;

import java.util.Map;
import sfo.protocol.peer.RenewalRequest;

/** Samples of the messages that renew a certificate, by the name of their golden file. */
final class StoredRenewals {
    private StoredRenewals() {}

    static Map<String, Object> samples() {
        return Map.of(
                "renewal-request", new RenewalRequest("a2V5"),
                "renewal-reply", new RenewalRequest.Reply("b3du", "Y2E=", ""));
    }
}
