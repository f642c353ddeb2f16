package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.host.HostStorage;
import sfo.testing.LongTest;

/** A disk that both appliances reach is taken over only if the active appliance has released it or is known to be off. */
@Tag("I1")
@Tag("I4")
@LongTest
class SharedDiskIT extends Scenario {
    @Test
    void failoverNeedsAnOverrideButAMoveDoesNot() {
        serve(localServers());
        a.sfo.must("cdp create demo/disk --size 64M --shared " + HostStorage.sharedDisk(cluster));
        a.sfo.must("share create demo d --nfs --volume disk --client 10.77.0.0/24");
        assertThat(a.sfo.expect(2, "cdp disable demo/disk -y").out()).contains("has no mirror");
        RunningClient writer = cluster.startWriter(cluster.nfsWriter("d", "records"));
        writer.awaitWrites(20);

        // The first move is typed on the standby, the second on the active appliance.
        for (Node destination : List.of(b, a)) {
            b.sfo.whenReady("move demo --to " + destination);
            writer.awaitWrites(20);
            assertThat(cluster.nodes())
                    .filteredOn(node -> node.sh("cat /proc/mounts").contains(" /srv/sfo/demo/disk "))
                    .containsExactly(destination);
        }

        cluster.awaitMirrors(a, b);
        b.sfo.awaitCheck(check -> Set.of("DISK-UNGUARDED").containsAll(check.blockers()));
        a.cutPower();
        b.sfo.await("the mirror is lost", status -> !status.replicatesAs("SECONDARY"));
        assertThat(b.sfo.refused("DISK-UNGUARDED", "failover demo").out()).contains("--override");
        b.sfo.must("failover demo --override", "a has no power");
        writer.awaitWrites(20);

        cluster.start();
        b.sfo.whenReady("undo demo");
        cluster.awaitMirrors(a, b);
        writer.awaitWrites(20);
        writer.assertNothingLost();
        assertThat(a.sfo.status().serves()).isTrue();
    }
}
