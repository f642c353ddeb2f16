package sfo.ops.network;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;

/** The network probes of {@code sfo check}: address gate, gateways and path MTU. Changes nothing. */
public final class NetworkChecks {
    private final Exec exec;
    private final LifeProbe probe;
    private final Settings settings;

    public NetworkChecks(Exec exec, LifeProbe probe, Settings settings) {
        this.exec = exec;
        this.probe = probe;
        this.settings = settings;
    }

    public List<Reason> of(GroupDefinition group, Call call) throws HostException {
        List<Reason> found = new ArrayList<>(gate(group, call));
        for (FailoverInterface slot : group.interfaces()) {
            found.addAll(gateways(slot, call));
        }
        boolean replicates =
                group.volumes().stream().anyMatch(volume -> volume.kind().hasReplica());
        for (Settings.Peer peer : settings.peers()) {
            if (replicates && group.members().contains(peer.appliance())) {
                PathMtu.fault(exec, Namespace.OWN, Cidr.literal("mirror-address", peer.mirrorAddress()), call)
                        .ifPresent(fault -> found.add(new Reason(
                                "PATH-MTU",
                                Weight.WARNS,
                                "on " + settings.appliance() + ", " + fault + "; replication can stall",
                                "set the same MTU on both storage NICs and on every switch port between them")));
            }
        }
        return found;
    }

    private List<Reason> gate(GroupDefinition group, Call call) throws HostException {
        List<Set<String>> tables = List.of(gateTable("arp", call), gateTable("ip", call));
        return group.interfaces().stream()
                .flatMap(slot -> slot.addresses().stream())
                .filter(address -> !address.isV6())
                .map(Cidr::host)
                .filter(address ->
                        !tables.stream().allMatch(tokens -> tokens.containsAll(List.of(address, "@held", "drop"))))
                .map(address -> new Reason(
                        "GATE-MISSING",
                        Weight.WARNS,
                        "the address gate for " + address + " is not loaded on " + settings.appliance(),
                        "on " + settings.appliance() + ", run: systemctl restart sfo-gate@" + address))
                .toList();
    }

    /** The tokens of the table's listing, which is empty if there is no such table. */
    private Set<String> gateTable(String family, Call call) throws HostException {
        String listing = Exec.find("nft").isEmpty()
                ? ""
                : exec.run(call, "nft", "list", "table", family, "sfo_gate").out();
        return Set.copyOf(List.of(listing.split("[\\s,]+")));
    }

    private List<Reason> gateways(FailoverInterface slot, Call call) throws HostException {
        Nic nic = slot.nics().get(settings.appliance());
        if (nic == null || slot.gateways().isEmpty()) {
            return List.of();
        }
        List<Reason> found = new ArrayList<>();
        for (LifeProbe.Finding gateway : probe.probe(slot.gateways(), Optional.of(nic.device()), call)) {
            if (gateway.carrier() && !gateway.answered()) {
                // Some routers ignore a request from a NIC that has no address in their network.
                boolean conclusive = new Ip(exec)
                        .link(Namespace.OWN, nic.device(), call)
                        .filter(link -> !link.senderFor(gateway.address()).isAnyLocalAddress())
                        .isPresent();
                found.add(new Reason(
                        "GATEWAY-SILENT",
                        conclusive ? Weight.BLOCKS : Weight.WARNS,
                        "gateway " + gateway.address().getHostAddress() + " is not responding on NIC " + nic.device()
                                + " of " + settings.appliance(),
                        "check the gateway, and the NIC's switch port and VLAN"));
            }
        }
        return found;
    }
}
