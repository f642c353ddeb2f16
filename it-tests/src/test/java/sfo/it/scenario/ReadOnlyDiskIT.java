package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Reply;
import sfo.it.harness.Tree;
import sfo.it.harness.WireWatch;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** The data directory of b's running agent turns read-only, as ext4 does after an error. */
@Tag("I3")
@Tag("I5")
@LongTest
@HostTest
class ReadOnlyDiskIT extends Scenario {
    @Test
    void agentRefusesChangesAndKeepsServing() {
        create(simulatedHosts().tools("mkfs.ext4"));
        b.sh(inHome("mkdir data; truncate -s 64M disk; mkfs.ext4 -q -F disk"));
        assumeTrue(b.succeeds(inHome("mount -o loop disk data")), "mounting an image needs root and loop devices");
        cluster.closeAtEnd(() -> b.sh(inHome("umount --lazy data")));
        cluster.serve();
        standbyRefusesAFailover();
        activeApplianceKeepsServing();
    }

    private void standbyRefusesAFailover() {
        embedded().write("acknowledged");
        turnReadOnly();
        assertRefused("check demo");
        a.cutPower();
        b.sfo.await("a is unreachable", status -> status.membersUp() < 2);
        assertRefused("failover demo");
        assertRefused("failover demo --override off --accept-loss");
        assertThat(embedded().answering()).isEmpty();
        assertThat(b.agentRuns()).isTrue();

        repairAndRestart();
        b.sfo.awaitState("STANDING_BY");
        // --accept-loss is needed, because b could not store the time of a's last response.
        b.sfo.must("failover demo --accept-loss");
        embedded().assertServes(b, "acknowledged");
    }

    private void activeApplianceKeepsServing() {
        embedded().prepareUndo();
        WireWatch watch = embedded().watch();
        turnReadOnly();
        embedded().write("on b");
        assertRefused("undo demo");
        assertRefused("share create demo more --nfs --volume tank --client 10.77.0.0/24");
        assertThat(b.sfo.status().serves()).isTrue();
        assertThat(a.sfo.status().replicatesAs("SECONDARY")).isTrue();

        repairAndRestart();
        b.sfo.await(
                "the group is healthy",
                status -> status.serves() && status.codes().isEmpty());
        watch.assertUninterrupted(b);
        embedded().assertServes(b, "on b");
        cluster.failBack(b);
        embedded().assertServes(a, "on b");
    }

    private String inHome(String script) {
        return "cd " + b.home() + "; " + script;
    }

    private void turnReadOnly() {
        b.sh(inHome("mount -o remount,abort data"));
        until("writes fail", () -> !b.succeeds(inHome("echo >data/probe")));
        b.sfo.awaitReason("DISK-UNWRITABLE");
    }

    private void repairAndRestart() {
        b.killAgent();
        // A mount namespace that another test has created may keep the aborted file system alive, so use a copy.
        b.sh(inHome("umount data; cp disk copy; mv copy disk; e2fsck -fy disk || [ $? = 1 ]; mount -o loop disk data"));
        b.start();
    }

    private void assertRefused(String command) {
        Tree before = embedded().tree(b);
        Reply reply = b.sfo.expect(3, command);
        assertThat(reply.codes()).containsExactly("DISK-UNWRITABLE");
        assertThat(reply.json().at("/reasons/0/text").asText())
                .contains("cannot write to " + b.data(), "Read-only file system");
        before.assertUnchangedIn(embedded().tree(b));
    }
}
