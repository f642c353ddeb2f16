package sfo.ops.network;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.packet.Addresses;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.FreeAddress;

/**
 * Gives a whole NIC to a group, and later restores its name, MAC, addresses, settings and state.
 *
 * <p>Moving a NIC into a namespace takes its link down, and the switch port may then block for 30 s. So if the port is
 * known to pass a second MAC address, the NIC stays on the host and the group gets a macvlan on it. Otherwise the NIC
 * moves into the group's namespace.
 */
record SpareNic(Ip ip, Namespace host, FreeAddressAdapter free, SecondMac secondMac) {
    private static final String ON_HOST = "host";
    private static final String SETTING = "setting ";

    Facts inspect(ClosedInterface resource, String device, Call call) throws HostException {
        Optional<Ip.Link> moved = inGroupHost(resource, device, call);
        if (moved.isPresent()) {
            return ClosedInterfaceAdapter.facts(moved.get(), device);
        }
        Optional<Ip.Link> link = ip.link(host, device, call);
        if (link.isEmpty()) {
            return Facts.NOTHING;
        }
        Map<String, String> facts =
                new TreeMap<>(ClosedInterfaceAdapter.facts(link.get(), device).values());
        facts.put(ClosedInterfaceAdapter.PLACE, ON_HOST);
        Sysctls.read(host, device, call).forEach((key, value) -> facts.put(SETTING + key, value));
        return new Facts(facts);
    }

    void apply(ClosedInterface resource, String device, Call call) throws HostException {
        String slot = resource.definition().slot();
        Namespace group = Namespace.of(resource.group()).needed();
        Optional<Ip.Link> moved = inGroupHost(resource, device, call);
        if (moved.isEmpty()) {
            Ip.Link nic = Nics.named(device, ip.links(host, call), slot);
            Optional<String> use = new Nics(ip, host).whyNotSpare(nic, call);
            if (use.isPresent()) {
                throw new HostException(
                        "cannot move NIC " + device + " into network namespace " + group + ": " + use.get()
                                + ". Free the NIC, or share it or choose another one with the --nic option of: sfo group set "
                                + resource.group());
            }
            free.apply(new FreeAddress(resource.group(), resource.definition(), resource.appliance()), call);
            ip.act(
                    host,
                    mayStay(resource, device, call)
                            ? List.of("link add link " + device + " name " + slot + " netns " + group.argument()
                                    + Ip.type("macvlan"))
                            : List.of(
                                    "link set dev " + device + " down",
                                    "link set dev " + device + " netns " + group.argument() + " name " + slot),
                    call);
        } else if (!moved.get().name().equals(slot)) {
            ip.act(
                    group,
                    List.of("link set dev " + device + " down", "link set dev " + device + " name " + slot),
                    call);
        }
        Ip.Link link = Nics.named(slot, ip.links(group, call), slot);
        ClosedInterfaceAdapter.settle(
                ip,
                group,
                link,
                new ClosedInterfaceAdapter.Wanted(
                        resource.definition().addresses(),
                        resource.definition().mac().mac(),
                        false),
                call);
    }

    private boolean mayStay(ClosedInterface resource, String device, Call call) throws HostException {
        FailoverInterface slot = resource.definition();
        SecondMac.Result last = secondMac.last(device);
        return SecondMac.applies(slot, ClosedInterfaceAdapter.nic(slot, resource.appliance()))
                && (last == SecondMac.Result.UNKNOWN
                                ? secondMac.test(slot, Nics.named(device, ip.links(host, call), slot.slot()), call)
                                : last)
                        == SecondMac.Result.PASSES;
    }

    /** The spare NIC below the interface, if it stayed on the host. It may have been renamed since. */
    private Optional<Ip.Link> stayed(Ip.Link link, String device, Facts before, Call call) throws HostException {
        return ip.links(host, call).stream()
                .filter(nic -> link.isSubinterface() && nic.index() == link.parent())
                .filter(nic -> nic.name().equals(device) || nic.mac().equals(before.get(ClosedInterfaceAdapter.MAC)))
                .findFirst();
    }

    void revert(ClosedInterface resource, String device, Facts before, Call call) throws HostException {
        Namespace group = Namespace.of(resource.group());
        Optional<Ip.Link> moved = inGroupHost(resource, device, call);
        if (!before.get(ClosedInterfaceAdapter.PLACE).equals(ON_HOST)) {
            // The NIC was not in the host's network namespace before this step, so do not move it there. Only set
            // it down, unless it was up before.
            if (moved.isPresent() && !before.get(ClosedInterfaceAdapter.STATE).equals("up")) {
                ip.act(group, List.of("link set dev " + moved.get().name() + " down"), call);
            }
            return;
        }
        Optional<Ip.Link> stayed = moved.isPresent() ? stayed(moved.get(), device, before, call) : Optional.empty();
        if (stayed.isPresent()) {
            ip.act(group, List.of("link del dev " + moved.orElseThrow().name()), call);
            Routes.deleteRules(ip, group, resource.definition(), call);
        } else if (moved.isPresent()) {
            String name = moved.get().name();
            List<String> lines = new ArrayList<>(List.of(
                    "link set dev " + name + " down",
                    "addr flush dev " + name,
                    "link set dev " + name + " address " + before.get(ClosedInterfaceAdapter.MAC)));
            lines.add("link set dev " + name + " netns " + host.argument() + " name " + device);
            ip.act(group, lines, call);
            Routes.deleteRules(ip, group, resource.definition(), call);
        }
        backOnHost(resource, stayed.map(Ip.Link::name).orElse(device), before, call);
    }

    private void backOnHost(ClosedInterface resource, String device, Facts before, Call call) throws HostException {
        Map<String, String> settings = new LinkedHashMap<>();
        before.values().forEach((key, value) -> {
            if (key.startsWith(SETTING)) {
                settings.put(key.substring(SETTING.length()), value);
            }
        });
        Ip.Link link =
                Nics.named(device, ip.links(host, call), resource.definition().slot());
        List<String> lines = new ArrayList<>();
        if (!link.mac().equals(before.get(ClosedInterfaceAdapter.MAC))) {
            lines.add("link set dev " + device + " address " + before.get(ClosedInterfaceAdapter.MAC));
        }
        for (Cidr address : Addresses.parse(before.get(ClosedInterfaceAdapter.ADDRESSES))) {
            if (!link.given().contains(address)) {
                lines.add("addr add " + address + " dev " + device);
            }
        }
        boolean wasUp = before.get(ClosedInterfaceAdapter.STATE).equals("up");
        if (link.up() != wasUp) {
            lines.add("link set dev " + device + (wasUp ? " up" : " down"));
        }
        Sysctls.write(host, device, settings, call);
        ip.act(host, lines, call);
    }

    /** Finds the NIC by its slot name, or by its original name if the move was interrupted before the rename. */
    private Optional<Ip.Link> inGroupHost(ClosedInterface resource, String device, Call call) throws HostException {
        Namespace group = Namespace.of(resource.group());
        if (!group.isSound()) {
            return Optional.empty();
        }
        List<Ip.Link> links = ip.links(group, call);
        return links.stream()
                .filter(l -> l.name().equals(resource.definition().slot()))
                .findFirst()
                .or(() -> links.stream().filter(l -> l.name().equals(device)).findFirst());
    }
}
