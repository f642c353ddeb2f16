package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.ops.api.Call;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Disks that are healthy but slow to respond. */
@HostTest
@LongTest
@Execution(CONCURRENT)
class SlowDisksIT extends Scenario {
    @Test
    void aDiskThatSpinsUpIsNoOutage() throws Exception {
        create(localServers().disks(160));
        cluster.real().lab.enableHttp();
        cluster.serve();
        // The write probe assumes that a disk may have spun down after ten idle minutes, and also when the agent
        // starts. Restart the agent to avoid the wait.
        a.stopAgent();
        a.disk().hang();

        a.start();
        a.sfo.await(
                "the probe has waited 6 s",
                status -> status.codes().contains("CHECK-INCOMPLETE")
                        || status.codes().contains("NOT-SERVED"));
        Call spinUp = Call.within(Duration.ofSeconds(20));

        Set<String> codes = new HashSet<>();
        Set<String> texts = new LinkedHashSet<>();
        until("the disk has spun up", () -> {
            for (Status status : List.of(a.sfo.status(), b.sfo.status())) {
                codes.addAll(status.codes());
                texts.addAll(status.group().findValuesAsText("text"));
            }
            return spinUp.left().isZero();
        });
        String alerts = a.sfo.must("alert list").out();
        a.disk().repair();

        assertThat(codes).as(texts::toString).contains("CHECK-INCOMPLETE").doesNotContain("NOT-SERVED");
        assertThat(alerts).doesNotContainIgnoringCase("critical");
        cluster.awaitReady(a);
    }

    @Test
    void aPeerMayTakeLongToPrepareItsReplica() {
        serve(localServers().disks(160).withoutVolume());
        b.disk().hang();
        var creation = a.sfo.begin(
                "cdp create demo/tank --size 128M --backing b=" + b.disk().device());

        Call spinUp = Call.within(Duration.ofSeconds(20));
        until("the disk has spun up", () -> creation.isDone() || spinUp.left().isZero());
        assertThat(creation).isNotDone();
        b.disk().repair();

        assertThat(creation.join().exit()).isZero();
        cluster.awaitMirrors(a, b);
    }
}
