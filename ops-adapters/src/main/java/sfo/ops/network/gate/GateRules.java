package sfo.ops.network.gate;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.protocol.model.Cidr;

/** The nftables script of the address gate. It replaces its own two tables in one transaction and touches no other. */
final class GateRules {
    static final String TABLE = "sfo_addresses";

    static final List<String> FAMILIES = List.of("arp", "inet");

    private static final String ADDRESS = "# address ";

    private GateRules() {}

    /** Renders the script. Without addresses, the script only removes the tables. */
    static String script(Set<InetAddress> addresses) {
        List<InetAddress> sorted = addresses.stream()
                .sorted(Comparator.comparing(InetAddress::getHostAddress))
                .toList();
        StringBuilder header = new StringBuilder("# Written by the simple-failover agent. Do not edit.\n");
        StringBuilder arp = new StringBuilder();
        StringBuilder inet = new StringBuilder();
        for (InetAddress address : sorted) {
            String text = address.getHostAddress();
            header.append(ADDRESS + text + "\n");
            if (address instanceof Inet6Address) {
                inet.append("    ip6 saddr " + text + " drop\n");
                // Also match neighbour advertisements by their target, because their source address can differ. The
                // match uses a raw offset, because nft 1.0 has no name for that field.
                inet.append("    icmpv6 type nd-neighbor-advert @th,64,128 0x"
                        + HexFormat.of().formatHex(address.getAddress()) + " drop\n");
            } else {
                arp.append("    arp saddr ip " + text + " drop\n");
                inet.append("    ip saddr " + text + " drop\n");
            }
        }
        String removal = FAMILIES.stream()
                .map(family -> "add table %1$s %2$s\ndelete table %1$s %2$s\n".formatted(family, TABLE))
                .collect(Collectors.joining());
        return header + removal + (addresses.isEmpty() ? "" : table("arp", arp) + table("inet", inet));
    }

    private static String table(String family, CharSequence rules) {
        return "table " + family + " " + TABLE + " {\n  chain out {\n    type filter hook output priority 0;\n" + rules
                + "  }\n}\n";
    }

    /** The addresses from which {@code script} was made. */
    static Set<InetAddress> addresses(String script) {
        return script.lines()
                .filter(line -> line.startsWith(ADDRESS))
                .map(line -> Cidr.literal("gated address", line.substring(ADDRESS.length())))
                .collect(Collectors.toSet());
    }
}
