package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.FailingStorageIT.awaitHealthy;

import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.lab.Workload;
import sfo.it.bench.ServedGroup;
import sfo.it.bench.SickSite;
import sfo.it.bench.SickSite.Injury;
import sfo.it.harness.Labs;
import sfo.protocol.control.ExitCode;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A disk or a storage daemon fails during a move from a to b, while no health probes run. */
@Tag("I2")
@Tag("I4")
@HostTest
@LongTest
@Timeout(500)
class StorageFailsDuringMoveIT {
    private static final String MOVE = "move demo --to b -y";

    @BeforeAll
    static void needsRealDaemons() throws Exception {
        Labs.assumePossible("nft", "nbdkit", "nbdfuse");
    }

    private static Workload writing(ServedGroup site) throws Exception {
        awaitHealthy(site, "a");
        Workload client = site.lab.nfsClient("n", "during-a-move", Duration.ofMillis(20));
        client.start();
        return client;
    }

    private static void assertServedBy(String appliance, ServedGroup site, Workload client) throws Exception {
        site.awaitServedBy(appliance);
        awaitHealthy(site, appliance);
        site.needNothingLost(client);
    }

    @Test
    void rollsBackWhenTheGiversDaemonHangs() throws Exception {
        try (SickSite sick = new SickSite(true, "");
                Workload client = writing(sick.site)) {
            sick.site.awaitWrite(client);
            sick.inflictDuringMove(Injury.HUNG_STORAGE_DAEMON);

            assertThat(sick.site.type("a", MOVE).exit()).isEqualTo(ExitCode.ROLLED_BACK.code());

            assertServedBy("a", sick.site, client);
        }
    }

    @Test
    void rollsBackWhenTheReceiversDaemonHangs() throws Exception {
        try (SickSite sick = new SickSite(true, "");
                Workload client = writing(sick.site)) {
            sick.site.awaitWrite(client);
            // The promotion starts a second daemon, the front end. This stops the first one at that moment.
            sick.site.sh("b", """
                    program=$(command -v qemu-storage-daemon); mkdir /run/real; cp $program /run/real
                    cat >/run/stopper <<END
                    #!/bin/sh
                    case "\\$*" in *front.pid*) kill -STOP $(pgrep -f '^qemu-storage-daemon.*/core.pid') ;; esac
                    PATH=/run/real:\\$PATH exec qemu-storage-daemon "\\$@"
                    END
                    chmod +x /run/stopper; mount --bind /run/stopper $program
                    """);

            assertThat(sick.site.type("a", MOVE).exit()).isEqualTo(ExitCode.ROLLED_BACK.code());

            assertServedBy("a", sick.site, client);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"DEAD_DISK", "HUNG_DISK"})
    void theStandbyServesWhenTheGiversDiskFails(Injury injury) throws Exception {
        try (SickSite sick = new SickSite(true, "");
                Workload client = writing(sick.site)) {
            sick.site.awaitWrite(client);
            sick.inflictDuringMove(injury);

            // If the move fails, the automatic handover follows.
            sick.site.type("a", MOVE);

            assertServedBy("b", sick.site, client);
            sick.site.sh("a", "kill -CONT $(cat /run/disk-first/pid)");
        }
    }
}
