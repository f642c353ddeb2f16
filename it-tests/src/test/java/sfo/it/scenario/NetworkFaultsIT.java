package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.it.scenario.HostFiles.assertLetterServed;
import static sfo.it.scenario.HostFiles.loopDevice;
import static sfo.it.scenario.HostFiles.writeLetter;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Switch;
import sfo.it.harness.Reply;
import sfo.testing.LongTest;

/** Ordinary changes to NICs, firewalls and switches are reported or repaired. */
@LongTest
class NetworkFaultsIT extends Scenario {
    private static final String CREATE_OTHER =
            "group create other -y --member a --member b --nic a=eth0 --nic b=eth0 --address 10.77.0.101/24";
    private static final String LARGE_WRITE =
            "timeout 60 dd if=/dev/urandom of=" + TANK + "/data/large bs=2M count=1 conv=fsync";

    @Test
    @Execution(CONCURRENT)
    void checkReportsGateMtuAndBridgePort() {
        serve(localServers());
        b.sfo.awaitCheck(check -> check.codes().isEmpty());
        b.sh("nft flush ruleset; ip link set eth0 mtu 9000");
        until("the gate is restored", () -> b.sh("nft list ruleset").contains(ADDRESS));
        assertThat(a.sfo.check().codes()).contains("MTU-DIFFERS").doesNotContain("GATE-MISSING");
        b.sh("mount --bind /bin/false $(command -v nft)");
        assertThat(a.sfo.check().codes()).contains("GATE-MISSING");
        b.sh("umount --lazy $(command -v nft)");

        b.sh("""
                ip link set eth0 mtu 1500
                ip link add vmbr0 address 02:5f:00:00:00:0c type bridge forward_delay 0
                ip link set eth0 master vmbr0
                ip link set vmbr0 up
                ip addr add 10.77.0.12/24 dev vmbr0
                ip addr del 10.77.0.12/24 dev eth0
                """);
        assertThat(b.sfo.refused("NIC-UNUSABLE", "check demo").out()).contains("group set demo --nic b=vmbr0");
        a.sfo.awaitCheck(check -> check.codes().contains("NIC-UNUSABLE"));
        assertThat(a.sfo.run(CREATE_OTHER).out()).contains("port of vmbr0");

        writeLetter(a, "data");
        a.cutPower();
        Reply refusal = b.sfo.refused("NIC-UNUSABLE", "failover demo");
        b.sfo.await("a is unreachable", status -> status.membersUp() == 1);
        b.sfo.follow(refusal, "NIC-UNUSABLE");
        b.sfo.must("failover demo --accept-loss");
        assertLetterServed(cluster);
    }

    @Test
    @Execution(CONCURRENT)
    void memberThatIsHeardOnlyOnTheStorageNetworkTakesPartInAChange() {
        serve(realServers().nodes("a", "b", "w").group("--lease 5"));
        lan().block(b, Switch.front(b), Switch.front(a));
        a.sfo.await(
                "the cluster misses b",
                status -> status.json().at("/members/1/state").asText().equals("unreachable"));
        a.sfo.must("group set demo --auto-failover on");
    }

    @Test
    void recreatedNicGetsItsInterfaceBackUnlessTheAddressIsTaken() throws Exception {
        reuse(localServers());
        writeLetter(a, "data");
        lan().sh("ip addr add " + ADDRESS + "/32 dev br0");
        recreateNic();
        a.sfo.await(
                "the duplicate address is found", status -> status.toString().contains(ADDRESS + " is "));
        assertThat(a.sh("ip -n sfo-demo link")).doesNotContain("fo0");
        lan().sh("ip addr del " + ADDRESS + "/32 dev br0");
        a.sfo.awaitState("NORMAL");
        assertLetterServed(cluster);

        recreateNic();
        a.sfo.awaitState("NORMAL");
        assertLetterServed(cluster);
    }

    private void recreateNic() throws IOException {
        a.sh("ip link del eth0");
        a.sfo.awaitReason("NOT-SERVED");
        a.sfo.await("the interface is missed", status -> status.toString().contains("NIC eth0 for fo0 does not exist"));
        cluster.real().lab.addClientNic("a");
    }

    @Test
    void writesCompleteWhenThePathDropsLargePackets() {
        reuse(localServers());
        lan().sh("ip link set p1a mtu 9000; ip link set p1b mtu 9000");
        cluster.nodes().forEach(node -> node.sh("ip link set eth1 mtu 9000"));
        a.sfo.must("cdp resync demo/tank -y"); // Resync to open a new connection, which uses the larger TCP segments.
        cluster.awaitMirrors(a, b);
        assertThat(b.sfo.check().codes()).doesNotContain("PATH-MTU");

        lan().sh("ip link set p1b mtu 1500");
        // Disable segmentation offload, because virtual NICs pass oversized packets that are marked for it.
        a.sh("ip link set eth1 gso_max_segs 1");
        dropOnSwitch("forward", "oifname p1b meta length > 1500");
        assertThat(b.sfo.check().codes()).contains("PATH-MTU");
        a.sh(LARGE_WRITE);
        a.sfo.await("the resync waits for the path", status -> status.toString().contains("small packets"));
        b.sfo.refused("MIRROR-BEHIND", "check demo");
        lan().sh("ip link set p1b mtu 9000; nft delete table bridge fault");
        cluster.awaitMirrors(a, b);
    }

    @Test
    void writesCompleteWhenTheReplicaDiskHangs() {
        reuse(localServers());
        b.sh("mkdir /run/disk; mkfs.ext4 -q %s; mount %1$s /run/disk".formatted(loopDevice(cluster, 160)));
        a.sfo.must("group replace demo b b -y --backing tank=/run/disk/tank.img");
        b.sfo.awaitCheck();
        cluster.awaitMirrors(a, b);
        b.sh("fsfreeze -f /run/disk");
        try {
            a.sh(LARGE_WRITE);
            b.sfo.expect(3, "check demo");
        } finally {
            b.sh("fsfreeze -u /run/disk");
        }
        cluster.awaitMirrors(a, b);
    }

    @Test
    void interfaceDoesNotOpenIfTheSwitchDropsASecondMac() {
        reuse(localServers());
        a.sh("ping -c1 10.77.0.50");
        dropOnSwitch("prerouting", "iifname p0a ether saddr != 02:5f:00:00:00:0b");
        assertThat(a.sfo.expect(4, CREATE_OTHER).text()).contains("second MAC");
        assertThat(a.sfo.expect(4, CREATE_OTHER + " --gateway 10.77.0.254").text())
                .contains("second MAC");
        lan().sh("nft delete table bridge fault");
    }

    private void dropOnSwitch(String hook, String frames) {
        lan().output(
                        "nft",
                        "table bridge fault { chain f { type filter hook %s priority 0; %s drop; }; }"
                                .formatted(hook, frames));
    }
}
