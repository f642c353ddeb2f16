package sfo.ops.network;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.ops.exec.Exec;
import sfo.ops.network.bridge.BridgeSinks;
import sfo.ops.network.packet.Frames;
import sfo.ops.network.tc.Blackhole;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.plan.Resource;

/** The network adapters and probes of one host. Closing stops the announcements and leaves the interfaces up. */
public final class Network implements AutoCloseable {
    private final Namespace host;
    private final Ip ip;
    private final Needs needs;
    private final Announcer announcer = new Announcer();
    private final Overheard overheard = new Overheard();

    private final LeaseAdapter lease;
    private final Blackhole blackhole;
    private final LinkWatch linkWatch;
    private final HostLink hostLink;
    private final SwitchPorts ports;
    private final SecondMac secondMac;
    private final OpenInterfaceAdapter open;
    private final Connections connections = new Connections();
    private final Set<String> pausedGroups = ConcurrentHashMap.newKeySet();

    /** @param host the namespace of the appliance's NICs; {@link Namespace#OWN} except in tests */
    public Network(Exec exec, Namespace host) {
        this.host = host;
        this.ip = new Ip(exec);
        this.needs = new Needs(exec);
        this.lease = new LeaseAdapter(exec);
        this.blackhole = new Blackhole(exec);
        this.ports = new SwitchPorts(ip, host);
        this.secondMac = new SecondMac(ip, host, ports, needs);
        this.linkWatch = new LinkWatch(ip, host, ports);
        this.hostLink = new HostLink(ip, host);
        this.open = new OpenInterfaceAdapter(
                ip,
                announcer,
                hostLink,
                new BridgeSinks(exec, host.name()),
                group -> pausedGroups.contains(group) || lease.hasExpired(group),
                needs);
    }

    /** Creates the adapters. Call it only once. */
    public List<Adapter<? extends Resource>> adapters() {
        FreeAddressAdapter free = new FreeAddressAdapter(ip, host, ports, needs);
        return List.of(
                new GroupHostAdapter(ip, announcer, hostLink, needs),
                free,
                new ClosedInterfaceAdapter(ip, host, announcer, free, new SpareNic(ip, host, free, secondMac), needs),
                lease,
                new RaisedInterfaceAdapter(ip, host, ports, secondMac, needs),
                open);
    }

    /** The other hosts that answer for the addresses of an interface that is open here. */
    public Map<InetAddress, Set<String>> duplicates(Resource.FreeAddress check, Call call) throws HostException {
        Namespace group = Namespace.of(check.group());
        Optional<Ip.Link> link = group.isSound()
                ? ip.link(group, check.definition().slot(), call).filter(Ip.Link::up)
                : Optional.empty();
        if (link.isEmpty()) {
            return Map.of();
        }
        // For an ipvlan, probe from its NIC. The replies name none of the ipvlan's addresses, so only the NIC receives
        // them.
        Optional<Ip.Link> nic = link.get().kind().equals("ipvlan")
                ? ip.links(host, call).stream()
                        .filter(it -> it.index() == link.get().parent())
                        .findFirst()
                : Optional.empty();
        try (Inquiry inquiry = new Inquiry()) {
            inquiry.neighbours(
                    nic.isPresent() ? host : group,
                    nic.orElse(link.get()),
                    check.definition().addresses().stream()
                            .collect(Collectors.toMap(
                                    Cidr::address, address -> Frames.address(new byte[address.isV6() ? 16 : 4]))),
                    call);
            return inquiry.run(Inquiry.Rhythm.SHORT, answered -> !answered.isEmpty(), call);
        }
    }

    /** Tests whether this appliance's NICs and their switch ports can carry the group's interfaces. */
    public List<Reason> testNics(GroupDefinition group, String appliance, Call call) throws HostException {
        return new NicFindings(ip, host, secondMac, needs, group, appliance).all(call);
    }

    public LifeProbe probe() {
        return new WireProbe(ip, host, overheard);
    }

    /** See {@link sfo.ops.api.Host#nics}. */
    public List<NicView> nics(Call call) throws HostException {
        return new Nics(ip, host).survey(call);
    }

    /** From now on, {@code listener} is called for every group served here when a link of the host changes. */
    public void whenLinkChanges(Consumer<String> listener) {
        linkWatch.start(listener);
    }

    public LinkProbes linkProbes(String appliance) {
        return new LinkProbes(ip, linkWatch, probe(), ports, secondMac, appliance);
    }

    /** The failover interfaces of a served group that the host itself cannot reach. */
    public List<Reason> hostLinkFaults(GroupDefinition group, String appliance) {
        return group.interfaces().stream()
                .flatMap(slot -> open.hostLinkFault(group.name(), slot.slot()).stream()
                        .map(fault -> ReasonCode.NOT_SERVED.warns(
                                "clients on " + appliance + " itself cannot reach " + slot.slot() + ": " + fault,
                                "correct this on " + appliance
                                        + "; the agent retries. Other clients are not affected")))
                .toList();
    }

    /** The failover interfaces of a served group whose frames a bridge may pass to its guests. */
    public List<Reason> bridgeFaults(GroupDefinition group, String appliance) {
        return group.interfaces().stream()
                .flatMap(slot -> open.bridgeFault(group.name(), slot.slot()).stream()
                        .map(fault -> ReasonCode.SHARE_EXPOSED.warns(
                                "guests on a bridge of " + appliance + " may receive what clients send to "
                                        + slot.slot() + ": " + fault,
                                "correct this on " + appliance + "; the agent retries")))
                .toList();
    }

    /** See {@link sfo.ops.api.Host#connections}; starts no process. */
    public List<String> connections(String group) throws HostException {
        return connections.of(group);
    }

    /** See {@link sfo.ops.api.Host#passUntil}. */
    public void passUntil(GroupDefinition group, long nanos, Call call) throws HostException {
        lease.passUntil(group, nanos, call);
    }

    /** Stops or continues all that the group's failover interfaces send. Skips an interface that does not exist. */
    public void pause(GroupDefinition group, boolean paused, Call call) throws HostException {
        if (paused) {
            pausedGroups.add(group.name());
        } else {
            pausedGroups.remove(group.name());
        }
        Namespace namespace = Namespace.of(group.name());
        List<String> devices = namespace.isSound() ? namespace.devices(call) : List.of();
        for (FailoverInterface slot : group.interfaces()) {
            if (!devices.contains(slot.slot())) {
                continue;
            }
            if (paused) {
                blackhole.add(namespace.toString(), slot.slot(), call);
            } else {
                blackhole.remove(namespace.toString(), slot.slot(), call);
            }
        }
    }

    @Override
    public void close() {
        announcer.close();
        overheard.close();
        linkWatch.close();
    }
}
