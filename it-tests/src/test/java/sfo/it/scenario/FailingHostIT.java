package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.testing.Invariants.holdsFor;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.it.cluster.Fault;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.it.cluster.host.Health;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A link, a server, the agent or the system disk of the active appliance fails, on real daemons. */
@Tag("I1")
@HostTest
@LongTest
@Execution(CONCURRENT)
class FailingHostIT extends Scenario {
    @ParameterizedTest
    @EnumSource(names = {"NO_CARRIER", "FRONT_CANNOT_RECEIVE", "AGENT_HUNG"})
    void theStandbyTakesOverAndTheUndoFindsNoSplitBrain(Fault fault) {
        serve(localServers().automatic());
        FailingStorageIT.assertWritesSurvive(cluster, fault, b);
        lan().heal();
        a.signalAgent("CONT");
        Health.awaitReplicaVote(cluster, b);
        b.sfo.whenReady("undo demo -y");
    }

    @Test
    void aLinkFaultThatTheStandbySharesMovesNothing() {
        serve(localServers().automatic());
        Health.awaitReplicaVote(cluster, a);
        long generation = a.sfo.status().generation();
        lan().sh("ip link set p0b down; ip link set p0a down");
        Health.awaitFault(b, "link:fo0");
        holdsFor(
                Duration.ofSeconds(12),
                "a keeps the group",
                () -> a.sfo.status().generation() == generation);
        cluster.members().forEach(lan()::plug);
        Health.awaitHealthy(b);
        assertThat(a.sfo.status().generation()).isEqualTo(generation);
    }

    @Test
    void aPairMovesOverTheStorageNetworkByTheSuggestedCommand() {
        serve(localServers());
        RunningClient writer = cluster.startWriter("records");
        Fault.NO_CARRIER.inject(cluster, a);
        b.sfo.await("a is unreachable", status -> status.membersUp() == 1);
        b.sfo.must(Health.awaitAdvice(b), "-y");
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    @Test
    void replacesEveryKindOfHungServer() {
        serve(localServers().tools("tgtd"));
        a.sfo.must("target create demo t --client 10.77.0.0/24 --volume tank --size 16M");
        Health.awaitHealthy(a);
        String hung = a.sh("for name in smbd ganesha.nfsd tgtd; do pgrep -ox $name; done")
                .strip()
                .replace('\n', ' ');
        a.sh("kill -STOP " + hung);
        Health.awaitFault(b, "server:smb");
        until("the hung servers have ended", () -> !a.succeeds("ps -o stat= -p '" + hung + "' | grep -v Z"));
        Health.awaitHealthy(a);
        assertThat(StockClients.of(cluster).smbError("s", "ls")).isEmpty();
    }

    @Test
    void checkPredictsTheRefusalOfAFailoverFromAStoppedAgent() {
        serve(realServers());
        a.killAgent();
        Health.awaitActiveSilent(b);
        assertThat(b.sfo.expect(3, "check demo").blockers()).contains("PEER-ALIVE");
        b.sfo.refused("PEER-ALIVE", "failover demo -y");
    }

    @Test
    void failsOverAndResumesWhileTheRouterIsDown() {
        serve(realServers());
        RunningClient writer = cluster.startWriter("records");
        lan().sh("ip addr del 10.77.0.254/24 dev br0");
        a.cutPower();
        Health.awaitActiveSilent(b);
        b.sfo.must("failover demo -y --accept-loss --override a-is-off");
        b.sfo.must("resume demo --skip smb:s");
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    @Test
    void clientsWriteAndTheGroupMovesWhileTheSystemDiskIsFull() {
        create(localServers().volume("--size 256M"));
        a.boot();
        a.sh("d=" + a.data() + "; mkfs.ext4 -q -m0 $d.img 400M; mkdir -p $d; mount -o loop $d.img $d");
        cluster.serve();
        String fill = "cat /dev/zero >>" + a.data() + "/log || :";
        until("the agent has noticed the growing log and released its reserve", () -> {
            a.sh(fill);
            return a.sfo.status().codes().contains("DISK-UNWRITABLE") && !a.succeeds("ls " + a.data() + "/reserve");
        });
        a.sh(fill);
        holdsFor(
                Duration.ofSeconds(2),
                "a serves without its reserve",
                () -> a.sfo.status().serves());

        String sum = a.sh("head -c 100M /dev/urandom | tee " + TANK + "/file | md5sum; sync -f " + TANK);
        b.sfo.must("move demo --to b -y");
        assertThat(b.sh("md5sum <" + TANK + "/file")).isEqualTo(sum);
    }
}
