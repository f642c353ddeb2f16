package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.machine.Tunnels;
import sfo.testing.LongTest;

/** The replica of a managed DRBD volume moves among three members. */
@LongTest
class DrbdSparesIT extends Scenario {
    @Test
    void theReplicaMovesByCommandAndAfterAFailover() {
        moveReplica(Machines.withDisks(32));
    }

    @Test
    void theTunnelFollowsTheReplica() {
        moveReplica(Machines.withDisks(32).tools("wg").beforeStart(Tunnels::enable));
        assertThat(a.sh("wg show all peers").lines()).hasSize(1);
        // Check that DRBD logged no bind error on b, which used one end of the tunnel with a and the other end with c.
        assertThat(b.sh("dmesg | grep drbd")).doesNotContain("bind before");
    }

    private void moveReplica(ClusterSpec machines) {
        serve(machines.nodes("a", "b", "c"));
        Node c = cluster.node("c");
        LocalRecords records = new LocalRecords(TANK);
        a.sfo.must("cdp create demo/tank --engine drbd"
                + Machines.backings(cluster, a.disk().device()));
        records.writeAndVerify(a);
        cluster.awaitReady(a, b);
        // The last iteration moves the replica back to c. By then, the primary no longer tracks c's old replica.
        for (Node standby : List.of(c, b, c)) {
            a.sfo.must("group set demo -y --replica " + standby);
            records.writeAndVerify(a);
            cluster.awaitReady(a, standby);
        }
        assertThat(b.output("drbdadm", "cstate", "sfo-demo.tank")).contains("StandAlone");

        cluster.failOverTo(c);
        records.writeAndVerify(c);
        cluster.awaitMirrors(c, b);
        b.sfo.awaitCheck(check -> check.blockers().equals(List.of("NO-MAJORITY")));

        cluster.start();
        c.sfo.whenReady("undo demo -y");
        records.writeAndVerify(a);
    }
}
