package sfo.ops.network;

import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.network.packet.Addresses;
import sfo.ops.network.packet.Frames;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.FreeAddress;

/**
 * Checks for duplicate addresses with ARP probes (RFC 5227) and neighbour solicitations, sent from the NIC's own MAC.
 * The result is cached for two seconds, so that inspect, apply and the final inspect share one probe.
 *
 * <p>On a spare NIC, this adapter or {@link ClosedInterfaceAdapter} sends the probes before the NIC moves into the
 * group's namespace. After the move the NIC has the failover MAC, so it must not send probes.
 */
final class FreeAddressAdapter implements Adapter<FreeAddress> {
    private static final String FREE = "free";
    private static final long FRESH = Duration.ofSeconds(2).toNanos();

    private record Verdict(Facts facts, long nanos) {}

    private final Ip ip;
    private final Namespace host;
    private final SwitchPorts ports;
    private final Needs needs;
    private final Map<FreeAddress, Verdict> verdicts = new ConcurrentHashMap<>();
    private final Map<String, Object> probes = new ConcurrentHashMap<>();
    private final Map<String, Object> spares = new ConcurrentHashMap<>();

    FreeAddressAdapter(Ip ip, Namespace host, SwitchPorts ports, Needs needs) {
        this.ports = ports;
        this.ip = ip;
        this.host = host;
        this.needs = needs;
    }

    /** The lock that guards changes to a spare NIC. */
    Object spare(String device) {
        return spares.computeIfAbsent(device, _ -> new Object());
    }

    @Override
    public Class<FreeAddress> kind() {
        return FreeAddress.class;
    }

    @Override
    public List<Lack> lacks() {
        return needs.lacks();
    }

    @Override
    public Facts inspect(FreeAddress resource, Call call) throws HostException {
        Nic nic = ClosedInterfaceAdapter.nic(resource.definition(), resource.appliance());
        if (nic.use() == Nic.Use.SPARE) {
            synchronized (spare(nic.device())) {
                ports.raiseSpare(nic.device(), call);
            }
        }
        return ports.mayBlock(resource.definition(), nic.device(), call) ? Facts.NOTHING : verdict(resource, call);
    }

    /**
     * Waits until the NIC's switch port forwards, after bringing the NIC up if it is a spare. See
     * {@link SwitchPorts#awaitForwarding}.
     */
    Call awaitPort(FailoverInterface slot, Nic nic, Call call) throws HostException {
        if (nic.use() == Nic.Use.SHARED) {
            return ports.awaitForwarding(slot, nic.device(), call);
        }
        // The lock keeps the NIC from moving during the wait. Waiting for the lock does not count against the deadline,
        // because another step may hold it while waiting for the same port.
        Duration left = call.left();
        synchronized (spare(nic.device())) {
            Call rest = new Call(call.tag(), System.nanoTime() + left.toNanos(), call.progress());
            ports.raiseSpare(nic.device(), rest);
            return ports.awaitForwarding(slot, nic.device(), rest);
        }
    }

    /** Probes the address, or waits for a probe that was started in advance and reuses its result. */
    private Facts verdict(FreeAddress resource, Call call) throws HostException {
        Nic nic = ClosedInterfaceAdapter.nic(resource.definition(), resource.appliance());
        Object lock = nic.use() == Nic.Use.SPARE
                ? spare(nic.device())
                : probes.computeIfAbsent(
                        resource.group() + "/" + resource.definition().slot(), _ -> new Object());
        synchronized (lock) {
            Verdict last = verdicts.get(resource);
            if (last != null && System.nanoTime() - last.nanos() < FRESH) {
                return last.facts();
            }
            Facts facts = nic.use() == Nic.Use.SHARED
                    ? onShared(resource, nic.device(), call)
                    : onSpare(resource, nic.device(), call);
            verdicts.put(resource, new Verdict(facts, System.nanoTime()));
            return facts;
        }
    }

    @Override
    public boolean holds(FreeAddress resource, Facts facts) {
        return resource.definition().addresses().stream()
                .allMatch(address -> facts.get(address.host()).equals(FREE));
    }

