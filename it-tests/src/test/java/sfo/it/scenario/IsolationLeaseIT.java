package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.testing.Invariants.holdsFor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.host.AddressWatch;
import sfo.it.cluster.host.Journals;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** The lease silences an isolated active appliance before its peer takes over, whatever happens to its agent. */
@Tag("I1")
@HostTest
class IsolationLeaseIT extends Scenario {
    static ClusterSpec leased() {
        return localServers().tools("nft", "tcpdump", "ping").withoutVolume().group("--lease 5");
    }

    /**
     * Isolates a while its group keeps sending pings, and fails over to b. Checks that a sends no frame from the
     * failover address once b serves.
     */
    static void failOverFromIsolated(Cluster cluster, Runnable afterIsolation) {
        Node a = cluster.node("a");
        Node b = cluster.node("b");
        AddressWatch watch = AddressWatch.start(cluster);
        a.spawn("exec ip netns exec sfo-demo ping -b -i 0.2 10.77.0.255");
        until("a uses the address", () -> watch.times(a).size() > 10);
        cluster.network().isolate(a);
        Instant cut = Instant.now();
        afterIsolation.run();

        b.sfo.must("failover demo");
        Instant opened = Journals.lastIntent(b, "open.");
        until("b uses the address", () -> !watch.times(b).isEmpty());
        assertThat(watch.times(a)).as("frames during the rest of the lease").anyMatch(cut::isBefore);
        holdsFor(
                Duration.ofSeconds(1),
                "a is silent",
                () -> watch.times(a).stream().allMatch(opened::isAfter));
        assertThat(a.sh("ip -n sfo-demo -br link show fo0")).contains("LOWER_UP");
    }

    /**
     * Heals the network once b has noticed that a is unreachable. Otherwise, b could notice this after the healing but
     * before a's first message arrives, and remove a from the cluster during the test's next step.
     */
    static void reconnect(Cluster cluster) {
        int all = cluster.nodes().size();
        cluster.node("b").sfo.await("a is unreachable", status -> status.membersUp() < all);
        cluster.network().heal();
    }

    @BeforeEach
    void serveWithALease() {
        reuse(leased());
    }

    @Test
    @LongTest
    void anAgentThatKeepsRunning() {
        failOverFromIsolated(cluster, () -> {});
        reconnect(cluster);
        cluster.failBack(b);
    }

    @Test
    @LongTest
    void anAgentThatWasKilled() {
        failOverFromIsolated(cluster, a::killAgent);
        a.start();
        reconnect(cluster);
        cluster.failBack(b);
    }

    @Test
    void memoryPressureCannotPageTheAgentOut() throws IOException {
        assertThat(Files.readString(Path.of("/proc/" + a.local().pid() + "/smaps_rollup")))
                .containsPattern("Locked: +[1-9]\\d{4,} kB");
    }

    @Test
    void anAgentThatIsFrozen() {
        failOverFromIsolated(cluster, () -> a.signalAgent("STOP"));
        a.signalAgent("CONT");
        reconnect(cluster);
        cluster.failBack(b);
    }

    /**
     * The appliance that releases the group cannot know whether the receiver serves, so it waits until the receiver's
     * permit and lease have expired.
     */
    @Test
    @LongTest
    void aReceiverThatIsIsolatedAsItAnnouncesTheAddress() {
        AddressWatch watch = AddressWatch.start(cluster);
        failOverFromIsolated(cluster, () -> {});
        reconnect(cluster);
        cluster.awaitAllUp();
        b.sfo.awaitDryRun("undo demo");

        lan().isolateAfter(a, "arp saddr ip " + ADDRESS + " arp daddr ip " + ADDRESS);
        cluster.expectRollbacks();
        assertThat(b.sfo.expect(5, "undo demo").out()).contains("run: sfo resume demo");
        b.sfo.must("resume demo --reason", "a is off");
        assertThat(watch.times(a)).allMatch(Journals.lastIntent(b, "open.")::isAfter);
        reconnect(cluster);
        cluster.failBack(b);
    }
}
