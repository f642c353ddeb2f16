package sfo.ops.network.gate;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.ops.exec.Exec;
import sfo.ops.network.Ip;
import sfo.ops.network.Namespace;
import sfo.ops.network.PathMtu;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;

/** The network probes of {@code sfo check}: address gate, gateways and path MTU. */
public record NetworkChecks(Exec exec, LifeProbe probe, Settings settings, AddressGate gate) {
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
                        .ifPresent(fault -> found.add(ReasonCode.PATH_MTU.warns(
                                "on " + settings.appliance() + ", " + fault + "; replication can stall",
                                "set the same MTU on both storage NICs and on every switch port between them")));
            }
        }
        return found;
    }

    private List<Reason> gate(GroupDefinition group, Call call) throws HostException {
        AddressGate.State state = gate.update(call);
        List<Reason> found = new ArrayList<>();
        for (FailoverInterface slot : group.interfaces()) {
            for (Cidr address : slot.addresses()) {
                // Warn only if the gate reports a problem. Otherwise an ungated address just means that the group's new
                // definition has not arrived here yet.
                if (!state.problem().isEmpty() && !state.gated().contains(address.address())) {
                    found.add(ReasonCode.GATE_MISSING.warns(
                            "the address gate for " + address.host() + " is not in place on " + settings.appliance()
                                    + ": " + state.problem(),
                            "correct this on " + settings.appliance() + "; the agent then loads the gate"));
                }
            }
        }
        return found;
    }

    private List<Reason> gateways(FailoverInterface slot, Call call) throws HostException {
        Nic nic = slot.nics().get(settings.appliance());
        if (nic == null || slot.gateways().isEmpty()) {
            return List.of();
        }
        List<Reason> found = new ArrayList<>();
        for (LifeProbe.Finding gateway : probe.probe(slot.gateways(), Optional.of(nic.device()), call)) {
            if (gateway.carrier() && !gateway.answered()) {
                // Silence is conclusive only if the NIC has an address in the gateway's network. Otherwise some routers
                // ignore the request.
                boolean conclusive = new Ip(exec)
                        .link(Namespace.OWN, nic.device(), call)
                        .filter(link -> !link.senderFor(gateway.address()).isAnyLocalAddress())
                        .isPresent();
                found.add(ReasonCode.GATEWAY_SILENT.as(
                        conclusive ? Weight.BLOCKS : Weight.WARNS,
                        "gateway " + gateway.address().getHostAddress() + " is not responding on NIC " + nic.device()
                                + " of " + settings.appliance(),
                        "check the gateway, and the NIC's switch port and VLAN"));
            }
        }
        return List.copyOf(found);
    }
}
