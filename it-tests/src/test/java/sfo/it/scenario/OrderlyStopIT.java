package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.testing.Invariants.holdsFor;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.host.Health;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Restarts of the active agent and reboots of the standby, on real daemons. The clients' waits are printed. */
@Tag("I5")
@HostTest
@LongTest
@Execution(CONCURRENT)
class OrderlyStopIT extends Scenario {
    @Test
    void clientsAreServedWhileTheAgentIsStoppedAndTheShortLeaseReturns() {
        serve(realServers().automatic());
        Health.awaitReplicaVote(cluster, a);
        long generation = a.sfo.status().generation();
        RunningClient writer = cluster.startWriter("records");
        long since = System.nanoTime();

        a.stopAgent();
        holdsFor(
                Duration.ofSeconds(8),
                "the address outlives the lease",
                () -> client().succeeds("ping -c 1 -W 2 " + ADDRESS));
        b.sfo.refused("LEASE-EXTENDED", "failover demo -y");
        a.start();
        for (Node voter : cluster.nodes()) {
            voter.sfo.await(
                    "the extension has ended",
                    status -> status.knowsGroup() && !status.codes().contains("LEASE-EXTENDED"));
        }
        cluster.awaitAllUp();
        Health.awaitReplicaVote(cluster, a);
        System.out.println("restart: " + writer.report(since));
        assertThat(b.sfo.status().generation()).isEqualTo(generation);
        assertThat(a.sh("ip netns exec sfo-demo nft list set netdev lease_fo0 open"))
                .containsPattern("timeout [1-5]s");
        writer.assertNothingLost();
    }

    @Test
    void theStandbyTakesOverFromAnAgentThatStaysStopped() {
        serve(realServers().automatic());
        Health.awaitReplicaVote(cluster, a);
        RunningClient writer = cluster.startWriter("records");
        long since = System.nanoTime();

        a.stopAgent();
        b.sfo.awaitReason("LEASE-EXTENDED");

        b.sfo.awaitServing();
        writer.awaitWrite();
        System.out.println("takeover: " + writer.report(since));
        assertThat(a.sh("ip netns exec sfo-demo nft list set netdev lease_fo0 open"))
                .doesNotContain("expires");
        writer.assertNothingLost();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aStandbyHasNoLinksLeftWhenItShutsDown(boolean vote) {
        serve((vote ? realServers().automatic() : realServers()).tools("systemctl"));
        a.sfo.must("cdp create demo/more --size 32M");
        a.sfo.must("share create demo m --nfs --volume more --client 10.77.0.0/24");
        if (vote) {
            Health.awaitReplicaVote(cluster, a);
        }
        cluster.awaitReady(a);
        List<RunningClient> writers =
                List.of(cluster.startWriter("records"), cluster.startWriter(cluster.nfsWriter("m", "records")));
        long since = System.nanoTime();

        b.stopAgentForShutdown();

        assertThat(a.sfo.status().group().path("mirrors").findValuesAsText("sync"))
                .containsExactly("SOLO", "SOLO");
        b.cutPower();
        for (RunningClient writer : writers) {
            writer.awaitWrite();
            System.out.println("shutdown: " + writer.report(since));
        }
        cluster.start();
        cluster.awaitReady(a);
        a.sfo.whenReady("move demo --to b -y");
        writers.forEach(RunningClient::assertNothingLost);
    }
}
