package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.testing.Invariants.holdsFor;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Switch;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/** A pair with default settings, whose active appliance keeps its client but loses its peer and the ping targets. */
@LongTest
@Tag("I1")
@Tag("I4")
class CutOffIT extends Scenario {
    @ParameterizedTest
    @EnumSource
    void aFailoverLosesNoAcknowledgedWrite(Engine engine) {
        serve(realServers().tools("nft").engine(engine).disks(160).volume("--size 128M --fs btrfs"));
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrites(10);

        lan().block(b, Switch.ports(b), "p0client");
        lan().hidePingTargets(a);
        lan().partition(a, b);
        a.sfo.awaitWaiting("paused");
        b.sfo.whenReady("failover demo");
        int acknowledged = writer.count();
        holdsFor(Duration.ofSeconds(5), "a acknowledges nothing", () -> writer.count() == acknowledged);

        lan().heal();
        a.sfo.await("a has released the group", status -> status.claimant().equals("b") && !status.serves());
        writer.awaitWrites(10);
        assertThat(b.sfo.status().serves()).isTrue();
        writer.assertNothingLost();
    }
}
