package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.cluster.Wait;
import sfo.it.harness.Tree;
import sfo.testing.LongTest;

/** A group is created, served and destroyed. */
@LongTest
class GroupLifeIT extends Scenario {
    @Test
    void destroyedGroupLeavesNothing() {
        create(simulatedHosts());
        b.start();
        b.sfo.await("the agent answers alone", Status::answers);
        b.sfo.expect(2, "check demo");
        cluster.start();
        Tree emptyA = embedded().tree(a);
        Tree emptyB = embedded().tree(b);

        cluster.serve();
        assertThat(a.sfo.run("group create demo -y").exit()).isIn(2, 3);
        embedded().write("soon gone");
        assertThat(emptyA.differences(embedded().tree(a))).isNotEmpty();
        assertThat(a.sfo.run("group destroy demo -y").text()).contains("still has volumes");
        b.sfo.expect(3, "cdp destroy demo/tank -y");
        embedded().assertServes(a, "soon gone");

        destroySharesAndVolume();
        a.sfo.must("group destroy demo -y");
        assertThat(embedded().answering()).isEmpty();
        Wait.until("nothing is left on a", () -> emptyA.differences(embedded().tree(a)), List::isEmpty);
        Wait.until("nothing is left on b", () -> emptyB.differences(embedded().tree(b)), List::isEmpty);
        awaitNoGroup();
        a.sfo.expect(2, "status demo");

        // The name can be used again.
        cluster.serve();
        embedded().awaitNormal();
        assertThat(embedded().answering()).containsExactly(a);

        // A standby that is down during the command drops the group when it returns.
        destroySharesAndVolume();
        b.killAgent();
        a.sfo.must("group destroy demo -y");
        cluster.start();
        awaitNoGroup();
    }

    private void destroySharesAndVolume() {
        a.sfo.must("share destroy demo n --nfs -y");
        a.sfo.must("share destroy demo s --smb -y");
        a.sfo.must("cdp destroy demo/tank -y");
    }

    private void awaitNoGroup() {
        for (Node node : cluster.nodes()) {
            node.sfo.await(
                    "no group exists", status -> status.json().path("groups").isEmpty());
        }
    }
}
