package sfo.ops.network;

import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Poll;
import sfo.ops.network.packet.Addresses;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Mac;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.RaisedInterface;

/**
 * Brings the interface up without routes, and verifies the link with a raw ARP request to the gateway. Clients get no
 * replies until {@link OpenInterfaceAdapter} adds the routes.
 */
record RaisedInterfaceAdapter(Ip ip, Namespace host, SwitchPorts ports, SecondMac secondMac, Needs needs)
        implements Adapter<RaisedInterface> {
    private static final Logger LOG = LoggerFactory.getLogger(RaisedInterfaceAdapter.class);

    static final String STATE = "state";

    @Override
    public Class<RaisedInterface> kind() {
        return RaisedInterface.class;
    }

    @Override
    public List<Lack> lacks() {
        return needs.lacks();
    }

    @Override
    public Facts inspect(RaisedInterface resource, Call call) throws HostException {
        Namespace group = Namespace.of(resource.group());
        if (!group.isSound()) {
            return Facts.NOTHING;
        }
        return ip.link(group, resource.definition().slot(), call)
                .map(link -> Facts.of(STATE, link.up() ? "up" : "down"))
                .orElse(Facts.NOTHING);
    }

    @Override
    public boolean holds(RaisedInterface resource, Facts facts) {
        return facts.get(STATE).equals("up");
    }

    @Override
    public void apply(RaisedInterface resource, Call call) throws HostException {
        FailoverInterface definition = resource.definition();
        Namespace group = Namespace.of(resource.group()).needed();
        Ip.Link link = closed(ip, group, definition.slot(), call);
        if (link.up()) {
            return; // Leave the interface alone, because it may already be serving clients.
        }
        try {
            raise(ip, group, definition, resource.appliance(), link, call);
            prove(resource, group, link, awaitMovedNic(resource, group, link, call));
        } catch (HostException e) {
            throw lowerAfter(e, ip, group, definition.slot(), call);
        }
    }

    @Override
    public void revert(RaisedInterface resource, Facts before, Call call) throws HostException {
        if (!before.get(STATE).equals("up")) {
            lower(ip, Namespace.of(resource.group()), resource.definition().slot(), call);
        }
    }

    /**
     * Waits for the switch port of a spare NIC to forward. Moving the NIC reset its link, so the port may still be
     * blocking.
     */
    private Call awaitMovedNic(RaisedInterface resource, Namespace group, Ip.Link link, Call call)
            throws HostException {
        return link.isSubinterface()
                        || resource.definition().gateways().isEmpty()
                        || !closed(ip, group, link.name(), call).carrier()
                ? call
                : ports.awaitAnswer(group, link, resource.definition(), System.nanoTime(), call);
    }

    /** The device that {@link ClosedInterfaceAdapter} created. */
    static Ip.Link closed(Ip ip, Namespace group, String slot, Call call) throws HostException {
        return ip.link(group, slot, call)
                .orElseThrow(() -> new HostException("interface " + slot + " does not exist in network namespace "
                        + group + "; the closed-interface step must create it first"));
    }

    /** Brings the link up. This adds no prefix routes for the failover addresses. */
    static void raise(Ip ip, Namespace group, FailoverInterface definition, String appliance, Ip.Link link, Call call)
            throws HostException {
        String slot = definition.slot();
        List<String> lines = new ArrayList<>();
        if (definition.addresses().stream().anyMatch(Cidr::isV6)) {
            // Add a link-local address: MLD reports need one, and the kernel removes it when the link goes down. An
            // ipvlan shares its NIC's MAC address, so use another MAC to avoid duplicating the NIC's link-local
            // address.
            byte[] mac = (link.kind().equals("ipvlan")
                            ? Addresses.localMac(link.mac() + group + slot)
                            : new Mac(link.mac()))
                    .octets();
            lines.add("addr replace " + Addresses.linkLocal(mac).getHostAddress() + "/64 dev " + slot + " nodad");
        }
        lines.add("link set dev " + slot + " up");
        // Answer no ARP yet: if this agent dies now, the interface must not compete with the next owner.
        Sysctls.write(group, slot, Sysctls.ANSWERS_NOBODY, call);
        ip.act(group, lines, call);
        if (ClosedInterfaceAdapter.nic(definition, appliance).use() == Nic.Use.SPARE) {
            // A physical NIC needs time to gain carrier, and IPv6 has no routes until then.
            awaitCarrier(ip, group, slot, call);
        }
    }

    /** Takes the link down without inspecting it first. A missing device is not an error. */
    static void lower(Ip ip, Namespace group, String slot, Call call) throws HostException {
        try {
            if (group.isSound()) {
                ip.act(group, List.of("link set dev " + slot + " down"), call);
            }
        } catch (HostException e) {
            if (ip.link(group, slot, call).isPresent()) {
                throw e;
            }
        }
    }

    /** Takes the link down after a failure, which it returns. The failed call's deadline may have passed. */
    static HostException lowerAfter(HostException failure, Ip ip, Namespace group, String slot, Call call) {
        try {
            lower(ip, group, slot, Call.of(call.tag(), Duration.ofSeconds(5)));
        } catch (HostException stillUp) {
            failure.addSuppressed(stillUp);
        }
        return failure;
    }

    /** Waits up to five seconds for carrier, and returns the device's state either way. */
    static Ip.Link awaitCarrier(Ip ip, Namespace where, String device, Call call) throws HostException {
        long end = System.nanoTime()
                + Math.min(TimeUnit.SECONDS.toNanos(5), call.left().toNanos() / 2);
        while (true) {
            Ip.Link link = Nics.named(device, ip.links(where, call), device);
            if (link.carrier() || System.nanoTime() > end) {
                return link;
            }
            Poll.every(Duration.ofMillis(20)).pause();
        }
    }

    private void prove(RaisedInterface resource, Namespace group, Ip.Link link, Call call) throws HostException {
        FailoverInterface definition = resource.definition();
        Map<InetAddress, InetAddress> gateways = new LinkedHashMap<>();
        definition.gateways().forEach(gateway -> sender(definition, gateway).ifPresent(s -> gateways.put(gateway, s)));
        if (gateways.isEmpty()) {
            proveByNeighbours(resource, group, link, call);
            return;
        }
        try (Inquiry inquiry = new Inquiry()) {
            inquiry.neighbours(group, link, gateways, call);
            Set<InetAddress> answered = inquiry.run(Inquiry.Rhythm.PATIENT, a -> a.size() == gateways.size(), call)
                    .keySet();
            if (answered.isEmpty()) {
                refuseFilteredMac(resource, group, link, gateways, call);
            }
            for (Map.Entry<InetAddress, InetAddress> asked : gateways.entrySet()) {
                if (!answered.contains(asked.getKey()) && resource.fallback().isPresent()) {
                    proveWithoutGateway(resource, group, link, gateways, !answered.isEmpty(), call);
                    return;
                } else if (!answered.contains(asked.getKey())) {
                    String nic = ClosedInterfaceAdapter.nic(definition, resource.appliance())
                            .device();
                    throw new HostException("gateway " + asked.getKey().getHostAddress() + " is not responding to "
                            + asked.getValue().getHostAddress() + " on NIC " + nic
                            + " of this appliance; check the cable, the switch port, the VLAN and whether the switch accepts a second MAC address, or choose another gateway with the --gateway option of: sfo group set "
                            + resource.group());
                }
            }
        }
    }

    /**
     * Verifies the link by other means if a gateway does not answer. Clients on the group's own subnet can still be
     * served without a router.
     */
    private void proveWithoutGateway(
            RaisedInterface resource,
            Namespace group,
            Ip.Link link,
            Map<InetAddress, InetAddress> gateways,
            boolean oneAnswered,
            Call call)
            throws HostException {
        String silent = "gateway "
                + gateways.keySet().stream().map(InetAddress::getHostAddress).collect(Collectors.joining(", "))
                + " is not responding";
        Nic nic = ClosedInterfaceAdapter.nic(resource.definition(), resource.appliance());
        boolean proved = oneAnswered || proveByNeighbours(resource, group, link, call);
        if (!proved && resource.fallback().orElseThrow() == RaisedInterface.Fallback.NEIGHBOUR) {
            throw new HostException(silent + " on NIC " + nic.device()
                    + ", and neither is any neighbour; check the cable, the switch port and the VLAN; if only the router is down, fail over with --override"
                    + (!nic.ipvlan() && secondMac.last(nic.device()) == SecondMac.Result.FILTERED
                            ? "; " + secondMac.advice(resource.group(), link.name(), resource.appliance(), nic)
                            : ""));
        }
        LOG.warn("{} on {}; only clients on its own network can reach {}", silent, link.name(), resource.group());
    }

    /** Verifies the link with hosts from the neighbour table. Returns whether one answered. */
    private boolean proveByNeighbours(RaisedInterface resource, Namespace group, Ip.Link link, Call call)
            throws HostException {
        FailoverInterface definition = resource.definition();
        Map<InetAddress, InetAddress> known = new LinkedHashMap<>();
        String nic =
                ClosedInterfaceAdapter.nic(definition, resource.appliance()).device();
        for (InetAddress address : ports.neighbours(definition, call)) {
            if (!definition.gateways().contains(address)) {
                onLink(definition, address).ifPresent(sender -> known.put(address, sender));
            }
        }
        if (known.isEmpty()) {
            call.progress()
                    .accept(definition.slot()
                            + " has no gateway or known neighbour to probe; checking only the carrier");
        } else {
            try (Inquiry inquiry = new Inquiry()) {
                inquiry.neighbours(group, link, known, call);
                if (!inquiry.run(Inquiry.Rhythm.SHORT, a -> !a.isEmpty(), call).isEmpty()) {
                    return true;
                }
            }
            refuseFilteredMac(resource, group, link, known, call);
            call.progress().accept("none of " + known.size() + " known neighbours responded on " + definition.slot());
        }
        if (!awaitCarrier(ip, group, definition.slot(), call).carrier()) {
            throw new HostException("NIC " + nic + " has no carrier; check its cable and switch port");
        }
        return false;
    }

    /**
     * Throws if neighbours answer the NIC but not its failover interface, which means that the switch drops the frames
     * of a second MAC address.
     */
    private void refuseFilteredMac(
            RaisedInterface resource, Namespace group, Ip.Link link, Map<InetAddress, InetAddress> known, Call call)
            throws HostException {
        if (!link.kind().equals("macvlan")) {
            return;
        }
        Nic wanted = ClosedInterfaceAdapter.nic(resource.definition(), resource.appliance());
        String device = wanted.device();
        Ip.Link nic = Nics.named(device, ip.links(host, call), link.name());
        try (Inquiry control = new Inquiry();
                Inquiry retry = new Inquiry()) {
            control.neighbours(
                    host, nic, known.keySet().stream().collect(Collectors.toMap(to -> to, nic::senderFor)), call);
            retry.neighbours(group, link, known, call);
            if (!control.run(Inquiry.Rhythm.SHORT, a -> !a.isEmpty(), call).isEmpty()
                    && retry.run(Inquiry.Rhythm.PATIENT, a -> !a.isEmpty(), call)
                            .isEmpty()) {
                throw new HostException(
                        "neighbours respond to NIC " + device + " but not to the failover MAC " + link.mac() + ": "
                                + secondMac.advice(resource.group(), link.name(), resource.appliance(), wanted));
            }
        }
    }

    private static Optional<InetAddress> onLink(FailoverInterface definition, InetAddress address) {
        return definition.addresses().stream()
                .filter(a -> Addresses.contains(a, address))
                .map(Cidr::address)
                .findFirst();
    }

    private static Optional<InetAddress> sender(FailoverInterface definition, InetAddress gateway) {
        return onLink(definition, gateway)
                .or(() -> definition.addresses().stream()
                        .map(Cidr::address)
                        .filter(a -> a.getAddress().length == gateway.getAddress().length)
                        .findFirst());
    }
}
