package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A mirrored volume in a group of three, under a writing client. */
@Tag("I4")
@HostTest
@LongTest
class SparesIT extends Scenario {
    @Test
    void theReplicaFollowsTwoFailuresAndTheGroupGoesHome() {
        serve(realServers().nodes("a", "b", "c"));
        Node c = cluster.node("c");
        a.sfo.must("cdp create demo/logs --size 300M --fs xfs");
        cluster.awaitReady(a, b);
        RunningClient writer = cluster.startWriter("records");
        assertThat(c.sfo.text("status")).contains("b; spares: c", "not to this spare");
        assertThat(b.sfo.text("group set demo --replica c -y")).contains("c is the standby", "edundancy");
        cluster.awaitReady(a, c);
        a.sfo.must("cdp grow demo/logs --size 340M -y");
        a.sfo.must("group set demo --replica b -y");
        cluster.awaitReady(a, b);

        a.cutPower();
        assertThat(c.sfo.refused("SPARE", "failover demo --accept-loss").out()).contains("on b, run: sfo check demo");
        b.sfo.must("failover demo");
        writer.awaitWrite();
        cluster.awaitMirrors(b, c);
        c.sfo.awaitCheck(check -> check.blockers().equals(List.of("NO-MAJORITY")));
        writer.awaitWrite();

        b.cutPower();
        c.sfo.refused("NO-MAJORITY", "failover demo");
        c.sfo.must("failover demo --override both-are-off");
        writer.awaitWrite();

        b.start();
        cluster.awaitMirrors(c, b);
        cluster.start();
        c.sfo.must("resolve demo");
        c.sfo.awaitDryRun("undo demo");
        assertThat(c.sfo.text("undo demo")).contains("Move the replicas to a");
        cluster.awaitReady(a, c);
        writer.awaitWrite();
        writer.assertNothingLost();

        a.sfo.must("group remove demo c -y");
        cluster.awaitReady(a, b);
        a.sfo.must("group add demo c --nic eth0 -y");
        assertThat(a.sfo.text("status")).contains("b; spares: c");
    }
}
