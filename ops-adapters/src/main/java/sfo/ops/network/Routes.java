package sfo.ops.network;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.packet.Addresses;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;

/**
 * The routes of a failover interface, as lines for {@code ip -batch}. Each interface (slot) of a group except the first
 * has its own routing table, selected by source address, so that replies leave through the interface that received the
 * request.
 */
final class Routes {
    /** Its routes disappear with the link, like the others. */
    private static final int TRIAL_TABLE = 99;

    private Routes() {}

    /**
     * The first route already lets clients write, and a rollback would lose those writes. So all routes are first tried in
     * a table that no rule selects, where one that the kernel rejects ends the batch without harm.
     */
    static List<String> lines(FailoverInterface definition) {
        int number = number(definition.slot());
        List<String> ways = ways(definition);
        List<String> main = Stream.concat(
                        ways.stream().map(way -> way + " metric " + (100 + number)),
                        definition.routes().stream().map(route -> route.to() + via(definition, route.via())))
                .toList();
        List<String> lines = new ArrayList<>();
        // The kernel checks the router of a real route against the local table too, which has the broadcast addresses.
        definition.addresses().stream()
                .flatMap(address -> Addresses.broadcast(address).stream())
                .forEach(to -> lines.add("route replace broadcast " + to.getHostAddress() + " dev " + definition.slot()
                        + " table " + TRIAL_TABLE));
        main.forEach(route -> lines.add("route replace " + route + " table " + TRIAL_TABLE));
        if (number > 0) {
            ways.forEach(way -> lines.add("route replace " + way + " table " + table(number)));
        }
        main.forEach(route -> lines.add("route replace " + route));
        return lines;
    }

    /** Prefix routes come first, because the gateways are reached through them. */
    private static List<String> ways(FailoverInterface definition) {
        List<String> ways = new ArrayList<>();
        for (Cidr address : definition.addresses()) {
            if (Addresses.hasNetwork(address)) {
                String near = address.isV6() ? "" : " scope link src " + address.host();
                ways.add(Addresses.network(address) + " dev " + definition.slot() + near);
            }
        }
        definition.gateways().forEach(gateway -> ways.add("default" + via(definition, gateway)));
        return ways;
    }

    private static String via(FailoverInterface definition, InetAddress router) {
        return " via " + router.getHostAddress() + " dev " + definition.slot() + onLink(definition, router);
    }

    /** Adds the policy rules that select the interface's own routing table. The first interface needs no rules. */
    static void addRules(Ip ip, Namespace group, FailoverInterface definition, Call call) throws HostException {
        int number = number(definition.slot());
        for (InetAddress gateway : number == 0 ? List.<InetAddress>of() : definition.gateways()) {
            String family = family(gateway);
            Set<String> ruled = ruled(ip, group, family, number, call);
            List<String> lines = definition.addresses().stream()
                    .filter(a -> family(a.address()).equals(family) && !ruled.contains(a.host()))
                    .map(a -> "rule add from " + a.host() + " lookup " + table(number))
                    .toList();
            ip.act(group, family, lines, call);
        }
    }

    /** Deletes a slot's rules. Its routes disappear with the link. */
    static void deleteRules(Ip ip, Namespace group, FailoverInterface definition, Call call) throws HostException {
        int number = number(definition.slot());
        for (InetAddress gateway : number == 0 ? List.<InetAddress>of() : definition.gateways()) {
            String family = family(gateway);
            List<String> lines = ruled(ip, group, family, number, call).stream()
                    .map(from -> "rule del from " + from + " lookup " + table(number))
                    .toList();
            ip.act(group, family, lines, call);
        }
    }

    /** The option for {@code ip rule}, which cannot infer the address family from a batch line. */
    private static String family(InetAddress address) {
        return address.getAddress().length == 4 ? "-4" : "-6";
    }

    /** Routes to a device in the main table, as {@code network>router}, or {@code network>} without a router. */
    static Set<String> there(String device, JsonNode routes) {
        Set<String> there = new TreeSet<>();
        for (JsonNode route : routes) {
            boolean main = route.path("table").asText("main").equals("main");
            if (!main || !route.path("dev").asText().equals(device)) {
                continue;
            }
            String to = route.path("dst").asText();
            if (route.hasNonNull("gateway")) {
                InetAddress router =
                        Cidr.literal("gateway", route.path("gateway").asText());
                there.add(network(to, router) + ">" + router.getHostAddress());
            } else if (to.contains("/")) {
                there.add(Cidr.parse(to) + ">");
            }
        }
        return there;
    }

    static Set<String> wanted(FailoverInterface definition) {
        Set<String> wanted = new TreeSet<>();
        definition.gateways().forEach(gateway -> wanted.add("default>" + gateway.getHostAddress()));
        definition
                .routes()
                .forEach(route -> wanted.add(route.to() + ">" + route.via().getHostAddress()));
        definition.addresses().stream()
                .filter(Addresses::hasNetwork)
                .forEach(address -> wanted.add(Addresses.network(address) + ">"));
        return wanted;
    }

    private static String network(String to, InetAddress router) {
        if (to.equals("default")) {
            return to;
        }
        return Cidr.parse(to.contains("/") ? to : to + "/" + router.getAddress().length * 8)
                .toString();
    }

    private static Set<String> ruled(Ip ip, Namespace group, String family, int number, Call call)
            throws HostException {
        Set<String> from = new TreeSet<>();
        for (JsonNode rule : ip.askOne(group, family, "rule show", call)) {
            if (rule.path("table").asText().equals(Integer.toString(table(number)))) {
                from.add(Cidr.literal("rule", rule.path("src").asText()).getHostAddress());
            }
        }
        return from;
    }

    private static int table(int number) {
        return 100 + number;
    }

    private static int number(String slot) {
        char last = slot.charAt(slot.length() - 1);
        return Character.isDigit(last) ? last - '0' : 0;
    }

    private static String onLink(FailoverInterface definition, InetAddress via) {
        boolean near = via.isLinkLocalAddress()
                || definition.addresses().stream().anyMatch(address -> Addresses.contains(address, via));
        return near ? "" : " onlink";
    }
}
