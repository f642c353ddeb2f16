package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.ClosedInterface;
import sfo.protocol.plan.Resource.FreeAddress;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.OpenInterface;
import sfo.testing.HostTest;

/** Tests the duplicate address check and the liveness probe on a real network. */
@Timeout(60)
@ResourceLock("lan")
@HostTest
class WireTest {
    private static final FreeAddress FREE = new FreeAddress(Lan.B, Lan.usual(), "b");

    private Lan lan;

    @BeforeEach
    void up() throws Exception {
        lan = new Lan();
    }

    @AfterEach
    void down() throws Exception {
        if (lan != null) {
            lan.close();
        }
    }

    private <R extends Resource> void apply(String appliance, R resource) throws Exception {
        lan.adapter(appliance, resource).apply(resource, Lan.call());
    }

    private void open(String appliance, String... connections) throws Exception {
        open(appliance, Lan.usual(), connections);
    }

    private void open(String appliance, FailoverInterface definition, String... connections) throws Exception {
        apply(appliance, new GroupHost(Lan.name(appliance)));
        apply(appliance, new ClosedInterface(Lan.name(appliance), definition, appliance));
        apply(appliance, new OpenInterface(Lan.name(appliance), definition, appliance, List.of(connections)));
    }

    @Test
    void probesForDuplicatesWithTheNicsOwnMac() throws Exception {
        Lan.Capture capture = lan.capture("b", 0);
        apply("b", FREE);
        assertThat(capture.betraying(Lan.MAC, Lan.V4, Lan.V6)).isEmpty();
        assertThat(capture.frames)
                .filteredOn(f -> f[12] == 8 && f[13] == 6)
                .as("ARP probes")
                .hasSize(3);
        assertThat(lan.adapter("b", FREE).inspect(FREE, Lan.call()).get(Lan.V4)).isEqualTo("free");
        assertThat(capture.frames)
                .filteredOn(f -> f[12] == 8 && f[13] == 6)
                .as("a recent result is reused without probing again")
                .hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {Lan.V4 + "/24", Lan.V6 + "/64"})
    void anAddressInUseIsRefusedWithTheMacThatAnswered(String address) throws Exception {
        lan.ip.act(Namespace.named(Lan.A), List.of("addr add " + address + " dev eth0 nodad"), Lan.call());
        String mac = lan.ip
                .link(Namespace.named(Lan.A), "eth0", Lan.call())
                .orElseThrow()
                .mac();
        assertThatThrownBy(() -> apply("b", FREE))
                .hasMessageContaining(
                        Lan.address(address.substring(0, address.indexOf('/'))).getHostAddress())
                .hasMessageContaining(mac);
        lan.ip.act(Namespace.named(Lan.A), List.of("addr del " + address + " dev eth0"), Lan.call());
        apply("b", FREE);
    }

    @Test
    void detectsADuplicateThatUsesTheSameMac() throws Exception {
        open("a");
        assertThatThrownBy(() -> apply("b", FREE)).hasMessageContaining(Lan.MAC);
    }

    @Test
    void theLocalFailoverInterfaceIsNotADuplicate() throws Exception {
        open("b");
        apply("b", FREE);
    }

    @Test
    void anAddressOfTheHostItselfIsADuplicate() throws Exception {
        lan.ip.act(Namespace.named(Lan.B), List.of("addr add " + Lan.V4 + "/32 dev lo"), Lan.call());
        assertThatThrownBy(() -> apply("b", FREE)).hasMessageContaining("by this appliance itself, on lo");
    }

    @Test
    void theDuplicateCheckFailsWithoutCarrier() throws Exception {
        lan.ip.act(Lan.SWITCH, List.of("link set p0b down"), Lan.call());
        assertThatThrownBy(() -> apply("b", FREE)).hasMessageContaining("eth0 has no carrier");
    }

    @Test
    void reportsRespondingAndSilentAddressesOfBothFamilies() throws Exception {
        LifeProbe probe = lan.network("b").probe();
        List<LifeProbe.Finding> found = probe.probe(
                Stream.of("10.77.0.11", "fd77::11", "10.77.0.50", "fd77::50", "10.77.0.12", "192.0.2.1")
                        .map(Lan::address)
                        .toList(),
                Optional.empty(),
                Lan.call());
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
        in(Lan.SWITCH, "nft", oneWay);
        LifeProbe.Finding silent = probeOfA();
        assertThat(silent.answered()).isFalse();
        assertThat(silent.sent()).isEmpty();
        AtomicBoolean over = new AtomicBoolean();
        lan.network("b").probe().listen(silent, over::get);

        await().until(() -> {
            in(Namespace.named(Lan.A), "ping", "-c1", "-W1", "10.77.0.12");
            return probeOfA().sent().isPresent();
        });

        over.set(true);
        in(Lan.SWITCH, "nft", "delete table bridge cut");
        await().until(() -> probeOfA().answered() && probeOfA().sent().isEmpty());
    }

    private LifeProbe.Finding probeOfA() throws HostException {
        return lan.network("b")
                .probe()
                .probe(List.of(Lan.address("10.77.0.11")), Optional.empty(), Lan.call())
                .get(0);
    }

    private void in(Namespace where, String... argv) throws HostException {
        List<String> all = new ArrayList<>(List.of("ip", "netns", "exec", where.toString()));
        all.addAll(List.of(argv));
        lan.exec.run(Lan.call(), all.toArray(String[]::new));
    }

    @Test
    void aNicWithoutCarrierProvesNothing() throws Exception {
        lan.ip.act(Lan.SWITCH, List.of("link set p0b down"), Lan.call());
        LifeProbe.Finding found = lan.network("b")
                .probe()
                .probe(List.of(Lan.address("10.77.0.11")), Optional.empty(), Lan.call())
                .get(0);
        assertThat(found.carrier()).isFalse();
        assertThat(found.detail()).isEqualTo("eth0 has no carrier");
    }

    @Test
    void aDeviceIsForcedWhereNoRouteLeads() throws Exception {
        lan.ip.act(Namespace.named(Lan.A), List.of("addr add 172.31.0.1/24 dev eth0"), Lan.call());
        LifeProbe.Finding found = lan.network("b")
                .probe()
                .probe(List.of(Lan.address("172.31.0.1")), Optional.of("eth0"), Lan.call())
                .get(0);
        assertThat(found.answered()).as(found.detail()).isTrue();
        assertThat(lan.network("b").probe().probe(List.of(), Optional.empty(), Lan.call()))
                .isEmpty();
    }

    @Test
    void probesARoutedAddressByIcmpEcho() throws Exception {
        lan.ip.act(Lan.CLIENT, List.of("addr add 192.0.2.1/32 dev lo"), Lan.call());
        lan.ip.act(Namespace.named(Lan.B), List.of("route add 192.0.2.0/24 via 10.77.0.1"), Lan.call());
        List<LifeProbe.Finding> found = lan.network("b")
                .probe()
                .probe(List.of(Lan.address("192.0.2.1"), Lan.address("192.0.2.9")), Optional.empty(), Lan.call());
        assertThat(found).extracting(LifeProbe.Finding::answered).containsExactly(true, false);
        assertThat(found.get(0).detail()).isEqualTo("ICMP echo routed through eth0: echo reply");
    }
}
