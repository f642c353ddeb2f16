package sfo.ops.network;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Finds what would keep an appliance's NICs from carrying a group's macvlans and ipvlans. */
record NicFindings(Ip ip, Namespace host, SecondMac secondMac, Needs needs, GroupDefinition group, String appliance) {
    /**
     * Returns the findings, each labelled with its interface. Skips NICs that are missing, down, or ports of a bridge
     * or bond, because the host's survey reports those.
     */
    List<Reason> all(Call call) throws HostException {
        List<Reason> found = new ArrayList<>();
        List<Ip.Link> links = ip.links(host, call);
        for (FailoverInterface slot : group.interfaces()) {
            Nic nic = slot.nics().get(appliance);
            for (Ip.Link link : links) {
                if (nic != null && link.name().equals(nic.device()) && !link.isPort()) {
                    of(slot, nic, link, links, call).ifPresent(reason -> found.add(reason.about(slot.slot())));
                }
            }
        }
        return found;
    }

    private Optional<Reason> of(FailoverInterface slot, Nic nic, Ip.Link link, List<Ip.Link> links, Call call)
            throws HostException {
        String subject = "NIC " + nic.device() + " of " + appliance;
        if (nic.ipvlan() && !needs.supports("ipvlan")) {
            return Optional.of(ReasonCode.NIC_UNUSABLE.blocks(
                    subject + " cannot carry an ipvlan, because the kernel has none",
                    "on " + appliance + ", install the module ipvlan (CONFIG_IPVLAN)"));
        }
        List<Nics.Carried> carried = new Nics(ip, host)
                .carried(call).stream().filter(it -> it.isOn(link)).toList();
        Optional<Nics.Carried> other = Stream.concat(
                        carried.stream()
                                .filter(it -> !it.where().equals(Namespace.of(group.name()))
                                        || !it.link().name().equals(slot.slot())),
                        links.stream()
                                .filter(it ->
                                        it.isSubinterface() && it.parentName().equals(link.name()) && !HostLink.is(it))
                                .map(it -> new Nics.Carried(host, it)))
                .filter(it -> !it.link().kind().equals(Ip.kind(nic)))
                .findFirst();
        if (other.isPresent()) {
            return Optional.of(
                    ReasonCode.NIC_UNUSABLE.blocks(
                            subject + " carries the " + other.get().link().kind() + " "
                                    + other.get().link().name() + " in the namespace "
                                    + other.get().where() + ", and cannot carry macvlans and ipvlans together",
                            "use one kind on this NIC; to change several interfaces, first move their groups to another member"));
        }
        if (!SecondMac.applies(slot, nic) || !link.carrier()) {
            return Optional.empty();
        }
        return switch (secondMac.test(slot, link, call)) {
            case PASSES -> Optional.empty();
            case FILTERED ->
                Optional.of(ReasonCode.MAC_FILTERED.blocks(
                        "the switch port of " + subject + " drops a second MAC address, which " + slot.slot()
                                + " needs",
                        "if the port lists its addresses, use the NIC option no-mac-test; otherwise "
                                + secondMac.advice(group.name(), slot.slot(), appliance, nic)));
            case UNKNOWN ->
                carried.isEmpty() && secondMac.last(link.name()) != SecondMac.Result.PASSES
                        ? Optional.of(ReasonCode.MAC_UNTESTED.warns(
                                "no host answers on " + subject + ", so a second MAC address could not be tested",
                                "check the switch port and the VLAN; with spanning tree, wait 30 s after link-up"))
                        : Optional.empty();
        };
    }
}
