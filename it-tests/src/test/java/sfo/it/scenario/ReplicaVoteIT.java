package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.testing.Invariants.holdsFor;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Fault;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.host.Health;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** The replica vote of a pair with a witness, on real daemons. */
@Tag("I4")
@HostTest
@LongTest
@Execution(CONCURRENT)
class ReplicaVoteIT extends Scenario {
    /** Longer than any timeout after which a primary would continue standalone if the replica vote were off. */
    private static final Duration WATCHED = Duration.ofSeconds(16);

    private void serveWithVote(ClusterSpec spec) {
        serve(spec.nodes("a", "b", "w"));
        Health.awaitReplicaVote(cluster, a);
    }

    /** A group that uses fence devices instead of a lease. The devices only record their state, and cut no power. */
    private static ClusterSpec fenced(int delaySeconds) {
        return localServers().tools("fence_dummy").group("--auto-failover on").beforeStart(site -> {
            for (Node member : site.members()) {
                Path state = member.home().resolve("power");
                Unchecked.run(() -> Files.writeString(state, "on"));
                String options = "status_file = \"%s\", delay = %d".formatted(state, delaySeconds);
                site.peerOf(member).addFence(member, "agent = fence_dummy, options { " + options + " }");
            }
        });
    }

    private Node witness() {
        return cluster.node("w");
    }

    @Test
    void aCurrentReplicaIsServedAfterTheSiteLostPower() {
        serveWithVote(realServers().automatic());
        FailingStorageIT.write(a, "kept");
        lan().isolate(a);
        List.of(witness(), b, a).forEach(Node::cutPower);
        witness().start();
        b.start();
        b.sfo.awaitServing();
        assertThat(b.sh("cat " + TANK + "/kept")).isEqualTo("kept\n");
    }

    @Test
    void aReplicaThatMissedAWriteNeedsAcceptLoss() {
        serveWithVote(realServers().automatic());
        long generation = b.sfo.status().generation();
        b.cutPower();
        FailingStorageIT.write(a, "alone");
        a.cutPower();
        witness().cutPower();
        witness().start();
        b.start();
        b.sfo.awaitReason("AUTO-FAILOVER-STOPPED");
        b.sfo.refused("MIRROR-BEHIND", "failover demo");
        assertThat(b.sfo.status().generation()).isEqualTo(generation);
        b.sfo.must("failover demo --accept-loss");
        assertThat(b.sh("ls " + TANK)).doesNotContain("alone");
    }

    @Test
    void anIsolatedApplianceRejoinsAsTheStandby() {
        serveWithVote(realServers().automatic());
        RunningClient writer = cluster.startWriter("records");
        lan().isolate(a);
        long generation = b.sfo.awaitServing().generation();
        holdsFor(WATCHED, "b keeps the group", () -> b.sfo.status().generation() == generation);
        lan().heal();
        Health.awaitReplicaVote(cluster, b);
        assertThat(a.sfo.must("cdp show demo").out()).doesNotContain("kept-");
        b.sfo.must("undo demo -y");
        Health.awaitReplicaVote(cluster, a);
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    @Test
    void aSlowFenceDeviceDoesNotStopTheFailover() {
        serveWithVote(fenced(15));
        FailingStorageIT.assertWritesSurvive(cluster, Fault.POWER_CUT, b);
    }

    @Test
    void writesWaitForTheAgentAndForAMajorityOrAnOverride() {
        serveWithVote(fenced(0));
        Path done = a.home().resolve("written");
        a.killAgent();
        b.cutPower();
        witness().cutPower();
        a.spawn("echo x | dd of=" + TANK + "/held conv=fsync && touch " + done);
        holdsFor(WATCHED, "the write waits without an agent", () -> Files.notExists(done));

        a.start();
        a.sfo.awaitReason("WRITES-HELD");
        a.sfo.expect(3, "resume demo");
        assertThat(done).doesNotExist();
        a.sfo.must("resume demo --override both-are-off");
        until("the write completes", () -> Files.exists(done));
        a.sfo.awaitReason("OVERRIDDEN");
    }

    @Test
    void everydayChangesKeepTheVoteWorking() {
        serveWithVote(realServers().automatic());
        RunningClient writer = cluster.startWriter("records");
        for (String change : List.of("create demo/more --size 300M --fs xfs", "grow more --size 340M", "resync tank")) {
            a.sfo.must("cdp " + change + " -y");
            Health.awaitReplicaVote(cluster, a);
        }
        a.sfo.must("move demo --to b -y");
        Health.awaitReplicaVote(cluster, b);

        a.cutPower();
        FailingStorageIT.write(b, "alone");
        b.sh("dd if=/dev/zero of=/srv/sfo/demo/more/alone count=1 conv=fsync");
        cluster.start();
        Health.awaitReplicaVote(cluster, b);

        b.sfo.must("group set demo --auto-failover off");
        b.sfo.must("group set demo --lease off -y");
        b.sfo.await(
                "no link holds writes",
                status -> status.group().findValuesAsText("hold").equals(List.of("OFF", "OFF")));
        cluster.awaitReady(b);
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    @Test
    void theLastApplianceServesAfterAnOverrideAndTheVotersReturnWithoutLoss() {
        serveWithVote(realServers().automatic());
        long generation = a.sfo.status().generation();
        RunningClient writer = cluster.startWriter("records");
        witness().cutPower();
        for (Node member : cluster.members()) {
            member.sfo.awaitReason("NO-MAJORITY");
            member.sfo.expect(3, "check demo");
        }
        assertThat(a.sfo.run("maintenance on b --dry-run").out()).contains("MAINTENANCE-OUTAGE");

        b.cutPower();
        a.sfo.awaitReason("WRITES-HELD");
        a.sfo.must("resume demo --override both-are-off -y");
        writer.awaitWrite();
        holdsFor(WATCHED, "a renews its lease alone", () -> WitnessIT.hasLease(a.sfo.status()));

        cluster.start();
        Health.awaitReplicaVote(cluster, a);
        assertThat(b.sfo.status().generation()).isEqualTo(generation);
        lan().isolate(a);
        b.sfo.awaitServing();
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    @Test
    void theLastApplianceCanGiveUpTheLease() {
        serveWithVote(realServers().group("--lease 5"));
        RunningClient writer = cluster.startWriter("records");
        witness().cutPower();
        b.cutPower();
        a.sfo.awaitReason("MEMBER-SILENT");
        a.sfo.expect(3, "group set demo --lease off -y");
        a.sfo.must("group set demo --lease off --override both-are-off -y");
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    @Test
    void blockedWritesContinueWhenTheStandbyRebootsOrTheMirrorIsDisabled() {
        serve(realServers().volume("--size 96M --on-link-loss block"));
        RunningClient writer = cluster.startWriter("records");
        b.cutPower();
        a.sfo.awaitSync("BLOCKED");
        b.start();
        writer.awaitWrite();
        cluster.awaitReady(a);

        b.cutPower();
        a.sfo.awaitReason("NOT-SERVED");
        a.sfo.must("cdp disable demo/tank -y");
        writer.awaitWrite();

        b.start();
        b.sfo.awaitState("STANDING_BY");
        a.sfo.must("cdp enable demo/tank -y");
        cluster.awaitReady(a);
        a.sfo.must("move demo --to b -y");
        writer.awaitWrite();
        writer.assertNothingLost();
    }
}
