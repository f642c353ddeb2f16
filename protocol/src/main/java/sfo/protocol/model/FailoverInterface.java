package sfo.protocol.model;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A network interface that moves with its group.
 *
 * @param slot {@code fo0} or {@code fo1}; also the device name in the group's network namespace
 * @param addresses one or more, IPv4 and IPv6
 * @param gateways at most one per address family; used as the default route, and to test the link before the interface
 *     is brought up
 * @param nics the NIC to use, by member
 */
public record FailoverInterface(
        String slot,
        List<Cidr> addresses,
        MacChoice mac,
        List<InetAddress> gateways,
        List<Route> routes,
        Map<String, Nic> nics) {
    /** A copy with only these members' NICs. */
    FailoverInterface of(List<String> members) {
        Map<String, Nic> kept = new HashMap<>(nics);
        kept.keySet().retainAll(members);
        return on(kept);
    }

    /** A copy with other NICs. */
    public FailoverInterface on(Map<String, Nic> others) {
        return new FailoverInterface(slot, addresses, mac, gateways, routes, Map.copyOf(others));
    }

    public FailoverInterface withMac(MacChoice other) {
        return new FailoverInterface(slot, addresses, other, gateways, routes, nics);
    }
}
