package sfo.ops.network;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.packet.Addresses;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;

/**
 * Waits for switch ports to forward. With spanning tree, a port that is not an edge port drops all frames for 30 s
 * after link-up. During that time, an unanswered probe does not prove that an address is free or that a gateway is
 * down.
 */
final class SwitchPorts {
    private static final Logger LOG = LoggerFactory.getLogger(SwitchPorts.class);

    /** Twice the default forward delay of IEEE 802.1D, plus time to negotiate the link and a trunk or bond. */
    private static final Duration FORWARD_DELAY = Duration.ofSeconds(45);

    private static final int MOST_NEIGHBOURS = 16;

    private final Ip ip;
    private final Namespace host;
    /**
     * When each device gained carrier, by device index. An entry is removed after the wait for its switch port, or when
     * the forward delay is over.
     */
    private final Map<Integer, Long> linkUps = new ConcurrentHashMap<>();

    SwitchPorts(Ip ip, Namespace host) {
        this.ip = ip;
        this.host = host;
    }

    void onLinkUp(int index) {
        forgetOld();
        linkUps.put(index, System.nanoTime());
    }

    private void forgetOld() {
        linkUps.values().removeIf(at -> System.nanoTime() - at > FORWARD_DELAY.toNanos());
    }

    /** Brings a spare NIC up if it is down and unused. The host does not become reachable through it. */
    void raiseSpare(String device, Call call) throws HostException {
        Optional<Ip.Link> down = ip.link(host, device, call).filter(link -> !link.up());
        if (down.isPresent() && new Nics(ip, host).whyNotSpare(down.get(), call).isEmpty()) {
            Sysctls.write(host, device, Sysctls.STANDING_BY, call);
            ip.act(host, List.of("link set dev " + device + " up"), call);
            onLinkUp(down.get().index());
        }
    }

    /** Whether the NIC's switch port might still be blocking. */
    boolean mayBlock(FailoverInterface slot, String device, Call call) throws HostException {
        return !recent(slot, device, call).isEmpty();
    }

    /** Among the NIC and its underlying devices, the indexes of those that have just gained carrier. */
    private List<Integer> recent(FailoverInterface slot, String device, Call call) throws HostException {
        forgetOld();
        // Do not wait if there is no gateway, because no other host is certain to answer once the port forwards.
        return linkUps.isEmpty() || slot.gateways().isEmpty()
                ? List.of()
                : stack(device, ip.links(host, call))
                        .filter(linkUps::containsKey)
                        .toList();
    }

    private static Stream<Integer> stack(String device, List<Ip.Link> links) {
        return links.stream().flatMap(link -> {
            if (link.name().equals(device)) {
                return Stream.concat(
                        Stream.of(link.index()),
                        link.kind().equals("vlan") ? stack(link.parentName(), links) : Stream.empty());
            }
            return link.master().equals(device) ? stack(link.name(), links) : Stream.empty();
        });
    }

    /**
     * If a NIC of the host has just come up, waits until a neighbour answers or the forward delay is over.
     *
     * @return the call, with its deadline extended by the time spent waiting
     */
    Call awaitForwarding(FailoverInterface slot, String device, Call call) throws HostException {
        List<Integer> recent = recent(slot, device, call);
        if (recent.isEmpty()) {
            return call;
        }
        Ip.Link nic = RaisedInterfaceAdapter.awaitCarrier(ip, host, device, call);
        long since = recent.stream()
                .map(linkUps::get)
                .filter(Objects::nonNull)
                .max(Long::compare)
                .orElse(System.nanoTime() - FORWARD_DELAY.toNanos());
        Call rest = nic.carrier() ? awaitAnswer(host, nic, slot, since, call) : call;
        recent.forEach(linkUps::remove);
        return rest;
    }

    /** @param since when the link came up, on the clock of {@link System#nanoTime()} */
    Call awaitAnswer(Namespace where, Ip.Link link, FailoverInterface slot, long since, Call call)
            throws HostException {
        long began = System.nanoTime();
        try (Inquiry inquiry = new Inquiry()) {
            Map<InetAddress, InetAddress> senders = new LinkedHashMap<>();
            // On a bridge, probe only the gateways, because a local virtual machine answers while the uplink still
            // blocks.
            Collection<InetAddress> targets = link.kind().equals("bridge") ? slot.gateways() : neighbours(slot, call);
            targets.forEach(to -> senders.put(to, link.senderFor(to)));
            inquiry.neighbours(where, link, senders, call);
            Call wait = new Call(call.tag(), since + FORWARD_DELAY.toNanos(), call.progress());
            boolean answered = false;
            while (!answered && !wait.left().isZero() && !Thread.currentThread().isInterrupted()) {
                answered = !inquiry.run(Inquiry.Rhythm.SHORT, a -> !a.isEmpty(), wait)
                        .isEmpty();
            }
        }
        long waited = System.nanoTime() - began;
        if (waited > Duration.ofSeconds(2).toNanos()) {
            LOG.warn(
                    "waited {} s for an answer on {}; if its switch port runs spanning tree, make it an edge port",
                    Duration.ofNanos(waited).toSeconds(),
                    link.name());
        }
        return new Call(call.tag(), call.deadlineNanos() + waited, call.progress());
    }

    /** The gateways, and the hosts of the interface's networks that this host has talked to through any NIC. */
    Set<InetAddress> neighbours(FailoverInterface slot, Call call) throws HostException {
        Set<InetAddress> found = new LinkedHashSet<>(slot.gateways());
        for (JsonNode neighbour : ip.ask(host, List.of("neigh show"), call).get(0)) {
            InetAddress address =
                    Cidr.literal("neighbour", neighbour.path("dst").asText());
            // Skip neighbours on a host link, because a group that is served here answers without passing the switch.
            if (neighbour.hasNonNull("lladdr")
                    && !HostLink.isName(neighbour.path("dev").asText())
                    && found.size() < MOST_NEIGHBOURS
                    && slot.addresses().stream().anyMatch(own -> Addresses.contains(own, address))) {
                found.add(address);
            }
        }
        slot.addresses().forEach(own -> found.remove(own.address()));
        return found;
    }
}
