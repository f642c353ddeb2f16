package sfo.ops.network;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.network.packet.Addresses;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Mac;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ClosedInterface;

/**
 * Creates the failover interface in the group's namespace, with its MAC and IP addresses, and leaves it down. On a
 * shared NIC it is a macvlan or an ipvlan; see also {@link SpareNic}. The resource still {@link #holds} after {@link
 * OpenInterfaceAdapter} has opened it, so that a recovering saga sees this step as done.
 */
record ClosedInterfaceAdapter(
        Ip ip, Namespace host, Announcer announcer, FreeAddressAdapter free, SpareNic spare, Needs needs)
        implements Adapter<ClosedInterface> {
    static final String NIC = "nic";
    static final String PLACE = "place";
    static final String IN_GROUP_HOST = "group host";
    static final String MAC = "mac";
    static final String ADDRESSES = "addresses";
    static final String STATE = "state";
    /** The fact that marks an ipvlan. It is absent for a macvlan, to match the checkpoints of earlier releases. */
    private static final String IPVLAN = "ipvlan";

    /**
     * The NIC for the interface on this appliance.
     *
     * @throws HostException if the group defines none
     */
    static Nic nic(FailoverInterface definition, String appliance) throws HostException {
        Nic nic = definition.nics().get(appliance);
        if (nic == null) {
            throw new HostException("the group defines no NIC on appliance " + appliance + " for " + definition.slot()
                    + "; set one with the --nic option of: sfo group set");
        }
        return nic;
    }

    @Override
    public Class<ClosedInterface> kind() {
        return ClosedInterface.class;
    }

    @Override
    public List<Lack> lacks() {
        return needs.lacks();
    }

    @Override
    public Facts inspect(ClosedInterface resource, Call call) throws HostException {
        Nic nic = nic(resource.definition(), resource.appliance());
        if (nic.use() == Nic.Use.SHARED) {
            return shared(resource, call);
        }
        synchronized (free.spare(nic.device())) {
            return spare.inspect(resource, nic.device(), call);
        }
    }

    @Override
    public boolean holds(ClosedInterface resource, Facts facts) {
        FailoverInterface definition = resource.definition();
        Nic nic = definition.nics().get(resource.appliance());
        return nic != null
                && facts.get(PLACE).equals(IN_GROUP_HOST)
                && facts.get(NIC).equals(nic.device())
                && facts.get(ADDRESSES).equals(Addresses.text(definition.addresses()))
                && facts.get(IPVLAN).equals("yes") == nic.ipvlan()
                && definition
                        .mac()
                        .mac()
                        .filter(mac -> !nic.ipvlan())
                        .map(mac -> facts.get(MAC).equals(mac.value()))
                        .orElse(true);
    }

    @Override
    public void apply(ClosedInterface resource, Call step) throws HostException {
        Nic nic = nic(resource.definition(), resource.appliance());
        // Wait for the switch port now, before the servers start, so that the NFS grace period does not run out while
        // the port blocks.
        Call call = free.awaitPort(resource.definition(), nic, step);
        announcer.stop(Namespace.of(resource.group()), resource.definition().slot());
        if (nic.use() == Nic.Use.SHARED) {
            Wanted wanted = new Wanted(
                    resource.definition().addresses(),
                    resource.definition().mac().mac().filter(mac -> !nic.ipvlan()),
                    false);
            make(resource, nic.device(), Ip.kind(nic), wanted, call);
            return;
        }
        synchronized (free.spare(nic.device())) {
            spare.apply(resource, nic.device(), call);
        }
    }

    @Override
    public void revert(ClosedInterface resource, Facts before, Call call) throws HostException {
        Nic nic = nic(resource.definition(), resource.appliance());
        Namespace group = Namespace.of(resource.group());
        String slot = resource.definition().slot();
        announcer.stop(group, slot);
        if (!group.isSound()) {
            // A reboot has undone this step. Leave the NIC alone: it may have been removed, or its name may now belong
            // to another NIC.
            return;
        }
        if (nic.use() == Nic.Use.SPARE) {
            synchronized (free.spare(nic.device())) {
                spare.revert(resource, nic.device(), before, call);
            }
        } else if (!before.isNothing()) {
            boolean ipvlan = before.get(IPVLAN).equals("yes");
            Wanted wanted = new Wanted(
                    Addresses.parse(before.get(ADDRESSES)),
                    Optional.of(new Mac(before.get(MAC))).filter(mac -> !ipvlan),
                    before.get(STATE).equals("up"));
            make(resource, before.get(NIC), ipvlan ? "ipvlan" : "macvlan", wanted, call);
        } else {
            List<String> lines = new ArrayList<>();
            if (group.has(slot, call)) {
                lines.add("link set dev " + slot + " down");
                lines.add("link del dev " + slot);
            }
            ip.act(group, lines, call);
            Routes.deleteRules(ip, group, resource.definition(), call);
        }
    }

    /** @param mac empty to keep the current address */
    record Wanted(List<Cidr> addresses, Optional<Mac> mac, boolean up) {}

    private Facts shared(ClosedInterface resource, Call call) throws HostException {
        Namespace group = Namespace.of(resource.group());
        if (!group.isSound()) {
            return Facts.NOTHING;
        }
        Optional<Ip.Link> link = ip.link(group, resource.definition().slot(), call);
        if (link.isEmpty()) {
            return Facts.NOTHING;
        }
        String below = ip.links(host, call).stream()
                .filter(l -> l.index() == link.get().parent() && link.get().isSubinterface())
                .map(Ip.Link::name)
                .findFirst()
                .orElse("none of this host's");
        Facts facts = facts(link.get(), below);
        return link.get().kind().equals("ipvlan") ? facts.with(IPVLAN, "yes") : facts;
    }

    static Facts facts(Ip.Link link, String nic) {
        return Facts.of(
                NIC,
                nic,
                PLACE,
                IN_GROUP_HOST,
                MAC,
                link.mac(),
                ADDRESSES,
                Addresses.text(link.given()),
                STATE,
                link.up() ? "up" : "down");
    }

    private void make(ClosedInterface resource, String device, String kind, Wanted wanted, Call call)
            throws HostException {
        String slot = resource.definition().slot();
        Namespace group = Namespace.of(resource.group()).needed();
        Ip.Link nic = Nics.named(device, ip.links(host, call), slot);
        Optional<Ip.Link> there = group.has(slot, call) ? ip.link(group, slot, call) : Optional.empty();
        boolean fits = there.isPresent()
                && there.get().kind().equals(kind)
                && there.get().parent() == nic.index();
        if (there.isPresent() && !fits) {
            ip.act(group, List.of("link set dev " + slot + " down", "link del dev " + slot), call);
        }
        if (!fits) {
            String mac = wanted.mac().map(m -> " address " + m.value()).orElse("");
            ip.act(
                    host,
                    List.of("link add link " + device + " name " + slot + mac + " netns " + group.argument()
                            + Ip.type(kind)),
                    call);
            there = Optional.of(Ip.Link.fresh(slot, kind, wanted.mac()));
        }
        settle(ip, group, there.get(), wanted, call);
    }

    /**
     * Disables the device's autoconfiguration, and sets its MAC and IP addresses. The IP addresses come after the other
     * settings, because they mark the step as complete.
     */
    static void settle(Ip ip, Namespace group, Ip.Link link, Wanted wanted, Call call) throws HostException {
        String on = " dev " + link.name();
        List<String> lines = new ArrayList<>();
        if (link.up() && !wanted.up()) {
            ip.act(group, List.of("link set" + on + " down"), call);
        }
        Sysctls.write(
                group, link.name(), Sysctls.quiet(wanted.addresses().stream().anyMatch(Cidr::isV6)), call);
        if (wanted.mac().isPresent() && !link.mac().equals(wanted.mac().get().value())) {
            lines.add("link set" + on + " address " + wanted.mac().get());
        }
        // Replace all addresses, because deleting one IPv4 address can also delete others in the same subnet.
        boolean replaces = !wanted.addresses().containsAll(link.given());
        if (replaces) {
            lines.add("addr flush" + on);
        }
        for (Cidr address : wanted.addresses()) {
            if (replaces || !link.given().contains(address)) {
                // The prefix route is added when the interface opens.
                lines.add("addr add " + address + on + " noprefixroute"
                        + (address.isV6() ? " nodad" : address.prefix() < 31 ? " brd +" : ""));
            }
        }
        if (wanted.up() && !link.up()) {
            lines.add("link set" + on + " up");
        }
        ip.act(group, lines, call);
    }
}
