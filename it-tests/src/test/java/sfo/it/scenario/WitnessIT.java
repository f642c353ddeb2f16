package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** With a witness, both serving under a lease and failing over need two of the three voters. */
@Tag("I1")
@HostTest
@LongTest
class WitnessIT extends Scenario {
    private Node w;

    static boolean hasLease(Status status) {
        return status.answers() && status.waiting().isEmpty();
    }

    @BeforeEach
    void serveWithAWitness() {
        reuse(IsolationLeaseIT.leased().nodes("a", "b", "w"));
        w = cluster.node("w");
    }

    @Test
    void keepsServingWhileOneVoterIsDown() {
        w.killAgent();
        a.sfo.awaitReason("WITNESS-SILENT");
        assertServedForLongerThanTheLease();
        w.start();
        a.sfo.await("w responds", status -> !status.codes().contains("WITNESS-SILENT"));
        b.cutPower();
        a.sfo.awaitReason("MEMBER-SILENT");
        assertServedForLongerThanTheLease();

        // A restarted witness must still vote, although it cannot join the Akka cluster while a member is unreachable.
        w.killAgent();
        a.sfo.awaitReason("WITNESS-SILENT");
        w.start();
        a.sfo.await(
                "w confirms the lease", status -> status.codes().equals(List.of("MEMBER-SILENT")) && hasLease(status));
        assertServedForLongerThanTheLease();
        assertThat(w.sfo.expect(3, "failover demo").out()).contains("w is a witness");
    }

    @Test
    void aFailoverFromAnIsolatedApplianceNeedsTheWitness() {
        IsolationLeaseIT.failOverFromIsolated(cluster, () -> {
            w.killAgent();
            assertThat(b.sfo.expect(3, "failover demo").out()).contains("1 of 3 voters");
            w.start();
            w.sfo.awaitState("WITNESS");
            b.sfo.awaitDryRun("failover demo");
        });
        IsolationLeaseIT.reconnect(cluster);
        cluster.failBack(b);
    }

    @Test
    void quorumSettingsChangeWhileTheGroupIsServed() {
        for (String change : List.of("--no-witness w", "--lease off", "--lease 5", "--witness w")) {
            a.sfo.must("group set demo -y " + change);
            boolean enforced = a.sh("ip netns exec sfo-demo nft list tables").contains("lease_fo0");
            assertThat(enforced).as("a lease after %s", change).isEqualTo(!change.equals("--lease off"));
            client().sh("ping -c1 -W5 " + ADDRESS);
        }
        w.sfo.awaitState("WITNESS");
        assertServedForLongerThanTheLease();
    }

    private void assertServedForLongerThanTheLease() {
        assertThat(client().sh("ping -c9 -i1 -W5 " + ADDRESS)).contains("9 received");
    }
}
