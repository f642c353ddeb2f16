package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.host.Capture;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Two failover interfaces: one with IPv4, IPv6 and a given MAC on the host's NIC, and one on a spare NIC. */
@HostTest
@LongTest
class TwoInterfacesIT extends Scenario {
    private static final String MAC = "02:77:00:00:01:aa";
    private static final String V6 = "fd77::100";
    private static final String CREATE =
            "group create demo --member a --member b --home a --nic a=eth0 --nic b=eth0 -y";

    @BeforeEach
    void startWithoutAGroup() {
        create(localServers().tools("tcpdump"));
        cluster.nodes().forEach(TwoInterfacesIT::boot);
        cluster.start();
    }

    private static void boot(Node node) {
        node.boot();
        node.sh("ip link add spare0 type veth peer name cable; ip link set cable up");
        node.sh("ip addr add fd77::" + node + "/64 dev eth0 nodad");
    }

    @Test
    void creatingAGroupWithAnotherHostsAddressIsRolledBack() {
        var before = a.dump();
        assertThat(a.sfo.expect(4, CREATE + " --address 10.77.0.254/24").out())
                .contains("10.77.0.254 is in use by another host on eth0: ARP from");
        assertThat(a.sfo.status().json().path("groups")).isEmpty();
        assertThat(HostDump.differences(before, a.dump())).isEmpty();
    }

    @Test
    void bothInterfacesFailOverAndReturnWithTheirAddresses() {
        Capture capture = cluster.closeAtEnd(lan().capture("arp or icmp6"));
        a.sfo.must(CREATE + " --address %s/24 --address %s/64 --gateway 10.77.0.254 -m %s".formatted(ADDRESS, V6, MAC)
                + " --fo1-nic a=spare0,spare --fo1-nic b=spare0,spare --fo1-address 10.79.0.100/24");
        awaitBothAddresses(b);
        assertThat(a.sh("ip -br link")).doesNotContain("spare0");
        assertThat(capture.from("b")).noneMatch(frame -> frame.contains(MAC));
        assertThat(capture.from("a")).anyMatch(frame -> frame.contains(MAC));
        a.sfo.must("cdp create demo/tank --size 64M");
        cluster.awaitMirrors(a, b);

        cluster.failOverTo(b);
        for (String address : List.of(ADDRESS, V6)) {
            Predicate<String> announces = frame -> frame.contains(MAC) && frame.contains(address);
            until("b announces " + address, () -> capture.from("b").stream().anyMatch(announces));
        }
        assertThat(b.sh("ip -br link")).doesNotContain("spare0");
        assertThat(b.sh("ip -n sfo-demo -br addr")).contains("fo1", "10.79.0.100/24");

        boot(a);
        awaitBothAddresses(a);
        cluster.failBack(b);
        awaitBothAddresses(b);
        assertThat(b.sh("ip -br addr")).contains("spare0").doesNotContain(ADDRESS + "/", V6, "10.79.0.100");
    }

    private static void awaitBothAddresses(Node from) {
        for (String address : List.of(ADDRESS, V6)) {
            until(address + " answers " + from, () -> from.succeeds("ping -c1 -W1 " + address));
            assertThat(from.sh("ip neigh show " + address)).contains(MAC);
        }
    }
}
