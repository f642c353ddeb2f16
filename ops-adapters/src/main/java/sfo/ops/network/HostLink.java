package sfo.ops.network;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.network.packet.Addresses;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Resource.OpenInterface;

/**
 * Lets the active appliance reach its own failover addresses. Linux passes no frames between a NIC and a macvlan on it,
 * but it does between two macvlans. So the host gets a second macvlan without addresses, the "host link", and a route
 * through it to each failover address. Ipvlans work the same way, except that replies arrive on the NIC.
 *
 * <p>The host's traffic enters the failover interface like any other client's. It therefore stops when that interface
 * goes down or its isolation lease expires. Both sides have permanent neighbour entries, so the link sends nothing to
 * the network.
 *
 * <p>No route is needed if the address is on a spare NIC, or if the host reaches it through a router or another NIC.
 */
record HostLink(Ip ip, Namespace host) {
    private static final Pattern NAME = Pattern.compile("sfo\\d-\\p{XDigit}{8}");
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

    /**
     * An MTU too small for IPv6, which keeps IPv6 disabled until multicast is off. A forwarding host would otherwise
     * announce itself as a router on the new device.
     */
    private static final int MTU_WITHOUT_IPV6 = 1279;

    /** Kernel settings that keep the host from handling a broadcast twice, because the link receives broadcasts too. */
    private static final Map<String, String> SETTINGS = Map.of(
            "ipv4/rp_filter", "1",
            "ipv6/addr_gen_mode", "1",
            "ipv6/accept_ra", "0");

    /**
     * A failover address that needs the link.
     *
     * @param source the address that the host would use without the link
     * @param table the routing table in which the host finds the address
     * @param routed whether the host already uses the link, with that source
     */
    private record Target(InetAddress address, InetAddress source, String table, boolean routed) {}

    /**
     * The device's name on the host. It uses a checksum of the group's name, because device names are limited to 15
     * characters.
     */
    static String name(String group, String slot) {
        CRC32 sum = new CRC32();
        sum.update(group.getBytes(StandardCharsets.UTF_8));
        return "sfo%c-%08x".formatted(slot.charAt(slot.length() - 1), sum.getValue());
    }

    static boolean isName(String device) {
        return NAME.matcher(device).matches();
    }

    static boolean is(Ip.Link link) {
        return link.isSubinterface() && isName(link.name());
    }

    /** Creates or repairs the link to an open interface. Changes nothing that is already correct. */
    void connect(OpenInterface open, Call call) throws HostException {
        FailoverInterface definition = open.definition();
        Nic wanted = ClosedInterfaceAdapter.nic(definition, open.appliance());
        if (wanted.use() == Nic.Use.SPARE) {
            return;
        }
        String slot = definition.slot();
        String name = name(open.group(), slot);
        List<String> questions = new ArrayList<>(List.of("addr show", "neigh show nud permanent"));
        for (Cidr address : definition.addresses()) {
            questions.add("route get " + address.host());
            questions.add("route get " + address.host() + " oif " + wanted.device());
        }
        List<JsonNode> answers = ip.askAny(host, questions, call);
        if (answers.size() < 2) {
            throw new HostException("ip listed no network interfaces; run: ip -j addr show");
        }
        List<Ip.Link> links = Ip.links(answers.get(0));
        Ip.Link nic = Nics.named(wanted.device(), links, slot);
        List<Target> targets = definition.addresses().stream()
                .flatMap(address ->
                        target(address.address(), nic.name(), name, answers.subList(2, answers.size())).stream())
                .toList();
        if (targets.isEmpty()) {
            remove(open.group(), slot, call);
            return;
        }

        Namespace group = Namespace.of(open.group());
        List<JsonNode> inside = ip.ask(group, List.of("addr show", "neigh show nud permanent"), call);
        String failoverMac = Nics.named(slot, Ip.links(inside.get(0)), slot).mac();
        Optional<Ip.Link> existing = links.stream()
                .filter(link -> is(link)
                        && link.name().equals(name)
                        && link.mtu() == nic.mtu()
                        && link.kind().equals(Ip.kind(wanted))
                        && link.parentName().equals(nic.name()))
                .findFirst();
        String mac = existing.isPresent() ? existing.get().mac() : create(open, wanted, nic, call);

        List<String> lines = new ArrayList<>();
        boolean up = existing.filter(Ip.Link::up).isPresent();
        if (!up) {
            Map<String, String> settings = new HashMap<>(SETTINGS);
            settings.put("ipv6/disable_ipv6", definition.addresses().stream().anyMatch(Cidr::isV6) ? "0" : "1");
            Sysctls.write(host, name, settings, call);
            lines.add("link set dev " + name + " up");
        }
        Set<InetAddress> known = up ? neighbours(answers.get(1), name, failoverMac) : Set.of();
        for (Target target : targets) {
            if (!known.contains(target.address())) {
                lines.add(neighbour(target.address(), failoverMac, name));
            }
            if (!up || !target.routed()) {
                lines.add("route replace " + target.address().getHostAddress() + " dev " + name + " src "
                        + target.source().getHostAddress() + " table " + target.table());
            }
        }
        ip.act(host, lines, call);

        Set<InetAddress> answered = neighbours(inside.get(1), slot, mac);
        ip.act(
                group,
                sources(nic, targets).stream()
                        .filter(source -> !answered.contains(source))
                        .map(source -> neighbour(source, mac, slot))
                        .toList(),
                call);
    }

