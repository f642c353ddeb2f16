package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.stream.Stream;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Status;

/** The standby's host before a failover, which a refusal or a rollback must leave unchanged. */
record SurvivorState(Node survivor, NavigableMap<String, NavigableSet<String>> dump) {

    /** Cuts the home's power, and waits until the standby could fail over. */
    static SurvivorState afterPowerCut(Cluster cluster) {
        Node survivor = cluster.peerOf(cluster.home());
        cluster.awaitReady(cluster.home());
        cluster.home().cutPower();
        survivor.sfo.await("the mirror is lost", status -> !status.replicatesAs("SECONDARY"));
        survivor.sfo.awaitDryRun("failover demo");
        return new SurvivorState(survivor, survivor.dump());
    }

    /** @param ignored lines of the host dump to leave out of the comparison */
    void assertRestored(String event, String... ignored) {
        List<String> differences = new ArrayList<>(HostDump.differences(dump, survivor.dump()));
        differences.removeIf(difference -> Stream.of(ignored).anyMatch(line -> difference.endsWith(": " + line)));
        assertThat(differences).as("changes to %s after %s", survivor, event).isEmpty();
        Status status = survivor.sfo.status();
        assertThat(status.claimant()).as(event).isEqualTo("a");
        assertThat(status.state()).as(event).isEqualTo("STANDING_BY");
    }
}
