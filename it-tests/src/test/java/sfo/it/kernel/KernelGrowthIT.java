package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.testing.LongTest;

/** Grows ext4 on DRBD and on the kernel's NBD client, and a LUN of LIO, under writing clients. */
@LongTest
class KernelGrowthIT extends Scenario {
    /**
     * Reads the device in a loop, so that a read is queued while the mirror restarts. From Linux 6.12, a resize waits
     * for such reads.
     */
    private static final String READ_UNTIL_STOPPED = """
            export device=$(findmnt -no SOURCE /srv/sfo/demo/tank)
            setsid --fork flock /run/reading sh -c 'until [ -e /run/stop ]; do
                dd if=$device of=/dev/null iflag=direct bs=4k count=1 status=none; sleep 0.05
            done' >/run/read-errors 2>&1
            """;

    @Test
    void theNewSizesSurviveAMove() {
        create(Machines.withoutDisks().beforeStart(Machines::useKernelNbd));
        Machines.atBoot(cluster, "truncate -s 64M /run/drbd.img; losetup /dev/loop7 /run/drbd.img");
        ManualDrbd.create(cluster, "/dev/loop7");
        cluster.serve();
        a.sfo.must("group set demo --kernel iscsi");
        a.sfo.must("cdp create demo/tank --size 64M");
        a.sfo.must("cdp create demo/db --size 60M --drbd r0");
        a.sfo.must("share create demo n --nfs --volume tank --path data --client 10.77.0.0/24");
        a.sfo.must("target create demo vm --everyone --volume db --size 16M");
        cluster.awaitReady(a);
        assertThat(Machines.mountedDevice(a, TANK)).startsWith("/dev/nbd");
        List<RunningClient> writers = List.of(
                cluster.startWriter("records"),
                cluster.startWriter(cluster.real().iscsiWriter("vm", 1, false)));
        writers.forEach(RunningClient::awaitWrite);

        a.sfo.refused("BACKING-UNUSABLE", "cdp grow db --size 90M -y");
        cluster.members().forEach(member -> member.sh("truncate -s 91M /run/drbd.img; losetup -c /dev/loop7"));
        a.sfo.must("cdp grow db --size 90M -y");
        a.sh(READ_UNTIL_STOPPED);
        a.sfo.must("cdp grow tank --size 128M -y");
        assertThat(a.sh("touch /run/stop; flock /run/reading cat /run/read-errors"))
                .isEmpty();
        a.sfo.must("target grow demo vm --size 32M -y");
        assertGrown(a, writers);

        a.sfo.whenReady("move demo");
        assertGrown(b, writers);
        writers.forEach(RunningClient::assertNothingLost);
    }

    private void assertGrown(Node active, List<RunningClient> writers) {
        writers.forEach(RunningClient::awaitWrite);
        assertThat(Machines.mebibytes(active, "/srv/sfo/demo/db")).isGreaterThan(70);
        assertThat(Machines.mebibytes(active, TANK)).isGreaterThan(100);
        assertThat(client().output(
                                "iscsi-readcapacity16",
                                "-s",
                                StockClients.of(cluster).lunUrl("vm", 1)))
                .contains("33554432");
    }
}
