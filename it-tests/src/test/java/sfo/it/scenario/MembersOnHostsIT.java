package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A member is replaced under a writing client, with real mirrors and servers. {@link MembersIT} has the other cases. */
@Tag("I1")
@Tag("I4")
@HostTest
@LongTest
class MembersOnHostsIT extends Scenario {
    @Test
    void theMirrorMovesToTheNewMemberWhichThenTakesOver() {
        create(realServers().nodes("a", "b", "c"));
        Node c = cluster.node("c");
        cluster.start();
        a.sfo.must("group create demo --member a --member b --home a --nic a=eth0 --nic b=eth0 -y"
                + " --gateway 10.77.0.254 --address " + ADDRESS + "/24");
        cluster.createVolumeAndShares("--size 96M");
        cluster.awaitMirrors(a, b);
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrites(20);

        a.sfo.must("group replace demo b c -y");
        b.sfo.await("the group is forgotten", status -> !status.knowsGroup());
        cluster.awaitMirrors(a, c);
        var before = c.dump();
        writer.awaitWrites(20);
        b.sfo.expect(2, "failover demo");

        a.cutPower();
        c.sfo.whenReady("failover demo");
        writer.awaitWrites(20);
        a.start();
        cluster.awaitMirrors(c, a);
        c.sfo.whenReady("undo demo");
        cluster.awaitMirrors(a, c);
        writer.awaitWrites(20);
        writer.assertNothingLost();
        assertThat(HostDump.differences(before, c.dump())).isEmpty();
    }
}
