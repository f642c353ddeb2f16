package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.HostFiles.filesContaining;
import static sfo.it.scenario.HostFiles.secretFile;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Fault;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.host.Health;
import sfo.it.cluster.host.HostStorage;
import sfo.it.harness.Controller;
import sfo.testing.LongTest;

/** Fencing with {@code fence_ipmilan}. */
@Tag("I1")
@LongTest
class FenceIT extends Scenario {
    @Test
    void respondingApplianceIsFencedOnlyOnRequest() throws Exception {
        create(localServers().tools("fence_ipmilan", "ipmitool", "ipmi_sim"));
        configureController();
        cluster.start();
        cluster.createGroup();
        cluster.createVolumeAndShares("--size 96M");
        cluster.awaitMirrors(a, b);
        b.sfo.refused("FENCE-SILENT", "check demo");

        // Add a shared disk, on which only fencing can stop the writes of appliance a.
        a.sfo.must("cdp create demo/disk --size 64M --shared " + HostStorage.sharedDisk(cluster));
        a.sfo.must("share create demo d --nfs --volume disk --client 10.77.0.0/24");
        RunningClient writer = cluster.startWriter(cluster.nfsWriter("d", "records"));
        writer.awaitWrites(20);
        Controller controller = new Controller(a, b, cluster.folder().resolve("controller"));
        try (controller) {
            cluster.awaitReady(a);
            assertThat(b.sfo.text("plan demo")).contains("a is fenced with fence_ipmilan");
            assertThat(b.sfo.text("plugin list")).contains("fence_ipmilan");
            assertThat(b.sfo.refused("PEER-ALIVE", "failover demo").out()).contains("--fence");
            assertThat(a.sfo.status().serves()).isTrue();
            b.sfo.must("failover demo --fence --reason", "a hangs");
            assertThat(a.hasPower()).isFalse();
        }
        writer.awaitWrites(20);
        writer.assertNothingLost();
        assertThat(b.sfo.history().at("/0/dossier/evidence").findValuesAsText("finding"))
                .contains("OFF")
                .doesNotContain("ALIVE");
        assertThat(filesContaining(cluster, Controller.PASSWORD)).containsOnly("b/fence-a", "controller/lan.conf");

        cluster.start();
        b.sfo.whenReady("undo demo");
        assertThat(a.sfo.status().serves()).isTrue();
    }

    @Test
    void leaseReplacesAControllerWithoutPower() throws Exception {
        create(localServers().tools("fence_ipmilan", "ipmitool").automatic());
        configureController();
        cluster.start();
        cluster.createGroup();
        cluster.createVolumeAndShares("--size 96M");
        Health.awaitReplicaVote(cluster, a);
        b.sfo.awaitCheck();
        FailingStorageIT.assertWritesSurvive(cluster, Fault.POWER_CUT, b);
    }

    private void configureController() throws Exception {
        secretFile(b.home().resolve("fence-a"), "passwd=" + Controller.PASSWORD);
        String options = "ip = %s, ipport = %d, username = sfo".formatted(Controller.ADDRESS, Controller.PORT);
        b.addFence(a, "agent = fence_ipmilan, secrets = fence-a, options { " + options + " }");
    }
}
