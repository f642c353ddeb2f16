package sfo.ops.embedded;

import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.protocol.control.Views;
import sfo.protocol.peer.Finding;

/**
 * Simulates liveness probes. No address answers over a cut link. Otherwise a failover address answers while its
 * interface is open, a NIC's address answers while its appliance has power, and a ping target always answers. Loopback
 * addresses prove nothing, because all appliances share them.
 */
record EmbeddedProbe(EmbeddedHost host, List<String> witnesses) implements LifeProbe {
    @Override
    public List<Finding> probe(List<InetAddress> addresses, Optional<String> device, Call call) throws HostException {
        return host.act(() -> {
            List<Finding> findings = new ArrayList<>();
            for (InetAddress address : addresses) {
                findings.add(probe(address, device));
            }
            return findings;
        });
    }

    private Finding probe(InetAddress address, Optional<String> forced) throws IOException {
        World world = host.world();
        String text = address.getHostAddress();
        if (address.isLoopbackAddress() && forced.isEmpty()) {
            return new Finding(
                    address,
                    Optional.empty(),
                    false,
                    false,
                    false,
                    Optional.empty(),
                    text + " is a loopback address, which all embedded appliances share");
        }
        Optional<String> owner = owner(text);
        Optional<String> device =
                forced.or(() -> Optional.of(owner.isPresent() ? EmbeddedHost.STORAGE_NIC : EmbeddedHost.FRONT_NIC));
        if (!world.carrier(host.appliance())) {
            return new Finding(
                    address, device, false, false, false, Optional.empty(), device.get() + " has no carrier");
        }
        Optional<String> mac = Optional.empty();
        if (witnesses.contains(text)) {
            mac = Optional.of("02:00:00:00:00:fe");
        } else if (owner.isPresent() && world.linked(host.appliance(), owner.get())) {
            mac = Optional.of(host.mac(owner.get(), EmbeddedHost.STORAGE_NIC));
        } else {
            for (World.Wire wire : world.holders(text)) {
                if (wire.appliance().equals(host.appliance()) || world.linked(host.appliance(), wire.appliance())) {
                    mac = Optional.of(wire.mac());
                }
            }
        }
        String detail =
                mac.map(m -> "ARP for " + text + " answered by " + m).orElse("ARP for " + text + " not answered");
        return new Finding(address, device, true, mac.isPresent(), false, Optional.empty(), detail);
    }

    private Optional<String> owner(String address) throws IOException {
        for (String appliance : host.world().appliances()) {
            for (Views.NicView nic : host.nics(appliance)) {
                if (nic.addresses().stream().anyMatch(a -> a.startsWith(address + "/"))) {
                    return Optional.of(appliance);
                }
            }
        }
        return Optional.empty();
    }
}
