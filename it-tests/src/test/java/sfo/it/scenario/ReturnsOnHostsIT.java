package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Status;
import sfo.it.cluster.host.AddressWatch;
import sfo.it.harness.Reply;
import sfo.it.harness.WallClock;
import sfo.testing.LongTest;

/**
 * No matter how a failed appliance returns, it does not use the failover address before the undo, and no write is lost.
 * {@link RebootsIT} has more cases, on simulated hosts.
 */
@Tag("I1")
@Tag("I4")
@Tag("I7")
@LongTest
class ReturnsOnHostsIT extends Scenario {
    @BeforeEach
    void useSharedCluster() {
        reuse(realServers().stepFaults().tools("tcpdump"));
    }

    @Test
    void homeReturnsIsolatedAndThenWithOutdatedJournal() {
        a.killAgent();
        inDataDirectory("cp -a journal ../old-journal");
        a.start();
        cluster.awaitReady(a);
        assertSafeReturn(() -> {
            b.sfo.must("failover demo");
            lan().isolate(a);
            a.start();
            a.sfo.await(
                    "a suggests a resume",
                    s -> s.group().path("waiting").asText().contains("sfo resume demo"));
        });
        assertSafeReturn(() -> {
            b.sfo.must("failover demo");
            inDataDirectory("rm -r journal; mv ../old-journal journal");
            a.start();
        });
    }

    @Test
    void homeReturnsIsolatedWithoutJournal() {
        assertSafeReturn(() -> {
            b.sfo.must("failover demo");
            inDataDirectory("rm -r journal");
            lan().isolate(a);
            a.start();
            a.sfo.await("the agent answers", Status::answers);
            assertThat(a.sfo.text("status")).contains("Waiting for b to respond");
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -1})
    void homeReturnsWithClockAnHourOff(int hours) {
        WallClock.assumePossible();
        assertSafeReturn(() -> {
            b.sfo.must("failover demo");
            a.setClock(Duration.ofHours(hours));
            a.start();
        });
        assertThat(WallClock.isOff(a.sfo.status().json().path("members"))).isTrue();
        a.agent.environment.clear(); // Give the next agent the real clock again.
    }

    @Test
    void homeReturnsDuringFailover() {
        assertSafeReturn(() -> {
            b.failStep("group-host", "hang-ms 8000");
            CompletableFuture<Reply> failover = b.sfo.begin("failover demo");
            until("the failover hangs", () -> !b.hasStepFault("group-host") || failover.isDone());
            a.start();
            assertThat(failover).isNotDone();
            assertThat(failover.join().exit()).as("%s", failover.join()).isZero();
        });
    }

    private void inDataDirectory(String script) {
        Shell.LOCAL.sh("cd " + a.data() + "; " + script);
    }

    /**
     * Powers off appliance a while a client writes, runs the given steps, heals the network, and undoes the failover.
     */
    private void assertSafeReturn(Runnable failOverAndStartHome) {
        RunningClient writer = cluster.startWriter("records-" + System.nanoTime());
        writer.awaitWrites(50);
        AddressWatch address = AddressWatch.start(cluster);
        a.cutPower();
        Instant cut = Instant.now();
        b.sfo.awaitDryRun("failover demo");
        failOverAndStartHome.run();
        lan().heal();
        a.sfo.awaitState("STANDING_BY");
        cluster.awaitAllUp();
        writer.awaitWrites(20);
        cluster.awaitMirrors(b, a);
        b.sfo.awaitDryRun("undo demo");
        assertThat(address.times(b)).anyMatch(cut::isBefore);
        assertThat(address.times(a)).noneMatch(cut::isBefore);

        Instant undo = Instant.now();
        b.sfo.must("undo demo");
        writer.awaitWrites(20);
        cluster.awaitReady(a);
        assertThat(address.times(a)).anyMatch(undo::isBefore);
        writer.assertNothingLost();
    }
}
