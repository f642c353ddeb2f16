package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.testing.Invariants.holdsFor;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Switch;
import sfo.it.cluster.host.AddressWatch;
import sfo.it.harness.Reply;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/**
 * Partial partitions of real networks. A failover is refused while any channel responds, and one appliance serves after the
 * repair. The faults never affect the client's path.
 */
@Tag("I1")
@HostTest
@LongTest
class PartitionsIT extends Scenario {
    private static final String FROM_A = "ether type ip ether saddr { 02:5f:00:00:00:0b, 02:5f:00:00:01:0b }";

    /** The traffic that b drops, as nftables rules. */
    enum Cut {
        AGENT_PORTS(drop("input", "tcp dport { 7800, 7801 }")
                + drop("input", "tcp sport { 7800, 7801 }")
                + drop("output", "tcp dport { 7800, 7801 }")
                + drop("output", "tcp sport { 7800, 7801 }")),
        CLIENT_NETWORK(dropOn("eth0", "") + drop("output", "oifname eth0")),
        STORAGE_NETWORK(dropOn("eth1", "") + drop("output", "oifname eth1")),
        IP_FROM_A(dropOn("eth0", FROM_A) + dropOn("eth1", FROM_A)),
        IP_TO_A(drop("output", "ip daddr { 10.77.0.11, 10.78.0.11 }"));

        private final String rules;

        Cut(String rules) {
            this.rules = rules;
        }

        private static String drop(String hook, String match) {
            return "table inet cut { chain %s { type filter hook %1$s priority 0; %s drop; }; }\n"
                    .formatted(hook, match);
        }

        private static String dropOn(String nic, String match) {
            return "table netdev cut { chain %s { type filter hook ingress device %1$s priority 0; %s drop; }; }\n"
                    .formatted(nic, match);
        }
    }

    private RunningClient writer;

    @BeforeEach
    void serveAWriter() {
        reuse(localServers().tools("nft", "tcpdump"));
        writer = cluster.startWriter("records-" + System.nanoTime());
    }

    @Test
    void betweenTheAgentsOnly() {
        b.output("nft", Cut.AGENT_PORTS.rules);
        awaitUnreachable();
        assertThat(refusedFailover().codes()).contains("PEER-ALIVE", "ADDRESS-ANSWERS");
        assertThat(a.sfo.check().out()).contains("PORT-BLOCKED", "ufw allow from " + a.address());
        healAndVerify();
    }

    @Test
    void aMirrorsPortThatOnlyTheNextMoveNeeds() {
        a.output("nft", Cut.drop("input", "tcp dport 10809"));
        assertThat(a.sfo.check().out()).contains("PORT-BLOCKED", "port 10809", "ufw allow from " + b.address());
        a.sh("nft delete table inet cut");
        assertThat(a.sfo.check().out()).doesNotContain("PORT-BLOCKED");
    }

    @Test
    void theStorageNetworkOnly() {
        b.output("nft", Cut.STORAGE_NETWORK.rules);
        awaitMirrorLost();
        assertThat(refusedFailover().codes()).contains("PEER-ALIVE", "ADDRESS-ANSWERS");
        healAndVerify();
    }

    @Test
    void theClientNetworkOnly() {
        b.output("nft", Cut.CLIENT_NETWORK.rules);
        awaitUnreachable();
        assertThat(refusedFailover().codes()).contains("PEER-ALIVE");
        healAndVerify();
    }

    @Test
    void theStandbyReceivesArpButNoIp() {
        b.output("nft", Cut.IP_FROM_A.rules);
        awaitUnreachable();
        awaitMirrorLost();
        assertThat(refusedFailover().codes()).contains("ADDRESS-ANSWERS");
        healAndVerify();
    }

    /** Appliance a never receives b's probes, so only its unsolicited traffic shows that it is alive. */
    @Test
    void theActiveApplianceReceivesNothingFromTheStandby() {
        lan().drop(b, Switch.ports(b), Switch.ports(a));
        awaitUnreachable();
        awaitMirrorLost();
        for (int attempt = 0; attempt < 10; attempt++) {
            assertThat(refusedFailover().text()).contains("cannot fail over");
        }
        healAndVerify();
    }

    @Test
    @Tag("I5")
    void aPauseOutlastsTheAgentAndEndsWithAPingTargetOrAnOverride() {
        long began = System.nanoTime();
        lan().hidePingTargets(a);
        holdsFor(
                Duration.ofSeconds(4),
                "the peer is enough",
                () -> a.sfo.status().waiting().isEmpty());
        lan().partition(a, b);
        awaitPause();
        a.killAgent();
        assertWritesWait();
        a.start();
        awaitPause();
        assertWritesWait();

        lan().showPingTargets(a);
        writer.awaitWrites(10);
        assertThat(a.sfo.status().waiting()).isEmpty();

        lan().hidePingTargets(a);
        awaitPause();
        a.sfo.must("resume demo --override", "b is off");
        writer.awaitWrites(10);
        assertThat(writer.errors(began)).isEmpty();
        a.sfo.must("resolve demo");
        healAndVerify();
    }

    private void awaitPause() {
        a.sfo.await("a has paused", status -> status.waiting().contains("sfo resume demo --override"));
    }

    private void assertWritesWait() {
        int acknowledged = writer.count();
        holdsFor(Duration.ofSeconds(3), "no write is acknowledged", () -> writer.count() == acknowledged);
    }

