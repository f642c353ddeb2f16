package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.harness.WireWatch;
import sfo.ops.embedded.World;
import sfo.testing.LongTest;

/** An active appliance that was failed over while alive releases the group when it learns of the new claim. */
@Tag("I1")
@Tag("I7")
@LongTest
class LeftBehindIT extends Scenario {
    @BeforeEach
    void serveGroup() {
        reuse(simulatedHosts());
        embedded().write("acknowledged");
    }

    @Test
    void frozenApplianceStandsByWhenItThaws() throws IOException {
        a.freeze();
        // The operator pulls the cable. The agent's port still accepts connections, which counts as a response.
        embedded().world.cutLink("a", World.SWITCH);
        b.sfo.awaitSync("LOST");
        b.sfo.awaitDryRun(reply -> reply.codes().contains("PEER-ALIVE"), "failover demo");
        assertThat(embedded().answering()).isEmpty();

        // The override also needs --accept-loss, because a still responds and may have continued standalone.
        String reason = "a hangs, its cable is pulled";
        assertThat(b.sfo.expect(3, "failover demo --override", reason).codes()).containsExactly("MIRROR-BEHIND");
        b.sfo.must("failover demo --accept-loss --override", reason);
        assertThat(b.sfo.history().toString()).contains(reason);
        embedded().write("on b");

        WireWatch watch = embedded().watch();
        a.thaw();
        a.sfo.awaitState("STANDING_BY");
        Path resources = embedded().world.run("a").resolve("hosts/demo");
        until("a has released all resources", () -> !Files.exists(resources));
        cluster.network().heal();
        cluster.awaitAllUp();
        watch.assertUninterrupted(b);

        assertThat(b.sfo.expect(3, "undo demo").codes()).containsExactly("MIRROR-DIVERGED");
        b.sfo.must("undo demo --accept-loss");
        embedded().assertServes(a, "on b");
    }

    @Test
    void partitionedApplianceServesUntilItLearnsOfTheHigherClaim() {
        cluster.network().partition(a, b);
        b.sfo.whenReady("failover demo --reason", "the room of a is on fire");
        assertThat(a.sfo.status().serves()).isTrue();

        cluster.network().heal();
        Wait.until("only b answers", embedded()::answering, List.of(b)::equals);
        a.sfo.awaitState("STANDING_BY");
        assertThat(b.sfo.status().state()).isEqualTo("FAILED_OVER");
        embedded().assertServes(b, "acknowledged");
    }
}
