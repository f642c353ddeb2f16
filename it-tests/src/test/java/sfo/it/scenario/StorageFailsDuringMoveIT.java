package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.it.cluster.Fault;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.host.Health;
import sfo.it.harness.Reply;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A disk or a storage daemon fails during a move from a to b, while no health probes run. */
@Tag("I2")
@Tag("I4")
@HostTest
@LongTest
@Execution(CONCURRENT)
class StorageFailsDuringMoveIT extends Scenario {
    private static final String MOVE = "move demo --to b -y";

    private RunningClient writer;

    @BeforeEach
    void serveAWriter() {
        serve(localServers().disks(128).automatic());
        Health.awaitReplicaVote(cluster, a);
        Health.awaitHealthy(a);
        writer = cluster.startWriter("records");
        writer.awaitWrite();
    }

    @Test
    void rollsBackWhenTheGiversDaemonHangs() {
        assertThat(moveWith(Fault.STORAGE_DAEMON_HUNG)).returns(4, Reply::exit);
        assertServedBy(a);
    }

    @Test
    void rollsBackWhenTheReceiversDaemonHangs() {
        // Wrap the program, so that the core daemon is frozen when the promotion starts the front-end daemon.
        b.sh("""
                program=$(command -v qemu-storage-daemon); mkdir /run/real; cp $program /run/real
                cat >/run/stopper <<END
                #!/bin/sh
                case "\\$*" in *front.pid*) kill -STOP $(pgrep -f '^qemu-storage-daemon.*/core.pid') ;; esac
                PATH=/run/real:\\$PATH exec qemu-storage-daemon "\\$@"
                END
                chmod +x /run/stopper; mount --bind /run/stopper $program
                """);
        a.sfo.expect(4, MOVE);
        assertServedBy(a);
    }

    /** If the move fails, the automatic handover follows. */
    @ParameterizedTest
    @EnumSource(names = {"DISK_DEAD", "DISK_HUNG"})
    void theStandbyServesWhenTheGiversDiskFails(Fault fault) {
        assertThat(moveWith(fault).exit()).isIn(0, 4, 5);
        assertServedBy(b);
    }

    /**
     * Starts a move, and injects the fault after the interface has gone down but before the unmount. To delay the
     * unmount, smbd is kept stopped until the fault is in place.
     */
    private Reply moveWith(Fault fault) {
        a.sh("pkill -STOP -ox smbd");
        CompletableFuture<Reply> move = a.sfo.begin(MOVE);
        a.sh("while ip -n sfo-demo link show up | grep -q fo0; do :; done");
        fault.inject(cluster, a);
        a.exec("pkill", "-CONT", "-x", "smbd");
        return move.join();
    }

    private void assertServedBy(Node active) {
        active.sfo.awaitServing();
        Health.awaitHealthy(active);
        writer.awaitWrite();
        writer.assertNothingLost();
    }
}
