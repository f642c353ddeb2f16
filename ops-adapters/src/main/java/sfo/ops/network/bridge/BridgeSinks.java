package sfo.ops.network.bridge;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;

/**
 * Teaches each bridge below a failover interface that interface's MAC address. A bridge learns only from frames that
 * enter through a port, so it would otherwise flood all that clients send to every guest.
 *
 * <p>The entry points at a "sink", a port that is always down. The interface still gets the frames, because a bridge that
 * carries a foreign MAC address is promiscuous. Unlike a local entry, this one moves as soon as the address appears on
 * another port. Guests therefore reach the next active appliance even if this agent is dead.
 *
 * @param host the namespace of the appliance's NICs; empty for the agent's own
 */
public record BridgeSinks(Exec exec, Optional<String> host) {
    private static final Pattern NAME = Pattern.compile("veth\\d-\\p{XDigit}{8}");
    private static final Set<String> STACKED = Set.of("macvlan", "ipvlan", "vlan");

    /** A bridge takes the lowest address and MTU of its ports, so these values leave it unchanged. */
    private static final String HIGHEST = "address fe:ff:ff:ff:ff:ff mtu 65535";

    /** @param upper the device that is stacked directly on the bridge */
    private record Bridge(JsonNode link, JsonNode upper) {
        String name() {
            return link.path("ifname").asText();
        }
    }

    /** Whether this is either end of a sink. Deleting one end also deletes the other, and the bridge's entry. */
    public static boolean isName(String device) {
        return NAME.matcher(device).matches();
    }

    /** The prefix is one of those that Proxmox leaves in a bridge when it reloads the network configuration. */
    private static String name(String namespace, String slot, Bridge bridge) {
        CRC32 sum = new CRC32();
        sum.update((namespace + "/" + bridge.name()).getBytes(StandardCharsets.UTF_8));
        return "veth%c-%08x".formatted(slot.charAt(slot.length() - 1), sum.getValue());
    }

    /**
     * Adds or repairs the entries of one interface. Changes nothing that is already correct.
     *
     * @param namespace the group's namespace, which holds the interface and the sinks' other ends
     * @param reclaims whether to take back an entry that a bridge has learned on another port
     */
    public void teach(String namespace, String slot, boolean reclaims, Call call) throws HostException {
        List<JsonNode> links = links(host, call);
        if (links.stream().noneMatch(link -> kind(link).equals("bridge"))) {
            return;
        }
        List<JsonNode> inside = links(Optional.of(namespace), call);
        JsonNode failover = named(inside, slot)
                .orElseThrow(() -> new HostException("interface " + slot + " does not exist in " + namespace));
        String mac = failover.path("address").asText();
        Optional<JsonNode> nic = links.stream()
                .filter(link -> link.path("ifindex").equals(failover.path("link_index")))
                .findFirst();
        for (Bridge bridge : below(failover, nic, links).toList()) {
            String sink = name(namespace, slot, bridge);
            Optional<Integer> vlan = vlan(bridge, call);
            String inVlan = vlan.map(id -> " vlan " + id).orElse("");
            Optional<JsonNode> entry = entry(mac + " br " + bridge.name() + inVlan, call);
            // A permanent entry is the bridge's own address, which an ipvlan uses.
            if (entry.isPresent()
                    && (!reclaims
                            || entry.get().path("ifname").asText().equals(sink)
                            || entry.get().path("state").asText().equals("permanent"))) {
                continue;
            }
            List<String> lines = new ArrayList<>();
            if (named(inside, sink).isEmpty()) {
                named(links, sink).ifPresent(leftover -> lines.add("link del dev " + sink));
                lines.add("link add %1$s %2$s type veth peer name %1$s netns %3$s".formatted(sink, HIGHEST, namespace));
            }
            lines.add("link set dev %s down master %s alias \"simple-failover: sink for %s in %s\""
                    .formatted(sink, bridge.name(), slot, namespace));
            exec.need(call, argv("ip", host, "-batch -"), String.join("\n", lines) + "\n");
            exec.need(
                    call,
                    argv("bridge", host, "-batch -"),
                    vlan.map(id -> "vlan add dev " + sink + " vid " + id + "\n").orElse("")
                            // An externally learned entry does not age until it moves, and then becomes an ordinary
                            // one.
                            + "fdb replace " + mac + " dev " + sink + inVlan + " master extern_learn dynamic\n");
        }
    }

