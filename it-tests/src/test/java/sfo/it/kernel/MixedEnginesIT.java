package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Disk;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.it.cluster.machine.FenceDevices;
import sfo.testing.LongTest;

/** A group with one volume on DRBD, and one on the built-in mirror with the kernel's NBD client. */
@LongTest
class MixedEnginesIT extends Scenario {
    @Test
    void aClientGetsNoErrorFromADeadDiskOrAStandbyThatShutsDown() {
        create(Machines.withDisks(64)
                .nodes("a", "b", Cluster.WITNESS)
                .tools("fence_dummy", "systemctl")
                .beforeStart(FenceDevices::install)
                .beforeStart(Machines::useKernelNbd));
        Disk second = a.addDisk("second", 32);
        b.addDisk("second", 32);
        cluster.serve();
        a.sfo.must("cdp create demo/tank --size 60M --engine drbd"
                + Machines.backings(cluster, a.disk().device()));
        a.sfo.must("cdp create demo/vault --size 32M --engine builtin" + Machines.backings(cluster, second.device()));
        a.sfo.must("share create demo n --nfs --volume vault --client 10.77.0.0/24");
        a.sfo.must("group set demo --auto-failover on");
        assertThat(Machines.mountedDevice(a, "/srv/sfo/demo/vault")).startsWith("/dev/nbd");
        RunningClient writer = KernelClient.boot(cluster, 1)
                .mount(Protocol.NFS3, "n", "nolock")
                .start(Program.APPEND);
        awaitProtected();
        long since = System.nanoTime();

        b.stopAgentForShutdown();
        assertThat(a.sfo.status().group().path("mirrors").findValuesAsText("sync"))
                .containsExactly("SOLO", "SOLO");
        b.cutPower();
        LocalRecords records = new LocalRecords(TANK);
        records.writeAndVerify(a);
        System.out.println("shutdown: " + writer.report(since) + "\n" + a.sh("dmesg | grep drbd | tail -n 15"));
        assertThat(a.output("dmesg")).doesNotContain("PingAck did not arrive");
        cluster.start();
        awaitProtected();

        second.failReadsAndWrites();
        b.sfo.awaitServing();
        writer.awaitWrite();
        System.out.println("dead disk: " + writer.report(since));
        assertThat(writer.errors(since)).isEmpty();
        writer.assertNothingLost();
        records.verify(b);
    }

    private void awaitProtected() {
        a.sfo.await("every link holds writes", Status::holdsWrites);
        cluster.awaitReady(a);
    }
}
