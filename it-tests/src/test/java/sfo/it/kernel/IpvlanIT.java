package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.machine.LeaseModules;
import sfo.testing.LongTest;

/** Failover interfaces on the kinds of device that the build machine's kernel might not support. */
@LongTest
@Execution(CONCURRENT)
class IpvlanIT extends Scenario {
    @Test
    void adviceForFilteredPortsLeadsToAFailoverAndAnUndo() {
        serve(ownKernels().beforeStart(LeaseModules::install));
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrite();
        for (Node node : List.of(b, a)) {
            lan().filterMacs(node);
            a.sfo.follow(a.sfo.awaitCheck(check -> check.codes().contains("MAC-FILTERED")), "MAC-FILTERED");
            writer.awaitWrite();
        }
        assertThat(a.sfo.text("export demo")).contains("eth0,ipvlan");
        cluster.awaitReady(a);
        assertThat(b.sh("nft list ruleset")).as("the gate").contains(ADDRESS);

        cluster.failOverTo(b);
        writer.awaitWrite();
        cluster.failBack(b);
        writer.awaitWrite();
        writer.assertNothingLost();
        assertThat(a.sh("ip -d -n sfo-demo link show fo0")).contains("ipvlan");
    }

    @Test
    void adapterTestsPass() {
        create(ownKernels().beforeStart(LeaseModules::install));
        a.boot();
        a.sh("modprobe -a ipvlan veth bridge bonding 8021q");
        KernelContractsIT.assertPass(
                a, List.of("network.IpvlanTest", "network.SpanningTreeTest", "network.NicKindsTest"));
    }

    @Test
    void bridgesWithVlansKeepFramesFromTheirGuests() {
        create(ownKernels().beforeStart(LeaseModules::install));
        a.boot();
        a.sh("modprobe -a ipvlan veth bridge 8021q");
        KernelContractsIT.assertPass(a, List.of("network.BridgeKindsTest"));
    }
}