    /** The bridges that pass frames up to {@code upper}. A bridge's port can itself be a VLAN on another bridge. */
    private static Stream<Bridge> below(JsonNode upper, Optional<JsonNode> lower, List<JsonNode> links) {
        if (lower.isEmpty() || !STACKED.contains(kind(upper))) {
            return Stream.empty();
        }
        if (!kind(lower.get()).equals("bridge")) {
            return below(lower.get(), links);
        }
        Bridge bridge = new Bridge(lower.get(), upper);
        return Stream.concat(
                Stream.of(bridge),
                links.stream()
                        .filter(port -> port.path("master").asText().equals(bridge.name()))
                        .flatMap(port -> below(port, links)));
    }

    private static Stream<Bridge> below(JsonNode upper, List<JsonNode> links) {
        return below(upper, named(links, upper.path("link").asText()), links);
    }

    /** The VLAN in which the bridge looks the address up; empty unless the bridge is VLAN-aware. */
    private Optional<Integer> vlan(Bridge bridge, Call call) throws HostException {
        JsonNode settings = bridge.link().at("/linkinfo/info_data");
        JsonNode tag = bridge.upper().at("/linkinfo/info_data");
        if (settings.path("vlan_filtering").asInt() == 0) {
            return Optional.empty();
        }
        if (kind(bridge.upper()).equals("vlan") && tag.path("protocol").equals(settings.path("vlan_protocol"))) {
            return Optional.of(tag.path("id").asInt());
        }
        return ask("bridge", host, "-j vlan show dev " + bridge.name(), call)
                .path(0)
                .path("vlans")
                .valueStream()
                .filter(vlan -> vlan.path("flags")
                        .valueStream()
                        .anyMatch(flag -> flag.asText().equals("PVID")))
                .map(vlan -> vlan.path("vlan").asInt())
                .findFirst();
    }

    private Optional<JsonNode> entry(String selector, Call call) throws HostException {
        Exec.Output answer = exec.run(call, argv("bridge", host, "-j fdb get " + selector), "");
        if (answer.ok()) {
            return Optional.of(parse(answer.out()).path(0));
        }
        if (answer.err().contains("Fdb entry not found")) {
            return Optional.empty();
        }
        throw new HostException(
                "bridge fdb get " + selector + " failed: " + answer.err().strip());
    }

    private List<JsonNode> links(Optional<String> namespace, Call call) throws HostException {
        return ask("ip", namespace, "-j -d link show", call).valueStream().toList();
    }

    private JsonNode ask(String program, Optional<String> namespace, String arguments, Call call) throws HostException {
        return parse(exec.need(call, argv(program, namespace, arguments), ""));
    }

    private static List<String> argv(String program, Optional<String> namespace, String arguments) {
        return List.of((program + namespace.map(name -> " -n " + name).orElse("") + " " + arguments).split(" "));
    }

    private static JsonNode parse(String text) throws HostException {
        try {
            return Json.MAPPER.readTree(text);
        } catch (JsonProcessingException e) {
            throw new HostException("iproute2 did not return valid JSON: " + e.getMessage(), e);
        }
    }

    private static Optional<JsonNode> named(List<JsonNode> links, String name) {
        return links.stream()
                .filter(link -> link.path("ifname").asText().equals(name))
                .findFirst();
    }

    private static String kind(JsonNode link) {
        return link.at("/linkinfo/info_kind").asText();
    }
}
