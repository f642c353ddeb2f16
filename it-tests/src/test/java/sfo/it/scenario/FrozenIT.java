package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.host.AddressWatch;
import sfo.testing.LongTest;

/** A whole appliance hangs, and continues after its group has failed over. */
@Tag("I1")
@Tag("I7")
@Isolated("a frozen appliance blocks every process that inspects all mounts of this kernel")
@LongTest
class FrozenIT extends Scenario {
    @Test
    void thawedApplianceReleasesTheGroupAndRejoins() {
        serve(realServers().tools("tcpdump"));
        // Add a second volume, to cover volumes that wait for each other when a link breaks.
        a.sfo.must("cdp create demo/log --size 96M");
        cluster.awaitReady(a);
        RunningClient before = cluster.startWriter("before");
        before.awaitWrites(50);
        a.freeze();
        b.sfo.await("the mirror is lost", status -> !status.replicatesAs("SECONDARY"));
        b.sfo.whenReady("failover demo --override", "a hangs and is unplugged");
        before.awaitWrites(20);
        // Stop this client before the thaw. It has no timeout, and would wait forever if the thawed appliance accepted
        // one of its requests.
        before.assertNothingLost();

        AddressWatch address = AddressWatch.start(cluster);
        a.thaw();
        a.sfo.awaitState("STANDING_BY");
        Instant released = Instant.now();
        RunningClient after = cluster.startWriter("after");
        after.awaitWrites(50);
        assertThat(address.times(a)).allMatch(released::isAfter);
        assertThat(address.times(b)).anyMatch(released::isBefore);
        until("the group's namespace is gone", () -> a.sh("ip netns list").isBlank());
        assertThat(a.sh("ps -e -o comm=")).doesNotContain("ganesha", "smbd");
        cluster.awaitAllUp();
        assertThat(a.sfo.status().serves()).isFalse();

        // Use --accept-loss, because a may have accepted unmirrored writes after the thaw.
        cluster.failBack(b, "--accept-loss");
        after.awaitWrites(20);
        after.assertNothingLost();
    }
}
