package sfo.ops.network;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.protocol.model.Cidr;

/**
 * Probes all addresses in parallel, three times over 300 ms, and ends early when all have echoed. It uses ICMP echo,
 * and also ARP or neighbour discovery for on-link addresses.
 */
record WireProbe(Ip ip, Namespace host, Overheard overheard) implements LifeProbe {
    /** @param near whether the address is on-link, so that ARP or neighbour discovery applies */
    private record Way(Optional<Ip.Link> device, boolean near, boolean own) {
        boolean usable() {
            return device.isPresent() && !own;
        }
    }

    @Override
    public List<Finding> probe(List<InetAddress> addresses, Optional<String> device, Call call) throws HostException {
        Map<InetAddress, Way> ways = ways(addresses, device, call);
        try (Inquiry inquiry = new Inquiry()) {
            Map<Ip.Link, Map<InetAddress, InetAddress>> near = new LinkedHashMap<>();
            List<InetAddress> asked = new ArrayList<>();
            for (Map.Entry<InetAddress, Way> entry : ways.entrySet()) {
                Way way = entry.getValue();
                if (way.usable() && way.device().get().carrier()) {
                    asked.add(entry.getKey());
                    if (way.near() && way.device().get().ethernet()) {
                        Ip.Link nic = way.device().get();
                        near.computeIfAbsent(nic, n -> new LinkedHashMap<>())
                                .put(entry.getKey(), nic.senderFor(entry.getKey()));
                    }
                }
            }
            for (Map.Entry<Ip.Link, Map<InetAddress, InetAddress>> group : near.entrySet()) {
                inquiry.neighbours(host, group.getKey(), group.getValue(), call);
            }
            inquiry.echo(host, device, asked, 0, call);
            Map<InetAddress, Set<String>> answers =
                    inquiry.run(Inquiry.Rhythm.SHORT, any -> asked.stream().allMatch(inquiry::hasEchoed), call);
            return addresses.stream()
                    .map(address -> finding(address, Objects.requireNonNull(ways.get(address)), answers, inquiry))
                    .toList();
        }
    }

    @Override
    public void listen(Finding to, BooleanSupplier over) {
        if (to.device().isPresent() && to.carrier()) {
            overheard.listen(host, to.device().get(), to.address(), over);
        }
    }

    /**
     * Looks up all routes with a single {@code ip} process, because starting another would use much of the probe's
     * time.
     */
    private Map<InetAddress, Way> ways(List<InetAddress> addresses, Optional<String> device, Call call)
            throws HostException {
        List<String> questions = new ArrayList<>(List.of("addr show"));
        addresses.forEach(a -> questions.add("route get " + a.getHostAddress()));
        List<JsonNode> answers = ip.askAny(host, questions, call);
        List<Ip.Link> links = answers.isEmpty() ? List.of() : Ip.links(answers.get(0));
        if (links.isEmpty()) {
            throw new HostException("ip listed no network interfaces, not even lo; run: ip -j addr show");
        }
        Map<InetAddress, JsonNode> routes = new HashMap<>();
        for (JsonNode answer : answers) {
            for (JsonNode route : answer) {
                if (route.hasNonNull("dst")) {
                    routes.put(Cidr.literal("address", route.path("dst").asText()), route);
                }
            }
        }
        Map<InetAddress, Way> ways = new LinkedHashMap<>();
        for (InetAddress address : addresses) {
            JsonNode route = routes.getOrDefault(address, MissingNode.getInstance());
            boolean own = route.path("type").asText().equals("local")
                    || links.stream()
                            .anyMatch(l -> l.addresses().stream()
                                    .anyMatch(a -> a.address().equals(address)));
            String name = device.orElse(route.path("dev").asText());
            Optional<Ip.Link> link =
                    links.stream().filter(l -> l.name().equals(name)).findFirst();
            ways.put(address, new Way(link, device.isPresent() || !route.hasNonNull("gateway"), own));
        }
        return ways;
    }

    private Finding finding(InetAddress address, Way way, Map<InetAddress, Set<String>> answers, Inquiry inquiry) {
        if (way.own()) {
            return unasked(
                    address, Optional.empty(), "is a local address of this appliance, so a response proves nothing");
        }
        if (way.device().isEmpty()) {
            return unasked(address, Optional.empty(), "no route to this address");
        }
        Ip.Link nic = way.device().get();
        Optional<String> name = Optional.of(nic.name());
        if (!nic.carrier()) {
            return unasked(address, name, nic.name() + (nic.up() ? " has no carrier" : " is down"));
        }
        String asked = way.near() ? "ARP or neighbour discovery, and ICMP echo, on " : "ICMP echo routed through ";
        Set<String> heard = answers.getOrDefault(address, Set.of());
        if (!heard.isEmpty()) {
            return new Finding(
                    address,
                    name,
                    true,
                    true,
                    inquiry.hasEchoed(address),
                    overheard.since(address),
                    asked + nic.name() + ": " + String.join(", ", heard));
        }
        Optional<String> failure = inquiry.failure(address);
        // A probe that could not be sent proves nothing, so report it like a missing carrier.
        return new Finding(
                address,
                name,
                failure.isEmpty(),
                false,
                false,
                overheard.since(address),
                asked + nic.name() + ": " + failure.orElse("no response to 3 probes in 300 ms"));
    }

    private static Finding unasked(InetAddress address, Optional<String> device, String why) {
        return new Finding(address, device, false, false, false, Optional.empty(), why);
    }
}
