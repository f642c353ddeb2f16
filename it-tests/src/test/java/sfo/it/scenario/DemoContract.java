package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.testing.LongTest;

/** The tests that the demo must pass in both modes. */
@ResourceLock(DemoContract.PROCESSORS)
abstract class DemoContract {
    /**
     * A resource lock for tests that each keep two processors busy. Run together, they slow each other down until the
     * product's own timeouts expire.
     */
    static final String PROCESSORS = "processors";

    @TempDir
    Path temporary;

    private final String mode;

    DemoContract(String mode) {
        this.mode = mode;
    }

    private DemoProcess start(String name) throws Exception {
        return DemoProcess.start(temporary, name, "--mode", mode, "--json");
    }

    private void assertSucceeds(DemoProcess demo) throws Exception {
        int exit = demo.awaitExit();
        assertThat(exit).as(demo.output()).isZero();
        JsonNode figures = demo.figures();
        assertThat(figures.path("mode").asText()).isEqualTo(mode);
        assertThat(figures.path("acknowledged_writes").asLong())
                .as(demo.output())
                .isGreaterThan(50);
        assertThat(figures.path("lost_writes").asLong(-1)).as(demo.output()).isZero();
        assertThat(figures.path("checkpoint_equal").asBoolean())
                .as(demo.output())
                .isTrue();
        for (String figure : List.of("failover_ms", "client_outage_ms", "undo_ms", "undo_outage_ms")) {
            assertThat(figures.path(figure).asLong(-1)).as(figure).isPositive();
        }
    }

    @Test
    @LongTest
    void twoConcurrentDemosSucceedAndLeaveNothing() throws Exception {
        try (DemoProcess one = start("one");
                DemoProcess other = start("other")) {
            assertSucceeds(one);
            assertSucceeds(other);
            one.assertNothingLeft();
        }
    }

    /** @param moment the output after which the demo is interrupted */
    final void assertCtrlCLeavesNothing(String moment) throws Exception {
        List<String> before = DemoProcess.networks();
        try (DemoProcess demo = start("interrupted")) {
            demo.awaitOutput(moment);
            demo.interrupt();
            assertThat(demo.awaitExit()).as(demo.output()).isEqualTo(130);
            demo.assertNothingLeft();
            assertThat(DemoProcess.networks()).isEqualTo(before);
        }
    }

    @Test
    void aKilledDemoLeavesNoProcessAndTheNextOneRemovesItsDirectory() throws Exception {
        try (DemoProcess killed = start("killed")) {
            killed.awaitOutput("powering on appliances a and b");
            killed.kill();
            killed.awaitExit();
            assertThat(killed.labDirectories()).hasSize(1);
            try (DemoProcess next = start("next")) {
                next.awaitOutput("powering on appliances a and b");
                assertThat(next.output()).contains("removing the leftovers of a killed lab in " + temporary);
                assertThat(next.labDirectories()).hasSize(1);
                next.interrupt();
                next.awaitExit();
                next.assertNothingLeft();
            }
        }
    }
}
