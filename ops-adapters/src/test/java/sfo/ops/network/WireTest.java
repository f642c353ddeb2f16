package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.network.TestNetwork.V4;
import static sfo.ops.network.TestNetwork.usual;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.protocol.plan.Resource.FreeAddress;
import sfo.testing.HostTest;

/** Tests the duplicate address check and the liveness probe on a real network. */
@HostTest
class WireTest extends Sandbox {
    private final TestNetwork lan = new TestNetwork(this);
    private final FreeAddress freeStep = new FreeAddress(lan.groupB, usual(), "b");

    @Test
    void probesForDuplicatesWithTheNicsOwnMac() throws Exception {
        TestNetwork.Capture capture = lan.capture("b", 0);
        lan.apply("b", freeStep);
        assertThat(capture.framesFrom(TestNetwork.MAC, V4, TestNetwork.V6)).isEmpty();
        assertThat(capture.frames)
                .filteredOn(f -> f[12] == 8 && f[13] == 6)
                .as("ARP probes")
                .hasSize(3);
        assertThat(lan.adapter("b", freeStep).inspect(freeStep, call()).get(V4)).isEqualTo("free");
        assertThat(capture.frames)
                .filteredOn(f -> f[12] == 8 && f[13] == 6)
                .as("a recent result is reused without probing again")
                .hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {V4 + "/24", TestNetwork.V6 + "/64"})
    void anAddressInUseIsRefusedWithTheMacThatAnswered(String address) throws Exception {
        ip(lan.a, "addr add " + address + " dev eth0 nodad");
        String mac = lan.linkOfA("eth0").orElseThrow().mac();
        assertThatThrownBy(() -> lan.apply("b", freeStep))
                .hasMessageContaining(TestNetwork.address(address.substring(0, address.indexOf('/')))
                        .getHostAddress())
                .hasMessageContaining(mac);
        ip(lan.a, "addr del " + address + " dev eth0");
        lan.apply("b", freeStep);
    }

    @Test
    void detectsADuplicateThatUsesTheSameMac() throws Exception {
        lan.open("a", usual());
        assertThatThrownBy(() -> lan.apply("b", freeStep)).hasMessageContaining(TestNetwork.MAC);
    }

    @Test
    void theLocalFailoverInterfaceIsNotADuplicate() throws Exception {
        lan.open("b", usual());
        lan.apply("b", freeStep);
    }

    @Test
    void anAddressOfTheHostItselfIsADuplicate() throws Exception {
        ip(lan.b, "addr add " + V4 + "/32 dev lo");
        assertThatThrownBy(() -> lan.apply("b", freeStep)).hasMessageContaining("by this appliance itself, on lo");
    }

    @Test
    void theDuplicateCheckFailsWithoutCarrier() throws Exception {
        ip(lan.bridge, "link set p0b down");
        assertThatThrownBy(() -> lan.apply("b", freeStep)).hasMessageContaining("eth0 has no carrier");
    }

    @Test
    void reportsRespondingAndSilentAddressesOfBothFamilies() throws Exception {
        List<LifeProbe.Finding> found = lan.probeFromB(
                Optional.empty(), "10.77.0.11", "fd77::11", "10.77.0.50", "fd77::50", "10.77.0.12", "192.0.2.1");
        assertThat(found)
                .extracting(LifeProbe.Finding::answered)
                .containsExactly(true, true, false, false, false, false);
        assertThat(found).extracting(LifeProbe.Finding::carrier).containsExactly(true, true, true, true, false, false);
        assertThat(found.get(0).detail()).contains("ARP from").contains("eth0");
        assertThat(found.get(1).detail()).contains("neighbour advertisement from");
        assertThat(found.get(4).detail()).contains("local address");
        assertThat(found.get(5).detail()).isEqualTo("no route to this address");
    }

    /** Frames pass from a to b, but not from b to a. */
    @Test
    void detectsAPeersTrafficInAOneWayPartition() throws Exception {
        String oneWay =
                "add table bridge cut; add chain bridge cut f { type filter hook forward priority 0; }; add rule bridge cut f iifname p0b oifname p0a drop";
        run(in(lan.bridge), "nft", oneWay);
        LifeProbe.Finding silent = probeOfA();
        assertThat(silent.answered()).isFalse();
        assertThat(silent.sent()).isEmpty();
        AtomicBoolean over = new AtomicBoolean();
        lan.network("b").probe().listen(silent, over::get);

        until(() -> {
            attempt(in(lan.a), "ping", "-c1", "-W1", "10.77.0.12");
            return probeOfA().sent().isPresent();
        });

        over.set(true);
        run(in(lan.bridge), "nft", "delete table bridge cut");
        until(() -> probeOfA().answered() && probeOfA().sent().isEmpty());
    }

    private LifeProbe.Finding probeOfA() throws HostException {
        return lan.probeFromB(Optional.empty(), "10.77.0.11").get(0);
    }

    @Test
    void aNicWithoutCarrierProvesNothing() throws Exception {
        ip(lan.bridge, "link set p0b down");
        LifeProbe.Finding found = lan.probeFromB(Optional.empty(), "10.77.0.11").get(0);
        assertThat(found.carrier()).isFalse();
        assertThat(found.detail()).isEqualTo("eth0 has no carrier");
    }

    @Test
    void probesUnroutedAddressThroughGivenDevice() throws Exception {
        ip(lan.a, "addr add 172.31.0.1/24 dev eth0");
        LifeProbe.Finding found =
                lan.probeFromB(Optional.of("eth0"), "172.31.0.1").get(0);
        assertThat(found.answered()).as(found.detail()).isTrue();
        assertThat(lan.probeFromB(Optional.empty())).isEmpty();
    }

    @Test
    void tellsAnEchoFromAnArpReply() throws Exception {
        assertThat(lan.probeFromB(Optional.empty(), "10.77.0.1").get(0).echoed())
                .isTrue();

        run(in(lan.client), "sh", "-c", "echo 1 >/proc/sys/net/ipv4/icmp_echo_ignore_all");

        LifeProbe.Finding found = lan.probeFromB(Optional.empty(), "10.77.0.1").get(0);
        assertThat(found.answered()).isTrue();
        assertThat(found.echoed()).isFalse();
    }

    @Test
    void probesARoutedAddressByIcmpEcho() throws Exception {
        ip(lan.client, "addr add 192.0.2.1/32 dev lo");
        ip(lan.b, "route add 192.0.2.0/24 via 10.77.0.1");
        List<LifeProbe.Finding> found = lan.probeFromB(Optional.empty(), "192.0.2.1", "192.0.2.9");
        assertThat(found).extracting(LifeProbe.Finding::answered).containsExactly(true, false);
        assertThat(found.get(0).detail()).isEqualTo("ICMP echo routed through eth0: echo reply");
    }
}
