package sfo.ops.network.gate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.ops.exec.Exec;
import sfo.ops.network.Lan;
import sfo.ops.network.Namespace;
import sfo.testing.HostTest;

/** The gate on appliance a, as appliance b sees it on the network. */
@Timeout(120)
@ResourceLock("lan")
@HostTest
class AddressGateTest {
    private static final InetAddress V4 = Lan.address(Lan.V4);
    private static final InetAddress V6 = Lan.address(Lan.V6);
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private Lan lan;
    private Path file;
    private AddressGate gate;

    @BeforeEach
    void up(@TempDir Path directory) throws Exception {
        assumeTrue(Exec.find("nft").isPresent(), "skipped: the command nft (apt-get install nftables)");
        lan = new Lan();
        file = directory.resolve("gate.nft");
        gate = new AddressGate(lan.exec, Namespace.named(Lan.A), file);
    }

    @AfterEach
    void down() throws Exception {
        if (lan != null) {
            gate.close();
            lan.close();
        }
    }

    @Test
    void hostIsSilentOnGatedAddressesUntilTheyAreRemoved() throws Exception {
        keep(V4, V6);
        assignAddresses();
        assertThat(answering()).isEmpty();

        keep(V4);
        await().atMost(LIMIT).until(() -> answering().equals(List.of(V6)));

        keep();
        await().atMost(LIMIT).until(() -> answering().equals(List.of(V4, V6)));
        assertThat(nft("list ruleset")).isEmpty();
        assertThat(file).doesNotExist();
    }

    @Test
    void flushedOrEditedRulesAreRestored() throws Exception {
        keep(V4, V6);
        String rules = nft("list ruleset");
        for (String damage : List.of("flush ruleset", "flush chain inet sfo_addresses out", "flush ruleset")) {
            nft(damage);
            await().atMost(LIMIT).until(() -> nft("list ruleset").equals(rules));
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

        gate = new AddressGate(lan.exec, Namespace.named(Lan.A), file);
        assertThat(keep(V4, V6)).isEqualTo(new AddressGate.State(Set.of(V4, V6), ""));
        assertThat(answering()).isEmpty();
    }

    @Test
    void addressThatTheHostAlreadyUsesIsNotCutOff() throws Exception {
        InetAddress own = Lan.address("10.77.0.11");
        assertThat(keep(own, V4))
                .isEqualTo(new AddressGate.State(Set.of(V4), "the host itself uses 10.77.0.11/24 on eth0"));
        assertThat(nft("list ruleset")).contains(Lan.V4).doesNotContain("10.77.0.11");

        lan.act(Namespace.named(Lan.A), List.of("addr del 10.77.0.11/24 dev eth0"), Lan.call());
        assertThat(gate.update(Lan.call())).isEqualTo(new AddressGate.State(Set.of(own, V4), ""));
    }

    @Test
    void manualGateIsLeftAlone() throws Exception {
        nft(Files.readAllLines(Path.of("../agent/systemd/sfo-gate@.service")).stream()
                .filter(line -> line.startsWith("ExecStart="))
                .map(line -> line.substring(line.indexOf('"') + 1, line.lastIndexOf('"')))
                .findFirst()
                .orElseThrow()
                .replace("%i", Lan.V4));
        keep(V4, V6);
        assignAddresses();
        keep();
        await().atMost(LIMIT).until(() -> answering().equals(List.of(V6)));
    }

    @Test
    void failureToStoreIsReportedAndTheRulesAreStillLoaded() throws Exception {
        Files.createDirectory(file.resolveSibling("gate.nft.new"));
        assertThat(keep(V4).problem()).startsWith("cannot update " + file);
        assertThat(nft("list ruleset")).contains(Lan.V4);
    }

    private AddressGate.State keep(InetAddress... addresses) {
        gate.keep(Set.of(addresses));
        return gate.update(Lan.call());
    }

    private void assignAddresses() throws HostException {
        lan.act(
                Namespace.named(Lan.A),
                List.of("addr add " + Lan.V4 + "/24 dev eth0", "addr add " + Lan.V6 + "/64 dev eth0 nodad"),
                Lan.call());
    }

    /** By ARP, neighbour discovery or ICMP echo. */
    private List<InetAddress> answering() throws HostException {
        return lan.network("b").probe().probe(List.of(V4, V6), Optional.of("eth0"), Lan.call()).stream()
                .filter(LifeProbe.Finding::answered)
                .map(LifeProbe.Finding::address)
                .toList();
    }

    private String nft(String... arguments) throws HostException {
        List<String> argv = new ArrayList<>(List.of("ip", "netns", "exec", Lan.A, "nft"));
        argv.addAll(List.of(arguments));
        return lan.exec.need(Lan.call(), argv, "");
    }
}
