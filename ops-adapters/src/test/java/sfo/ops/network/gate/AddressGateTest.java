package sfo.ops.network.gate;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.ops.network.TestNetwork;
import sfo.testing.HostTest;

/** Tests the address gate of appliance a by probing its addresses from appliance b. */
@HostTest
class AddressGateTest extends Sandbox {
    private static final InetAddress V4 = TestNetwork.address(TestNetwork.V4);
    private static final InetAddress V6 = TestNetwork.address(TestNetwork.V6);

    private final TestNetwork lan = new TestNetwork(this);
    private final Path file = dir.resolve("gate.nft");
    private AddressGate gate = new AddressGate(EXEC, lan.a, file);

    @BeforeEach
    void requireNft() {
        require("nft");
        atEnd(() -> gate.close());
    }

    @Test
    void hostIsSilentOnGatedAddressesUntilTheyAreRemoved() throws Exception {
        keep(V4, V6);
        assignAddresses();
        assertThat(answering()).isEmpty();

        keep(V4);
        until(() -> answering().equals(List.of(V6)));

        keep();
        until(() -> answering().equals(List.of(V4, V6)));
        assertThat(nft("list ruleset")).isEmpty();
        assertThat(file).doesNotExist();
    }

    @Test
    void flushedOrEditedRulesAreRestored() throws Exception {
        keep(V4, V6);
        String rules = nft("list ruleset");
        for (String damage : List.of("flush ruleset", "flush chain inet sfo_addresses out", "flush ruleset")) {
            nft(damage);
            until(() -> nft("list ruleset").equals(rules));
        }
    }

    @Test
    void storedFileClosesTheGateAtBootAndTheNextAgentKeepsIt() throws Exception {
        keep(V4, V6);
        gate.close();
        nft("flush ruleset");
        nft("-f", file.toString());
        assignAddresses();
        assertThat(answering()).isEmpty();

        gate = new AddressGate(EXEC, lan.a, file);
        assertThat(keep(V4, V6)).isEqualTo(new AddressGate.State(Set.of(V4, V6), ""));
        assertThat(answering()).isEmpty();
    }

    @Test
    void addressThatTheHostAlreadyUsesIsNotCutOff() throws Exception {
        InetAddress own = TestNetwork.address("10.77.0.11");
        assertThat(keep(own, V4))
                .isEqualTo(new AddressGate.State(Set.of(V4), "the host itself uses 10.77.0.11/24 on eth0"));
        assertThat(nft("list ruleset")).contains(TestNetwork.V4).doesNotContain("10.77.0.11");

        ip(lan.a, "addr del 10.77.0.11/24 dev eth0");
        assertThat(gate.update(call())).isEqualTo(new AddressGate.State(Set.of(own, V4), ""));
    }

    @Test
    void failureToStoreIsReportedAndTheRulesAreStillLoaded() throws Exception {
        Files.createDirectory(file.resolveSibling("gate.nft.new"));
        assertThat(keep(V4).problem()).startsWith("cannot update " + file);
        assertThat(nft("list ruleset")).contains(TestNetwork.V4);
    }

    private AddressGate.State keep(InetAddress... addresses) {
        gate.keep(Set.of(addresses));
        return gate.update(call());
    }

    private void assignAddresses() throws HostException {
        ip(lan.a, "addr add " + TestNetwork.V4 + "/24 dev eth0", "addr add " + TestNetwork.V6 + "/64 dev eth0 nodad");
    }

    /** The addresses that answer ARP, neighbour discovery or ICMP echo. */
    private List<InetAddress> answering() throws HostException {
        return lan.network("b").probe().probe(List.of(V4, V6), Optional.of("eth0"), call()).stream()
                .filter(LifeProbe.Finding::answered)
                .map(LifeProbe.Finding::address)
                .toList();
    }

    private String nft(String... arguments) {
        return run(in(lan.a), "nft", List.of(arguments));
    }
}
