package sfo.ops.network;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.ProcFs;
import sfo.ops.network.packet.Addresses;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Mac;
import sfo.protocol.model.Nic;

/**
 * Tests whether a NIC's switch port passes a second MAC address in both directions.
 *
 * <p>A standby must not test with the failover MAC, because the switch would then send it the clients' traffic. Each
 * physical NIC uses one fixed test address instead, so the switch's port security sees at most one additional address.
 * The probes do not claim any host's IP address, and the test creates no device.
 */
final class SecondMac {
    private static final Inquiry.Rhythm RHYTHM = new Inquiry.Rhythm(List.of(0, 50, 150, 300, 500), 700);
    private static final String SETTINGS =
            "allow a second MAC address on the port (Proxmox: turn off MAC filter in the VM's firewall options;"
                    + " VMware standard switch: accept Promiscuous mode and Forged transmits;"
                    + " VMware distributed switch: enable MAC learning and accept Forged transmits;"
                    + " Hyper-V: enable MAC address spoofing)";

    /**
     * Turns the test off. Unlike the NIC option no-mac-test, the variable can be set before an upgrade, and while other
     * voters run an older release.
     */
    private static final boolean DISABLED = "off".equals(System.getenv("SFO_MAC_TEST"));

    enum Result {
        PASSES,
        FILTERED,
        UNKNOWN
    }

    private final Ip ip;
    private final Namespace host;
    private final SwitchPorts ports;
    private final Needs needs;
    /** The last conclusive result, by NIC. */
    private final Map<String, Result> results = new ConcurrentHashMap<>();

    SecondMac(Ip ip, Namespace host, SwitchPorts ports, Needs needs) {
        this.ip = ip;
        this.host = host;
        this.ports = ports;
        this.needs = needs;
    }

    /** Whether the interface needs a MAC address other than the NIC's, and the operator allows the test. */
    static boolean applies(FailoverInterface slot, Nic nic) {
        return !DISABLED
                && !nic.ipvlan()
                && !nic.noMacTest()
                && (nic.use() == Nic.Use.SHARED || slot.mac().mac().isPresent());
    }

    Result last(String device) {
        return results.getOrDefault(device, Result.UNKNOWN);
    }

    /** Tests the port now. An inconclusive test leaves {@link #last} unchanged. */
    Result test(FailoverInterface slot, Ip.Link nic, Call call) throws HostException {
        Result result = nic.carrier() ? probe(slot, nic, call) : Result.UNKNOWN;
        if (result != Result.UNKNOWN) {
            results.put(nic.name(), result);
        }
        return result;
    }

    private Result probe(FailoverInterface slot, Ip.Link nic, Call call) throws HostException {
        // Prefer the gateways, because a virtual machine on a local bridge answers without going through the switch
        // port.
        Set<InetAddress> targets = answering(nic, slot.gateways(), call);
        if (targets.isEmpty()) {
            Set<InetAddress> others = ports.neighbours(slot, call);
            slot.addresses().forEach(served -> others.add(served.address()));
            targets = answering(nic, others, call);
        }
        if (targets.isEmpty()) {
            return Result.UNKNOWN;
        }
        Result result = withSecondMac(nic, targets, call);
        // A lack of replies proves filtering only if the same hosts still answer the NIC's own MAC address.
        return result == Result.FILTERED && answering(nic, targets, call).isEmpty() ? Result.UNKNOWN : result;
    }

    /**
     * Probes from a second MAC address. If a failover interface is up on the NIC, its MAC is used, so that the switch
     * port sees no additional address.
     */
    private Result withSecondMac(Ip.Link nic, Set<InetAddress> targets, Call call) throws HostException {
        Optional<Nics.Carried> serving = new Nics(ip, host)
                .carried(call).stream()
                        .filter(it -> it.isOn(nic)
                                && it.link().up()
                                && it.link().kind().equals("macvlan"))
                        .findFirst();
        try (Inquiry inquiry = new Inquiry()) {
            if (serving.isPresent()) {
                Ip.Link link = serving.get().link();
                inquiry.roundTrip(serving.get().where(), link, new Mac(link.mac()), targets, call);
            } else {
                inquiry.roundTrip(host, nic, testAddress(nic), targets, call);
            }
            if (!inquiry.run(RHYTHM, a -> !a.isEmpty(), call).isEmpty()) {
                return Result.PASSES;
            }
            // The result is unknown if a probe could not be sent, for example because the lease has expired.
            return targets.stream().anyMatch(target -> inquiry.failure(target).isPresent())
                    ? Result.UNKNOWN
                    : Result.FILTERED;
        }
    }

    private Set<InetAddress> answering(Ip.Link nic, Collection<InetAddress> targets, Call call) throws HostException {
        try (Inquiry inquiry = new Inquiry()) {
            inquiry.roundTrip(host, nic, new Mac(nic.mac()), targets, call);
            return inquiry.run(Inquiry.Rhythm.SHORT, a -> !a.isEmpty(), call).keySet();
        }
    }

    /**
     * The MAC address for the test. A virtual NIC gets a new address each time, because a switch that has stopped
     * learning still delivers to an address from an earlier test. Using many addresses is safe there, because a virtual
     * switch only drops frames and does not disable the port.
     */
    static Mac testAddress(Ip.Link nic) {
        Mac fixed = Addresses.localMac("test " + nic.mac());
        return isVirtual(nic)
                ? new Mac(fixed.value().substring(0, 12)
                        + Addresses.localMac(UUID.randomUUID().toString())
                                .value()
                                .substring(12))
                : fixed;
    }

    private static boolean isVirtual(Ip.Link nic) {
        Path driver = ProcFs.target(Path.of("/sys/class/net", nic.name(), "device/driver"));
        return nic.kind().equals("veth")
                || Stream.of("virtio_net", "vmxnet3", "hv_netvsc").anyMatch(driver::endsWith);
    }

    /** What to do about a port that drops a second MAC address. */
    String advice(String group, String slot, String appliance, Nic nic) throws HostException {
        return SETTINGS
                + (needs.supports("ipvlan")
                        ? ", or to use the NIC's own MAC address, "
                                + (nic.use() == Nic.Use.SPARE
                                        ? "have " + appliance + " bring it up at boot, and while it stands by, "
                                        : "")
                                + "run: " + nic.withIpvlan().command(group, slot, appliance)
                        : "; an ipvlan would need none, but the kernel of " + appliance + " lacks CONFIG_IPVLAN");
    }
}
