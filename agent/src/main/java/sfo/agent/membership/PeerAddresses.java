package sfo.agent.membership;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.Introduction;

/** Compares an appliance's actual addresses with the addresses listed for it in another appliance's settings. */
final class PeerAddresses {
    private PeerAddresses() {}

    /** @param where the appliance whose settings contain {@code listed} */
    static Optional<Reason> mismatch(String where, Introduction listed, Introduction actual) {
        List<String> wrong = new ArrayList<>();
        List<String> right = new ArrayList<>();
        Map<String, Function<Introduction, Object>> keys = new LinkedHashMap<>();
        keys.put("host", it -> Cidr.literal("host", it.host()).getHostAddress());
        keys.put("port", Introduction::port);
        // The hello port is not compared, because a peer may reach it through a forwarded port. The mirror address is
        // not compared if the entry omits it and has the right host.
        if (!listed.mirrorAddress().equals(listed.host()) || !listed.host().equals(actual.host())) {
            keys.put(
                    "mirror-address",
                    it -> Cidr.literal("mirror-address", it.mirrorAddress()).getHostAddress());
        }
        keys.forEach((key, value) -> {
            if (!value.apply(listed).equals(value.apply(actual))) {
                wrong.add(key + " = " + value.apply(listed));
                right.add(key + " = " + value.apply(actual));
            }
        });
        String peer = actual.appliance();
        return wrong.isEmpty()
                ? Optional.empty()
                : Optional.of(ReasonCode.PEER_ADDRESS_DIFFERS.warns(
                        where + " lists " + peer + " with " + String.join(", ", wrong) + ", but " + peer + " uses "
                                + String.join(", ", right),
                        "correct the entry for " + peer + " in the settings or peers file of " + where
                                + ", or else the settings of " + peer
                                + "; then restart the agent whose file you changed"));
    }
}