    @Override
    public void apply(FreeAddress resource, Call step) throws HostException {
        Call call = awaitPort(
                resource.definition(), ClosedInterfaceAdapter.nic(resource.definition(), resource.appliance()), step);
        if (holds(resource, verdict(resource, call))) {
            return;
        }
        // Probe again: the host that answered earlier may be gone.
        verdicts.remove(resource);
        Facts facts = verdict(resource, call);
        if (holds(resource, facts)) {
            return;
        }
        String text = new TreeMap<>(facts.values())
                .entrySet().stream()
                        .filter(found -> !found.getValue().equals(FREE))
                        .map(found -> found.getKey() + " is " + found.getValue())
                        .collect(Collectors.joining("; "));
        throw new HostException(text
                + ". Remove the address from the host that uses it, or choose another one with the --address option of: sfo group set "
                + resource.group());
    }

    @Override
    public void revert(FreeAddress resource, Facts before, Call call) {
        verdicts.remove(resource);
    }

    private Facts onShared(FreeAddress resource, String device, Call call) throws HostException {
        List<Ip.Link> links = ip.links(host, call);
        return probe(
                resource, host, Nics.named(device, links, resource.definition().slot()), links, call);
    }

    private Facts onSpare(FreeAddress resource, String device, Call call) throws HostException {
        List<Ip.Link> links = ip.links(host, call);
        String slot = resource.definition().slot();
        Namespace group = Namespace.of(resource.group());
        Optional<Ip.Link> moved =
                group.isSound() && links.stream().noneMatch(link -> link.name().equals(device))
                        ? ip.link(group, slot, call)
                        : Optional.empty();
        if (moved.isPresent() && moved.get().up()) {
            return probe(resource, group, moved.get(), links, call);
        }
        if (moved.isPresent()) {
            // The address was probed before the NIC moved into the group's namespace. The NIC must send nothing now.
            return free(resource.definition());
        }
        Ip.Link nic = Nics.named(device, links, slot);
        return probe(
                resource,
                host,
                nic.carrier() || !nic.up() ? nic : RaisedInterfaceAdapter.awaitCarrier(ip, host, device, call),
                links,
                call);
    }

    private static Facts free(FailoverInterface definition) {
        Map<String, String> all = new TreeMap<>();
        definition.addresses().forEach(address -> all.put(address.host(), FREE));
        return new Facts(all);
    }

    private Facts probe(FreeAddress resource, Namespace where, Ip.Link nic, List<Ip.Link> links, Call call)
            throws HostException {
        FailoverInterface definition = resource.definition();
        Map<String, String> found = new TreeMap<>();
        Map<InetAddress, InetAddress> senders = new LinkedHashMap<>();
        for (Cidr address : definition.addresses()) {
            found.put(address.host(), FREE);
            senders.put(address.address(), Frames.address(new byte[address.isV6() ? 16 : 4]));
            for (Ip.Link link : links) {
                if (link.addresses().stream().anyMatch(a -> a.address().equals(address.address()))) {
                    found.put(address.host(), "in use by this appliance itself, on " + link.name());
                }
            }
        }
        if (!nic.carrier()) {
            throw new HostException(
                    "cannot check whether " + Addresses.text(definition.addresses()) + " is in use: NIC " + nic.name()
                            + (nic.up() ? " has no carrier" : " is down") + "; run: ip link show " + nic.name());
        }
        try (Inquiry inquiry = new Inquiry()) {
            inquiry.neighbours(where, nic, senders, call);
            Map<InetAddress, Set<String>> answers =
                    inquiry.run(Inquiry.Rhythm.SHORT, answered -> !answered.isEmpty(), call);
            for (InetAddress address : senders.keySet()) {
                Optional<String> failure = inquiry.failure(address);
                if (answers.isEmpty() && failure.isPresent()) {
                    throw new HostException("cannot check whether " + address.getHostAddress() + " is in use: "
                            + failure.get() + "; run: ip link show " + nic.name());
                }
            }
            answers.forEach((address, who) -> found.put(
                    address.getHostAddress(),
                    "in use by another host on " + nic.name() + ": " + String.join(", ", who)));
        }
        return new Facts(found);
    }
}