    /**
     * @param routes the results of {@code ip route get}. Each address has two: the normal lookup, then a lookup
     *     restricted to the NIC
     */
    private static Optional<Target> target(InetAddress address, String nic, String link, List<JsonNode> routes) {
        List<JsonNode> direct = routes.stream()
                .map(answer -> answer.path(0))
                .filter(route -> route.hasNonNull("prefsrc")
                        && !route.has("gateway")
                        && List.of(nic, link).contains(route.path("dev").asText())
                        && address(route, "dst").equals(address))
                .toList();
        if (direct.size() != 2) {
            return Optional.empty();
        }
        JsonNode used = direct.get(0);
        InetAddress source = address(direct.get(1), "prefsrc");
        boolean routed = used.path("dev").asText().equals(link)
                && address(used, "prefsrc").equals(source);
        return Optional.of(new Target(address, source, used.path("table").asText("main"), routed));
    }

    /**
     * The source addresses that the host's own clients may use. These include the NIC's other addresses, because a
     * client can bind to any of them.
     */
    private static Set<InetAddress> sources(Ip.Link nic, List<Target> targets) {
        Set<InetAddress> sources = new LinkedHashSet<>();
        for (Target target : targets) {
            sources.add(target.source());
            nic.given().stream()
                    .filter(own -> own.isV6() == (target.address() instanceof Inet6Address))
                    .forEach(own -> sources.add(own.address()));
        }
        return sources;
    }

    /** Returns the new link's MAC address. */
    private String create(OpenInterface open, Nic wanted, Ip.Link nic, Call call) throws HostException {
        String slot = open.definition().slot();
        String name = name(open.group(), slot);
        remove(open.group(), slot, call);
        String mac = wanted.ipvlan() ? nic.mac() : mac(name, nic);
        ip.act(
                host,
                List.of(
                        "link add link " + nic.name() + " name " + name + (wanted.ipvlan() ? "" : " address " + mac)
                                + " mtu " + MTU_WITHOUT_IPV6 + " arp off multicast off" + Ip.type(Ip.kind(wanted)),
                        "link set dev " + name + " mtu " + nic.mtu(),
                        "link set dev " + name + " alias \"simple-failover: to " + slot + " of " + open.group() + "\""),
                call);
        return mac;
    }

    /**
     * The link's MAC address. It is stable until the next boot, so that a rollback restores it, and not predictable by
     * other hosts.
     */
    private static String mac(String name, Ip.Link nic) throws HostException {
        return Io.TERSE.get(
                "cannot read " + BOOT_ID,
                () -> Addresses.localMac(Files.readString(BOOT_ID) + name + nic.mac())
                        .value());
    }

    private static String neighbour(InetAddress address, String mac, String device) {
        return "neigh replace " + address.getHostAddress() + " lladdr " + mac + " dev " + device + " nud permanent";
    }

    private static Set<InetAddress> neighbours(JsonNode table, String device, String mac) {
        return table.valueStream()
                .filter(entry -> entry.path("dev").asText().equals(device)
                        && entry.path("lladdr").asText().equals(mac))
                .map(entry -> address(entry, "dst"))
                .collect(Collectors.toSet());
    }

    private static InetAddress address(JsonNode node, String field) {
        return Cidr.literal(field, node.path(field).asText());
    }

    /** Deletes the link and its routes. Does not run {@code ip} if the link does not exist. */
    void remove(String group, String slot, Call call) throws HostException {
        String name = name(group, slot);
        if (host.has(name, call)) {
            ip.act(host, List.of("link del dev " + name), call);
        }
    }
}
