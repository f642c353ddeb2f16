package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.host.AddressWatch;
import sfo.it.cluster.host.HostStorage;
import sfo.it.cluster.host.Journals;
import sfo.it.harness.Reply;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Only one of three members on real networks uses the failover address. {@link ThreeIT} has the refusals. */
@Tag("I1")
@Tag("I7")
@HostTest
@LongTest
class ThreeOnHostsIT extends Scenario {
    private Node c;

    @BeforeEach
    void serveWithThreeMembers() {
        reuse(IsolationLeaseIT.leased().nodes("a", "b", "c"));
        c = cluster.node("c");
        c.sfo.awaitCheck();
    }

    @Test
    void oneOfTwoSimultaneousFailoversWins() {
        AddressWatch watch = AddressWatch.start(cluster);
        a.cutPower();
        CompletableFuture<Reply> onB = b.sfo.begin("failover demo");
        Reply onC = c.sfo.run("failover demo");
        // The two failovers overlap, because each waits for a's lease to expire.
        assertThat(List.of(onB.join().exit(), onC.exit()))
                .as("%s, %s", onB.join(), onC)
                .containsExactlyInAnyOrder(0, 7);
        Node winner = onC.exit() == 0 ? c : b;
        Node loser = onC.exit() == 0 ? b : c;
        until("the winner uses the address", () -> !watch.times(winner).isEmpty());
        assertThat(winner.sfo.status().state()).isEqualTo("FAILED_OVER");

        a.start();
        a.sfo.awaitState("STANDING_BY");
        loser.sfo.awaitState("STANDING_BY");
        cluster.failBack(winner);
        assertThat(watch.times(loser)).isEmpty();
    }

    @Test
    void aLoneSurvivorNeedsAnOverride() {
        a.sfo.must("group set demo --lease off -y");
        AddressWatch watch = AddressWatch.start(cluster);
        c.cutPower();
        a.cutPower();
        b.sfo.refused("NO-MAJORITY", "failover demo");
        assertThat(watch.times(b)).isEmpty();
        b.sfo.must("failover demo --override", "the rack of a and c burnt down");
        Instant opened = Journals.lastIntent(b, "open.");

        cluster.start();
        a.sfo.awaitState("STANDING_BY");
        c.sfo.awaitState("STANDING_BY");
        assertThat(watch.times(b)).isNotEmpty();
        assertThat(watch.times(a)).allMatch(opened::isAfter);
        assertThat(watch.times(c)).isEmpty();
        b.sfo.must("resolve demo");
        cluster.failBack(b);
        a.sfo.must("group set demo --lease 5 -y");
    }

    @Test
    void aSharedDiskFailsOverToAMemberThatWasAddedLater() {
        a.sfo.must("group remove demo c -y");
        a.sfo.must("cdp create demo/disk --size 64M --shared " + HostStorage.sharedDisk(cluster));
        a.sfo.must("group add demo c --nic eth0 -y");
        String file = "/srv/sfo/demo/disk/data/file";
        a.sh("echo kept >" + file + "; sync -f " + file);
        a.sfo.must("backup now");
        a.cutPower();
        c.sfo.whenReady("failover demo --override a-is-off");
        assertThat(c.sh("cat " + file)).isEqualTo("kept\n");

        c.sh("echo written on c >" + file + "; sync -f " + file);
        cluster.start();
        c.sfo.must("resolve demo");
        c.sfo.whenReady("undo demo");
        assertThat(a.sh("cat " + file)).isEqualTo("written on c\n");
        a.sfo.must("cdp destroy demo/disk -y");
    }

    @Test
    void aFailoverIsRefusedWhileTheThirdMemberReachesTheActiveAppliance() {
        a.sfo.must("group set demo --lease off -y");
        AddressWatch watch = AddressWatch.start(cluster);
        lan().partition(a, b);
        b.sfo.expect(3, "failover demo");
        Reply informed =
                b.sfo.awaitDryRun(reply -> reply.out().contains("other members: they received"), "failover demo");
        assertThat(informed.exit()).isEqualTo(3);
        assertThat(informed.codes()).contains("PEER-ALIVE");
        client().sh("ping -c1 -W5 " + ADDRESS);

        cluster.restore();
        assertThat(watch.turns()).containsExactly(a);
        a.sfo.must("group set demo --lease 5 -y");
    }

    @Test
    void theThirdMemberLearnsOfAFailoverFromAnIsolatedAppliance() {
        IsolationLeaseIT.failOverFromIsolated(cluster, () -> {});
        c.sfo.await("b has the claim", status -> status.claimant().equals("b"));
        IsolationLeaseIT.reconnect(cluster);
        cluster.failBack(b);
    }
}
