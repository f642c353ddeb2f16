package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import sfo.testing.LongTest;

/** Negative controls: a failover that rolls back once must fail a scenario. */
@LongTest
class OperatorIT extends Scenario {
    @Test
    void aRollbackFailsTheCommandAndTheScenarioAndIsNoTimeout() {
        serve(simulatedHosts());
        a.cutPower();
        b.failStep("primary-volume", "fail");

        assertThatThrownBy(() -> b.sfo.whenReady("failover demo"))
                .isInstanceOf(AssertionError.class)
                .hasNoCause();
        assertThat(b.sfo.history().size()).isOne();

        b.sfo.whenReady("failover demo");
        assertThatThrownBy(cluster::assertNoUnexpectedRollback).isInstanceOf(AssertionError.class);
    }
}
