package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Tree;
import sfo.testing.LongTest;

/** The data directory of b is a small file system that accepts no more writes. */
@Tag("I2")
@Tag("I3")
@LongTest
@Execution(ExecutionMode.CONCURRENT)
class FullDiskIT extends Scenario {
    @BeforeEach
    void serveFromASmallDisk() throws IOException {
        create(simulatedHosts());
        assumeTrue(
                b.succeeds("mount -t tmpfs -o size=24m,nr_inodes=400 tmpfs " + Files.createDirectories(b.data())),
                "mounting a file system needs root");
        cluster.closeAtEnd(() -> b.sh("umount --lazy " + b.data()));
        cluster.serve();
        embedded().write("acknowledged");
    }

    private boolean hasReserve() {
        return Files.exists(b.data().resolve("reserve"));
    }

    /** Writes files of this size until the disk is full, or until the agent frees its reserved space. */
    private void fill(int bytes) {
        until("the agent has a reserve", this::hasReserve);
        try {
            for (int i = 0; i < 10_000 && hasReserve(); i++) {
                Files.write(b.data().resolve("filler-" + i), new byte[bytes]);
            }
        } catch (IOException full) {
            assertThat(full).hasMessageContaining("No space left");
        }
    }

    private void useAllSpace() {
        fill(64 << 10);
        until("the agent has freed its reserve", () -> !hasReserve());
    }

    private void assertFailoverRollsBack(String failingKind) {
        a.cutPower();
        Tree before = embedded().tree(b);
        b.failStep(failingKind, "apply before fail");
        b.sfo.expect(4, "failover demo");
        before.assertRolledBackIn(embedded().tree(b));
        assertThat(embedded().answering()).isEmpty();
        assertThat(b.sfo.status().state()).isEqualTo("STANDING_BY");
    }

    @Test
    void rollbackAndUndoWorkWithoutFreeSpace() {
        useAllSpace();
        assertFailoverRollsBack("smb-server");
        b.sh("rm " + b.data() + "/filler-*");
        b.sfo.must("failover demo");
        embedded().assertServes(b, "acknowledged");

        embedded().prepareUndo();
        embedded().write("on b");
        useAllSpace();
        embedded().assertServes(b, "on b");
        b.sfo.must("undo demo");
        embedded().assertServes(a, "on b");
    }

    @Test
    void agentRefusesAReadOnlyDiskButStartsAndRollsBackWithoutFreeInodes() {
        b.killAgent();
        Tree before = embedded().tree(b);
        b.sh("mount -o remount,ro " + b.data());
        b.start();
        assertThat(b.local().exitCode()).isEqualTo(3);
        assertThat(b.endOfLog())
                .contains(
                        "cannot write to " + b.data() + " (sfo.data)",
                        "Read-only file system",
                        "make the directory writable");
        before.assertUnchangedIn(embedded().tree(b));
        embedded().assertServes(a, "acknowledged");
        b.sh("mount -o remount,rw " + b.data());
        cluster.restore();

        fill(0);
        b.killAgent();
        b.start();
        b.sfo.awaitState("STANDING_BY");
        assertFailoverRollsBack("nfs-server");
    }
}
