package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Collections;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.WireWatch;
import sfo.testing.LongTest;

/** A group's members change by majority, or by an override if the majority is gone. */
@Tag("I1")
@LongTest
@Execution(ExecutionMode.CONCURRENT)
class MembersIT extends Scenario {
    private static final String CREATE = "group create demo --home a --address 10.77.0.100/24 --gateway 10.77.0.254 -y"
            + " --member a --nic a=eth0 --member b --nic b=eth0";

    private static void assertMembers(Node node, String... names) {
        assertThat(node.sfo.status().group().at("/definition/members"))
                .map(JsonNode::asText)
                .containsExactly(names);
    }

    private static void awaitRemoval(Node node) {
        node.sfo.await("the group is dropped", status -> !status.knowsGroup());
    }

    @Test
    @Tag("I4")
    void replacementOfALostHomeReceivesAllData() {
        create(simulatedHosts().nodes("a", "b", "c"));
        Node c = cluster.node("c");
        cluster.start();
        a.sfo.must(CREATE);
        cluster.createVolumeAndShares("--size 64M");
        cluster.awaitReady(a);
        embedded().write("before");
        embedded().failOver();

        assertThat(b.sfo.expect(3, "group replace demo a c -y").codes()).containsExactly("NO-MAJORITY");
        assertMembers(b, "a", "b");
        b.sfo.must("group replace demo a c -y --override", "a burnt down");
        assertMembers(b, "c", "b");
        assertThat(b.sfo.status().group().path("reasons").toString()).contains("a burnt down");
        b.sfo.must("resolve demo");
        embedded().write("on b");
        cluster.awaitMirrors(b, c);

        WireWatch watch = embedded().watch();
        cluster.start();
        awaitRemoval(a);
        a.sfo.expect(2, "failover demo");
        b.sfo.whenReady("undo demo");
        watch.assertOneAtATime(b, c);
        embedded().assertServes(c, "on b");
        assertThat(c.sfo.status().state()).isIn("NORMAL", "DEGRADED");
    }

    @Test
    void onlyAMajorityReplacesOrRemovesAMember() {
        create(simulatedHosts().nodes("a", "b", "c", "d"));
        Node c = cluster.node("c");
        Node d = cluster.node("d");
        cluster.start();
        a.sfo.must(CREATE + " --member c --nic c=eth0");
        c.sfo.awaitState("STANDING_BY");
        WireWatch watch = embedded().watch();

        embedded().host(c).unplug();
        a.sfo.must("group replace demo c d -y");
        assertMembers(a, "a", "b", "d");
        d.sfo.awaitState("STANDING_BY");
        c.sfo.expect(3, "failover demo");
        cluster.network().heal();
        awaitRemoval(c);

        embedded().host(a).unplug();
        a.sfo.await("both peers are silent", status -> Collections.frequency(status.codes(), "MEMBER-SILENT") == 2);
        assertThat(a.sfo.expect(3, "group remove demo d -y").codes()).containsExactly("NO-MAJORITY");
        cluster.network().heal();
        a.sfo.awaitState("NORMAL");
        a.sfo.must("group remove demo d -y");
        assertMembers(a, "a", "b");
        awaitRemoval(d);
        watch.assertOneAtATime(a);
    }
}
