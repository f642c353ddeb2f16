package sfo.it.scenario;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.NamespaceCluster;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

@HostTest
class NamespaceDemoIT extends DemoContract {
    NamespaceDemoIT() {
        super("namespaces");
    }

    @BeforeAll
    static void requireNamespaces() throws Exception {
        NamespaceCluster.assumePossible();
    }

    /** Interrupts the demo during its setup, while clients write, and during the failover. */
    @ParameterizedTest
    @LongTest
    @ValueSource(strings = {"both agents are up", "client started", "sfo failover"})
    void ctrlCLeavesNothing(String moment) throws Exception {
        assertCtrlCLeavesNothing(moment);
    }
}
