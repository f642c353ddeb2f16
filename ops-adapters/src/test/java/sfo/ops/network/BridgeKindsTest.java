package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.OnOwnKernel;
import sfo.ops.Sandbox;

/** Like {@link BridgeTest}, with VLANs and ipvlans. */
@OnOwnKernel
class BridgeKindsTest extends Sandbox {
    private final TestNetwork lan = new TestNetwork(this);
    private final BridgedHost a = BridgedHost.of(lan, "a");

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "vmbr0          | true",
                "vmbr0,ipvlan   | false",
                "vmbr0,ipvlan   | true",
                "vmbr0.20       | false",
                "vmbr0.20       | true",
                "vmbr0.20,spare | true",
                "vnet           | true"
            })
    void floodsNothing(String nic, boolean vlanAware) throws Exception {
        boolean tagged = !nic.split(",", -1)[0].equals("vmbr0");
        if (vlanAware) {
            ip(lan.a, "link set vmbr0 type bridge vlan_filtering 1");
            List.of("eth0", "tap0", "tap1").forEach(port -> a.bridge("vlan add vid 20 pvid untagged dev " + port));
            a.bridge("vlan add vid 20 dev vmbr0 self" + (tagged ? "" : " pvid untagged"));
        } else if (tagged) {
            List.of(lan.client, a.guest()).forEach(BridgeKindsTest::moveToVlan);
        }
        if (tagged) {
            ip(lan.a, "link add link vmbr0 name vmbr0.20 up type vlan id 20");
        }
        if (nic.equals("vnet")) {
            ip(lan.a, "link add vnet up type bridge forward_delay 0", "link set vmbr0.20 master vnet");
        }

        lan.open("a", TestNetwork.on(nic));

        assertThat(a.floods(lan.client)).isFalse();
        assertThat(a.floods(a.guest())).isFalse();
        assertThat(lan.network("a").bridgeFaults(lan.group("a", TestNetwork.on(nic)), "a"))
                .isEmpty();
    }

    private static void moveToVlan(Namespace client) {
        run(in(client), "sh", "-ec", """
                ip link add link eth0 name eth0.20 up type vlan id 20
                addresses=$(ip -o addr show dev eth0 scope global | awk '{ print $4 }')
                ip addr flush dev eth0
                for address in $addresses; do ip addr add "$address" dev eth0.20 nodad; done
                """);
    }
}
