package sfo.it.scenario;

import org.junit.jupiter.api.Test;
import sfo.testing.LongTest;

/** The demo without root. {@link NamespaceDemoIT} also covers mounts, devices and networks. */
@LongTest
class EmbeddedDemoIT extends DemoContract {
    EmbeddedDemoIT() {
        super("embedded");
    }

    @Test
    void ctrlCDuringTheFailoverLeavesNothing() throws Exception {
        assertCtrlCLeavesNothing("sfo failover");
    }
}
