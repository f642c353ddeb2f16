package sfo.ops.share.importer;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import sfo.ops.server.ClientAddresses;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Invalid;

/** Set operations on lists of IP addresses and networks. */
final class Networks {
    private Networks() {}

    static List<String> intersection(List<String> first, List<String> second) {
        Set<String> common = new LinkedHashSet<>();
        for (String a : first) {
            for (String b : second) {
                if (contains(b, a)) {
                    common.add(a);
                } else if (contains(a, b)) {
                    common.add(b);
                }
            }
        }
        return List.copyOf(common);
    }

    static List<String> difference(List<String> networks, List<String> removed) {
        List<String> rest = new ArrayList<>();
        for (String network : networks) {
            if (removed.stream().anyMatch(other -> contains(other, network))) {
                continue;
            }
            if (removed.stream().anyMatch(other -> contains(network, other))) {
                rest.addAll(difference(List.of(half(network, false), half(network, true)), removed));
            } else {
                rest.add(network);
            }
        }
        return rest;
    }

    private static boolean contains(String outer, String inner) {
        return ClientAddresses.network(outer).contains(ClientAddresses.network(inner));
    }

    private static String half(String text, boolean upper) {
        Cidr network = ClientAddresses.network(text);
        byte[] bytes = network.address().getAddress();
        for (int bit = network.prefix(); bit < bytes.length * 8; bit++) {
            int mask = 0x80 >> (bit % 8);
            bytes[bit / 8] = (byte) (upper && bit == network.prefix() ? bytes[bit / 8] | mask : bytes[bit / 8] & ~mask);
        }
        // Refuse to produce a prefix length of three digits, which Samba would read as a netmask.
        if (network.prefix() >= 99) {
            throw new Invalid(
                    "hosts deny within",
                    text,
                    "an IPv6 prefix below 100; list the permitted clients in hosts allow instead");
        }
        try {
            return new Cidr(InetAddress.getByAddress(bytes), network.prefix() + 1).toString();
        } catch (UnknownHostException e) {
            throw new IllegalStateException("address of " + bytes.length + " bytes", e);
        }
    }
}
