package sfo.ops.network;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.bridge.BridgeSinks;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.model.Cidr;

/** Lists the host's NICs, and decides whether each can be a spare NIC. */
record Nics(Ip ip, Namespace host) {
    /**
     * The kinds of device that come in pairs. Such a device reports its peer as its parent, which does not mean that
     * the peer is in use.
     */
    private static final Set<String> PAIRS = Set.of("veth");

    private static final int ATTEMPTS = 5;

    List<NicView> survey(Call call) throws HostException {
        Survey survey = takeSurvey(call);
        return survey.links().stream()
                .filter(Nics::isNic)
                .map(link -> new NicView(
                        link.name(),
                        link.mac(),
                        link.carrier(),
                        link.addresses().stream().map(Cidr::toString).toList(),
                        survey.use(link).orElse("free"),
                        link.mtu(),
                        link.isPort() ? link.master() : ""))
                .toList();
    }

    private static boolean isNic(Ip.Link link) {
        return link.ethernet() && !HostLink.is(link) && !BridgeSinks.isName(link.name());
    }

    /** Why {@code device} cannot be moved into a group's namespace; empty if it can. */
    Optional<String> whyNotSpare(Ip.Link device, Call call) throws HostException {
        return takeSurvey(call).use(device);
    }

    /** @throws HostException with the available NICs, if the device does not exist */
    static Ip.Link named(String device, List<Ip.Link> links, String slot) throws HostException {
        for (Ip.Link link : links) {
            if (link.name().equals(device)) {
                return link;
            }
        }
        List<String> there =
                links.stream().filter(Nics::isNic).map(Ip.Link::name).toList();
        throw new HostException("NIC " + device + " for " + slot + " does not exist on this appliance (available NICs: "
                + (there.isEmpty() ? "none" : String.join(", ", there))
                + "); install the NIC, or choose another one with the --nic option of: sfo group set");
    }

    private Survey takeSurvey(Call call) throws HostException {
        List<JsonNode> answers = ip.ask(host, List.of("addr show", "route show table all"), call);
        return new Survey(Ip.links(answers.get(0)), answers.get(1), carried(call));
    }

    /** A macvlan or ipvlan in a group's namespace, which depends on its parent device. */
    record Carried(Namespace where, Ip.Link link) {
        boolean isOn(Ip.Link nic) {
            return link.parent() == nic.index() && link.parentName().isEmpty();
        }
    }

    List<Carried> carried(Call call) throws HostException {
        List<Carried> groups = new ArrayList<>();
        for (Namespace group : Namespace.groupHosts()) {
            linksIn(group, call).stream()
                    .filter(Ip.Link::isSubinterface)
                    .forEach(link -> groups.add(new Carried(group, link)));
        }
        return groups;
    }

    /**
     * The devices of a group that may be leaving this host. The query runs in the group's namespace, where every
     * process is killed before the namespace is removed.
     */
    private List<Ip.Link> linksIn(Namespace group, Call call) throws HostException {
        for (int attempt = 1; ; attempt++) {
            try {
                return ip.links(group, call);
            } catch (HostException e) {
                if (!group.isSound()) {
                    return List.of();
                }
                if (attempt == ATTEMPTS || call.left().isZero()) {
                    throw e;
                }
            }
        }
    }

    private record Survey(List<Ip.Link> links, JsonNode routes, List<Carried> groups) {
        Optional<String> use(Ip.Link link) {
            if (!link.ethernet()) {
                return Optional.of("not an Ethernet device");
            }
            if (!link.master().isEmpty()) {
                return Optional.of("a port of " + link.master());
            }
            if (!link.given().isEmpty()) {
                return Optional.of("has the address " + link.given().get(0));
            }
            for (Ip.Link other : links) {
                if (other.parentName().equals(link.name()) && !PAIRS.contains(other.kind()) && !HostLink.is(other)) {
                    return Optional.of("carries " + other.name());
                }
                if (other.master().equals(link.name())) {
                    return Optional.of("has the port " + other.name());
                }
            }
            for (Carried group : groups) {
                if (group.isOn(link)) {
                    return Optional.of("carries " + group.link().name() + " of a group");
                }
            }
            return route(link.name());
        }

        private Optional<String> route(String device) {
            for (JsonNode route : routes) {
                String to = route.path("dst").asText();
                boolean byItself = to.startsWith("fe80:") || to.startsWith("ff00:");
                boolean unicast = route.path("type").asText("unicast").equals("unicast");
                if (route.path("dev").asText().equals(device) && unicast && !byItself) {
                    return Optional.of(to.equals("default") ? "used by the default route" : "used by a route to " + to);
                }
            }
            return Optional.empty();
        }
    }
}
