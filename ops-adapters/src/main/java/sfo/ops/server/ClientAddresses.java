package sfo.ops.server;

import java.net.InetAddress;
import java.util.Optional;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Invalid;

/** Matches the address of a connected client with the entries of an access list. */
public final class ClientAddresses {
    private ClientAddresses() {}

    /**
     * Whether the entry is this address, or a network that contains it. Empty if either argument is not numeric, for
     * example a host name.
     */
    public static Optional<Boolean> covers(String entry, String address) {
        try {
            return Optional.of(network(entry).contains(single(address)));
        } catch (Invalid notNumeric) {
            return Optional.empty();
        }
    }

    /** @throws Invalid unless the entry is an address or a network */
    public static Cidr network(String entry) {
        return entry.contains("/") ? Cidr.parse(entry) : single(entry);
    }

    private static Cidr single(String text) {
        InetAddress address = Cidr.literal("client", text);
        return new Cidr(address, 8 * address.getAddress().length);
    }
}
