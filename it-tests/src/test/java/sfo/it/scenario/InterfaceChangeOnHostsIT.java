package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.HostFiles.LETTER;
import static sfo.it.scenario.HostFiles.writeLetter;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.StockClients;
import sfo.it.harness.Reply;
import sfo.testing.LongTest;

/**
 * Changes the address, gateway and NIC of a served group, and checks the effect on real clients and on the members'
 * packet filters.
 */
@LongTest
class InterfaceChangeOnHostsIT extends Scenario {
    private static final String NEW = "10.77.0.101";
    private static final String NEW6 = "fd77::101";

    @Test
    void clientsFollowAChangeAFailoverAndAnUndo() {
        serve(localServers().shares("--path data --client 10.77.0.0/24 --client fd77::/64"));
        writeLetter(a, "data");
        client().sh("ip addr add fd77::50/64 dev eth0 nodad");
        Reply taken = a.sfo.expect(3, "group set demo --address 10.77.0.50/24 --dry-run");
        assertThat(taken.codes()).containsExactly("ADDRESS-ANSWERS");
        a.sfo.refused("GATEWAY-SILENT", "group set demo -y --gateway 10.77.0.253");
        Reply unreachable = a.sfo.expect(4, "group set demo -y --address 10.88.0.100/24 --gateway 10.88.0.254");
        assertThat(unreachable.text()).contains("gateway 10.88.0.254 is not responding");
        assertServes(ADDRESS);

        Reply changed = a.sfo.must("group set demo -y --address " + NEW + "/24 --address " + NEW6 + "/64");
        assertThat(changed.err()).startsWith("Warning: clients of " + ADDRESS + " must reconnect");
        assertServes(NEW);
        assertThat(new StockClients(client(), NEW6).smbRead("s", "letter")).isEqualTo(LETTER);
        assertThat(client().succeeds("ping -c1 -W1 " + ADDRESS)).isFalse();
        for (Node member : cluster.members()) {
            Wait.until(
                    "the gate of " + member + " follows",
                    () -> member.sh("nft list ruleset"),
                    rules -> rules.contains(NEW) && rules.contains(NEW6) && !rules.contains(ADDRESS));
        }

        cluster.awaitReady(a);
        cluster.failOverTo(b);
        assertServes(NEW);
        cluster.failBack(b);
        assertServes(NEW);

        changeNicUnderALease();
        a.sfo.must("group set demo -y --address " + ADDRESS + "/24 --no-gateway");
        assertThat(a.sh("ip -n sfo-demo route")).doesNotContain("default");
        assertServes(ADDRESS);
    }

    /**
     * Moves the interface to the storage NIC, after connecting that NIC to the clients' network. The change must
     * succeed although the old interface is on the same network and would answer a probe of the address.
     */
    private void changeNicUnderALease() {
        a.sfo.must("group set demo -y --lease 5");
        lan().sh("ip link set p1a master br0; ip link set p1b master br0");
        a.sfo.must("group set demo -y --nic a=eth1");
        String parent = a.sh("cat /sys/class/net/eth1/ifindex").strip();
        assertThat(a.sh("ip -n sfo-demo link show fo0")).contains("fo0@if" + parent + ":");
        assertThat(a.sh("ip netns exec sfo-demo nft list ruleset")).contains("hook egress device \"fo0\"");
        assertServes(NEW);
    }

    private void assertServes(String address) {
        StockClients clients = new StockClients(client(), address);
        assertThat(clients.smbRead("s", "letter")).isEqualTo(LETTER);
        Wait.until("NFS answers on " + address, () -> clients.nfsRead("n", "letter"), LETTER::equals);
    }
}
