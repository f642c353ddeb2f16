package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** Ordinary changes to NICs, firewalls and switches are reported or repaired. */
@LongTest
class NetworkFaultsIT extends AdminScenario {
    @Test
    void checkReportsGateMtuAndBridgePort() throws Exception {
        until("no findings", () -> check("b").isEmpty());
        shell("b", "nft flush ruleset; ip link set eth0 mtu 9000");
        until("the gate is restored", () -> shell("b", "nft list ruleset").contains(Lab.ADDRESS));
        assertThat(check("a")).contains("MTU-DIFFERS").doesNotContain("GATE-MISSING");

        shell("b", "mount --bind /bin/false $(command -v nft)");
        assertThat(check("a")).contains("GATE-MISSING");
        shell("b", "umount --lazy $(command -v nft)");

        shell("b", """
    ip link set eth0 mtu 1500
    ip link add vmbr0 address 02:5f:00:00:00:0c type bridge forward_delay 0
    ip link set eth0 master vmbr0
    ip link set vmbr0 up
    ip addr add 10.77.0.12/24 dev vmbr0
    ip addr del 10.77.0.12/24 dev eth0
    """);
        assertThat(expect(3, "b", "check demo").out()).contains("NIC-UNUSABLE", "--nic vmbr0");
        until("the active appliance reports it", () -> check("a").contains("NIC-UNUSABLE"));
        assertThat(run(
                                "a",
                                "group create other --member a --member b --nic a=eth0 --nic b=eth0 --address 10.77.0.101/24")
                        .out())
                .contains("port of vmbr0");

        writeLetter("a", "data");
        lab.cutPower("a");
        assertThat(expect(3, "b", "failover demo").codes()).contains("NIC-UNUSABLE");
        sfo.awaitDone("b", LIMIT, "group", "replace", "demo", "b", "b", "--nic", "vmbr0", "-y");
        mustFailover("--accept-loss");
        assertThat(smbReads("s")).isTrue();
    }

    @Test
    void recreatedNicGetsItsInterfaceBackUnlessTheAddressIsTaken() throws Exception {
        writeLetter("a", "data");
        recreateNic();
        awaitState("a", "NORMAL");
        assertThat(List.of(smbReads("s"), nfsReads("n"))).containsOnly(true);

        Thread.sleep(2_000); // The agent reuses the result of a duplicate-address check for this long.
        onSwitch("ip addr add " + Lab.ADDRESS + "/32 dev br0");
        recreateNic();
        sfo.await(
                "a",
                "the duplicate address is found",
                LIMIT,
                status -> status.toString().contains(Lab.ADDRESS + " is "));
        assertThat(shell("a", "ip -n sfo-demo link")).doesNotContain("fo0");
        onSwitch("ip addr del " + Lab.ADDRESS + "/32 dev br0");
        awaitState("a", "NORMAL");
        assertThat(smbReads("s")).isTrue();
    }

    private void recreateNic() throws Exception {
        shell("a", "ip link del eth0");
        awaitReason("a", "NOT-SERVED");
        sfo.await(
                "a",
                "the interface is missed",
                LIMIT,
                status -> status.toString().contains("interface fo0")
                        || status.toString().contains("of fo0"));
        lab.addClientNic("a");
    }

    @Test
    void writesCompleteWhenThePathDropsLargePackets() throws Exception {
        onSwitch("ip link set p1a mtu 9000; ip link set p1b mtu 9000");
        shell("a", "ip link set eth1 mtu 9000");
        shell("b", "ip link set eth1 mtu 9000");
        expect(0, "a", "cdp resync demo/tank"); // A new connection uses the larger segments.
        awaitMirrors("a", "b");
        assertThat(check("b")).doesNotContain("PATH-MTU");

        onSwitch("ip link set p1b mtu 1500");
        // Virtual NICs pass oversized packets that are marked for segmentation offload.
        shell("a", "ip link set eth1 gso_max_segs 1");
        onSwitch(
                "nft 'add table bridge mtu; add chain bridge mtu f { type filter hook forward priority 0; }; add rule bridge mtu f oifname p1b meta length > 1500 drop'");
        assertThat(check("b")).contains("PATH-MTU");
        writeDurably();
        sfo.await(
                "a",
                "the resync waits for the path",
                LIMIT,
                status -> status.toString().contains("small packets"));
        assertThat(expect(3, "b", "check demo").codes()).contains("MIRROR-BEHIND");

        onSwitch("ip link set p1b mtu 9000; nft delete table bridge mtu");
        awaitMirrors("a", "b");
    }

    @Test
    void writesCompleteWhenTheReplicaDiskHangs() throws Exception {
        shell("b", "mkdir /run/disk; mkfs.ext4 -q %s; mount %1$s /run/disk".formatted(disk(160)));
        expect(0, "a", "group replace demo b b --backing tank=/run/disk/tank.img");
        sfo.awaitDone("b", LIMIT, "check", "demo");
        awaitMirrors("a", "b");
        shell("b", "fsfreeze -f /run/disk");
        try {
            writeDurably();
            expect(3, "b", "check demo");
        } finally {
            shell("b", "fsfreeze -u /run/disk");
        }
        awaitMirrors("a", "b");
    }

    private void writeDurably() throws Exception {
        Exec.Output dd = exec.run(
                Call.within(Duration.ofMinutes(1)),
                lab.inside(
                        "a",
                        List.of(
                                "dd",
                                "if=/dev/urandom",
                                "of=" + TANK + "/data/large",
                                "bs=2M",
                                "count=1",
                                "conv=fsync")),
                "");
        assertThat(dd.exit()).as("%s", dd).isZero();
        System.out.println("stalled write: " + dd.err().lines().reduce("", (earlier, last) -> last));
    }

    @Test
    void interfaceDoesNotOpenIfTheSwitchDropsASecondMac() throws Exception {
        shell("a", "ping -c1 10.77.0.50");
        onSwitch(
                "nft 'add table bridge macs; add chain bridge macs f { type filter hook prerouting priority 0; }; add rule bridge macs f iifname p0a ether saddr != 02:5f:00:00:00:0b drop'");
        String create = "group create other --member a --member b --nic a=eth0 --nic b=eth0 --address 10.77.0.101/24";
        assertThat(expect(4, "a", create).text()).contains("second MAC");
        assertThat(expect(4, "a", create + " --gateway 10.77.0.254").text()).contains("second MAC");
    }
}
