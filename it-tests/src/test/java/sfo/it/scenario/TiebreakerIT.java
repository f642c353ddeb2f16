package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.testing.Invariants.holdsFor;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.ShareServer;
import sfo.it.cluster.Wait;
import sfo.it.cluster.host.Health;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A pair with a Samba share as its tie-breaker, under a writing client. The client's waits are printed. */
@Tag("I1")
@Tag("I4")
@HostTest
@LongTest
@Execution(CONCURRENT)
@SuppressWarnings("NullAway.Init")
class TiebreakerIT extends Scenario {
    private static final String UNAVAILABLE = "AUTO-FAILOVER-UNAVAILABLE";
    /** Longer than the lease, the probes and a failover together. */
    private static final Duration WATCHED = Duration.ofSeconds(9);

    private ShareServer nas;
    private RunningClient writer;

    private void servePair() throws IOException {
        create(localServers().tools("systemctl", "curl").withTiebreaker().group("--lease 5 --auto-failover on"));
        cluster.real().lab.enableHttp();
        cluster.serve();
        nas = cluster.real().nas();
        Health.awaitReplicaVote(cluster, a);
        writer = cluster.startWriter("records");
        writer.awaitWrite();
    }

    /** The client must write during the fault, which is then repaired. */
    private void survive(String description, Node active, Runnable fault) {
        long since = System.nanoTime();
        fault.run();
        active.sfo.awaitServing();
        writer.awaitWrite();
        System.out.println(description + ": " + writer.report(since));
        lan().heal();
        nas.repair();
        cluster.start();
        cluster.awaitReady(active);
        Health.awaitReplicaVote(cluster, active);
    }

    private void assertStaysOn(Node active) {
        holdsFor(WATCHED, active + " keeps the group", () -> active.sfo.status().serves());
    }

    @Test
    void survivesTheLossOfEitherMemberAndAPartition() throws IOException {
        servePair();
        survive("a power cut of the standby", a, () -> {
            b.cutPower();
            assertStaysOn(a);
            nas.cutPowerAndForget();
            assertStaysOn(a);
        });
        survive("a partition", a, () -> {
            lan().partition(a, b);
            assertStaysOn(a);
            b.sfo.expect(3, "failover demo --accept-loss -y");
        });
        survive("a power cut of the active appliance", b, a::cutPower);
        survive("an isolation", a, () -> lan().isolate(b));
        // This also orphans the markers of all connections, including those that the server had not yet found dead.
        survive("a power cut of the share's server", a, nas::cutPower);
        writer.assertNothingLost();
        Wait.until("only a directory and two markers remain", nas::files, files -> files.size() == 3);
    }

    @Test
    void needsNoShareWhileTheMembersReachEachOther() throws IOException {
        servePair();
        awaitMetric(0);
        survive("a hung share", a, () -> {
            nas.signal("STOP");
            cluster.members().forEach(member -> member.sfo.awaitReason(UNAVAILABLE));
            cluster.members()
                    .forEach(member -> assertThat(member.sfo.check().codes()).contains(UNAVAILABLE));
            awaitMetric(1);
            until(
                    "the alert fires",
                    () -> a.sfo.run("alert list")
                            .json()
                            .findValuesAsText("kind")
                            .contains("AUTO_FAILOVER_UNAVAILABLE"));
        });
        survive("a move without the share", b, () -> {
            nas.cutPower();
            a.sfo.must("share create demo more --nfs --volume tank --client 10.77.0.0/24");
            a.sfo.whenReady("move demo --to b");
        });
        survive("a shutdown of the standby without the share", b, () -> {
            nas.cutPower();
            shutDown(a);
        });
        writer.assertNothingLost();
    }

    private void awaitMetric(int value) {
        until(
                "the metric is " + value,
                () -> a.succeeds(
                        "curl -sSf --noproxy '*' http://127.0.0.1:7802/metrics | grep '^sfo_auto_failover_unavailable{.*} "
                                + value + "'"));
    }

    @Test
    void theStatusGivesTheCommandWhenTwoOfThreeHaveFailed() throws IOException {
        servePair();
        survive("the loss of the share and the standby", a, () -> {
            nas.cutPower();
            b.cutPower();
            followStatus(a, "resume");
        });
        survive("the loss of the share and the active appliance", b, () -> {
            nas.cutPowerAndForget();
            a.cutPower();
            nas.repair();
            holdsFor(WATCHED, "no failover starts", () -> !b.sfo.status().serves());
            followStatus(b, "failover");
        });
        survive("a site power cut after which the standby stays off", b, () -> {
            cluster.members().forEach(Node::cutPower);
            b.start();
            followStatus(b, "resume");
        });
        writer.assertNothingLost();
    }

    private static void followStatus(Node member, String verb) {
        String start = "sfo " + verb + " demo --override";
        String status = member.sfo
                .await(
                        "the status suggests " + start,
                        it -> it.group().toString().contains(start))
                .group()
                .toString();
        System.out.println(member.sfo.client("status").out());
        member.sfo.must(
                status.substring(status.indexOf(start) + 4).replace("\\\"", "").split("[\";,]", 2)[0], "-y");
    }

    @Test
    void allowsDrillsMaintenanceRestartsAndReboots() throws IOException {
        servePair();
        b.sfo.must("drill demo");
        survive("a restart of the active agent", a, () -> {
            a.stopAgent();
            holdsFor(WATCHED, "the address outlives the lease", () -> client().succeeds("ping -c 1 -W 2 " + ADDRESS));
            a.start();
        });
        survive("a restart of the standby's agent", a, () -> {
            b.stopAgent();
            assertStaysOn(a);
        });
        survive("a reboot of the standby", a, () -> shutDown(b));
        survive("a reboot of the active appliance", b, () -> shutDown(a));
        assertThat(b.sfo.must("maintenance on b").codes()).doesNotContain("MAINTENANCE-OUTAGE");
        shutDown(b);
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    /** As a UPS does it: in either order, or both at once. The share's server loses power too. */
    @Test
    void servesAgainAfterAnOrderlyPowerOffOfTheSite() throws IOException {
        servePair();
        for (String first : List.of("the standby", "the active appliance", "both")) {
            Node active = a.sfo.status().serves() ? a : b;
            List<Node> order = first.equals("the standby")
                    ? List.of(cluster.peerOf(active), active)
                    : List.of(active, cluster.peerOf(active));
            (first.equals("both") ? order.parallelStream() : order.stream()).forEach(member -> {
                member.stopAgentForShutdown();
                member.cutPower();
            });
            nas.cutPower();
            cluster.start();
            writer.awaitWrite();
            nas.repair();
            until(
                    "a member serves",
                    () -> a.sfo.status().serves() || b.sfo.status().serves());
            active = a.sfo.status().serves() ? a : b;
            cluster.awaitReady(active);
            Health.awaitReplicaVote(cluster, active);
        }
        writer.assertNothingLost();
    }

    private void shutDown(Node member) {
        member.stopAgentForShutdown();
        member.cutPower();
        assertStaysOn(cluster.peerOf(member));
    }
}