    @ParameterizedTest
    @EnumSource(names = {"STORAGE_NETWORK", "IP_FROM_A", "IP_TO_A"})
    void atARandomMomentOfAnUndo(Cut cut) throws InterruptedException {
        long moment = ThreadLocalRandom.current().nextLong(1200);
        cluster.failOverTo(b);
        a.start();
        cluster.awaitMirrors(b, a);
        b.sfo.awaitDryRun("undo demo");

        AddressWatch watch = AddressWatch.start(cluster);
        CompletableFuture<Reply> undo = b.sfo.begin("undo demo");
        TimeUnit.MILLISECONDS.sleep(moment);
        b.output("nft", cut.rules);
        String outcome = cut + " after " + moment + " ms: " + undo.join();
        b.sh("nft flush ruleset");
        assertThat(undo.join().exit()).as(outcome).isIn(0, 3, 4, 5);
        until(
                "one appliance serves; " + outcome,
                () -> a.sfo.status().serves() != b.sfo.status().serves());
        writer.awaitWrites(10);
        // The address is used by b, then possibly by a, and then by b again if a could not reach the gateway.
        assertThat(watch.turns()).as(outcome).hasSizeLessThanOrEqualTo(3);
        if (b.sfo.status().serves()) {
            cluster.failBack(b);
        }
        healAndVerify();
    }

    /** Each outage is shorter than the liveness probes. */
    @Test
    void bothNetworksFlap() {
        String flap = "for i in $(seq 60); do nft \"$0\"; sleep 0.1; nft flush ruleset; sleep 0.1; done";
        CompletableFuture<String> flapping = CompletableFuture.supplyAsync(
                () -> b.output("sh", "-ec", flap, Cut.CLIENT_NETWORK.rules + Cut.STORAGE_NETWORK.rules));
        while (!flapping.isDone()) {
            assertThat(refusedFailover().codes()).contains("PEER-ALIVE");
        }
        flapping.join();
        healAndVerify();
    }

    /**
     * Before its agent starts, appliance a loads the packet filter as sfo-gate.service does. It then configures the
     * failover address and shares the volume's backing, as its own boot configuration might.
     */
    @Test
    void theHomeBootsWithTheAddressAndTheVolumeInItsOwnConfiguration() {
        // Hand the group to a first, so that a has a promotion to revert while its backing is mounted.
        a.sfo.whenReady("move demo -y --to b");
        cluster.failBack(b);

        cluster.failOverTo(b);
        writer.awaitWrites(10);
        a.boot();
        AddressWatch watch = AddressWatch.start(cluster);
        Path backing = a.data().resolve("mirror/volumes/demo/tank.img");
        a.sh("""
                nft -f %s/gate.nft
                ip addr add %s/24 dev eth0
                mkdir -p /srv/by-fstab /var/lib/samba/private /run/samba
                mount -o loop %s /srv/by-fstab
                printf '[global]\\nmap to guest = Bad User\\n[by-fstab]\\npath = /srv/by-fstab\\nguest ok = yes\\n' >/run/smb.conf
                smbd -D -s /run/smb.conf
                """.formatted(a.data(), ADDRESS, backing));
        until("a shares the backing", () -> sharesAt(a.address()).contains("Disk|by-fstab"));
        a.exec("ping", "-c2", "-W1", "-I", ADDRESS, "10.77.0.254");

        a.start();
        b.sfo.await(
                "the mounted backing is reported",
                status -> status.mirror().path("detail").asText().contains(backing + ", is in use by this host"));
        assertThat(a.sfo.status().serves()).isFalse();
        assertThat(sharesAt(ADDRESS)).contains("Disk|s|").doesNotContain("by-fstab");
        writer.awaitWrites(10);

        a.sh("umount /srv/by-fstab");
        cluster.awaitMirrors(b, a);
        assertThat(a.sfo.check().out()).contains("TAKEN-HERE", "ip addr del " + ADDRESS);
        b.sfo.refused("TAKEN-HERE", "undo demo");
        writer.awaitWrites(10);
        assertThat(watch.times(a)).isEmpty();

        a.sh("ip addr del " + ADDRESS + "/24 dev eth0");
        cluster.failBack(b);
        healAndVerify();
        assertThat(sharesAt(ADDRESS)).contains("Disk|s|").doesNotContain("by-fstab");
        assertThat(sharesAt(a.address())).contains("Disk|by-fstab").doesNotContain("Disk|s|");
    }

    private void awaitUnreachable() {
        b.sfo.await("a is unreachable", status -> status.membersUp() < 2);
    }

    private void awaitMirrorLost() {
        b.sfo.await("the mirror has broken", status -> !status.replicatesAs("SECONDARY"));
    }

    private Reply refusedFailover() {
        Reply refusal = b.sfo.expect(3, "failover demo --accept-loss");
        assertOnlyTheHomeServes();
        return refusal;
    }

    private void assertOnlyTheHomeServes() {
        assertThat(a.sfo.status().serves()).isTrue();
        assertThat(b.sfo.status().serves()).isFalse();
        writer.awaitWrites(10);
    }

    private void healAndVerify() {
        b.sh("nft flush ruleset");
        lan().heal();
        cluster.awaitReady(a);
        assertOnlyTheHomeServes();
        writer.assertNothingLost();
    }

    private String sharesAt(String address) {
        return client().sh("smbclient -s /dev/null -N -g -L " + address + " || :");
    }
}
