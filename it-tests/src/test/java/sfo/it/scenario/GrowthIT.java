package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.it.scenario.HostFiles.backingFile;
import static sfo.it.scenario.HostFiles.loopDevice;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.it.harness.Reply;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** Grows volumes and LUNs while a client writes. {@code KernelGrowthIT} covers growing a mounted ext4 file system. */
@Tag("I4")
@LongTest
@Execution(CONCURRENT)
class GrowthIT extends Scenario {
    @BeforeEach
    void serveXfs() {
        serve(localServers().volume("--size 300M --fs xfs"));
    }

    @Test
    void volumesAndLunsGrowAndKeepTheirSizeInAFailover() {
        String first = loopDevice(cluster, 700);
        String second = loopDevice(cluster, 600);
        b.sh("dd if=/dev/urandom of=" + second + " bs=1M seek=500 count=1 conv=fsync");
        String backings = " --backing a=" + first + " --backing b=" + second;
        a.sfo.must("cdp create demo/pool --size 256M --fs btrfs --on-link-loss block" + backings);
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size 16M");
        cluster.awaitMirrors(a, b);
        RunningClient nfs = cluster.startWriter("records");
        RunningClient iscsi = cluster.startWriter(cluster.real().iscsiWriter("vm", 1, false));
        nfs.awaitWrites(20);

        a.sfo.expect(2, "cdp grow tank --size 200M -y");
        assertThat(a.sfo.expect(3, "cdp grow tank --size 900T -y").codes()).containsOnly("BACKING-UNUSABLE");
        assertThat(a.sfo.expect(3, "cdp grow pool --size 700M -y").out()).contains("b: " + second);
        b.sfo.must("cdp grow tank --size 600M --dry-run");
        a.sfo.expect(3, "target grow demo vm --size 400M -y");
        a.sfo.must("cdp grow tank --size 800M --dry-run");
        cluster.nodes().forEach(node -> assertThat(backingFile(node)).hasSize(300L << 20));

        a.sfo.must("cdp grow tank --size +500M -y");
        a.sfo.must("cdp grow pool --size 600M -y");
        a.sfo.must("target grow demo vm --size 400M -y");
        assertThat(mebibytes(a, "tank")).isGreaterThan(700);
        assertThat(mebibytes(a, "pool")).isEqualTo(600);
        assertThat(a.log()).as("no copy was compared").doesNotContain("MiB differ");
        a.sh("cmp -i 500M -n 1M " + first + " " + second);
        nfs.awaitWrites(20);
        iscsi.awaitWrites(20);

        cluster.awaitReady(a);
        cluster.failOverTo(b);
        nfs.awaitWrites(20);
        assertThat(mebibytes(b, "tank")).isGreaterThan(700);
        assertThat(mebibytes(b, "pool")).isEqualTo(600);
        String lun = StockClients.of(cluster).lunUrl("vm", 1);
        assertThat(client().sh("iscsi-readcapacity16 -s " + lun).strip()).isEqualTo("419430400");
        nfs.assertNothingLost();
        iscsi.assertNothingLost();
    }

    @Test
    void growthResumesAfterAnAgentCrashAndAfterAFailover() throws Exception {
        RunningClient writer = cluster.startWriter("records");
        // Interrupt the growth after the primary's storage daemon has stopped, while writes wait for the new daemon to
        // start.
        growUntil("qemu-storage-daemon", "400M");
        a.killAgent();
        a.start();
        until(
                "a finishes the growth",
                () -> !a.sh("ls " + a.data() + "/growing/demo").contains("tank"));
        assertThat(mebibytes(a, "tank")).isGreaterThan(300);
        writer.awaitWrites(20);
        cluster.awaitMirrors(a, b);

        // Interrupt the growth after both copies of the volume have grown, but before the file system has.
        growUntil("xfs_growfs", "600M");
        b.sfo.awaitCheck();
        cluster.failOverTo(b);
        assertThat(mebibytes(b, "tank")).isLessThan(400);
        b.sfo.awaitCheck(check -> check.codes().contains("GROWTH-UNFINISHED"));
        a.start();
        until("b finishes the growth", () -> mebibytes(b, "tank") > 500);
        cluster.failBack(b);
        writer.awaitWrites(20);
        assertThat(mebibytes(a, "tank")).isGreaterThan(500);
        writer.assertNothingLost();
    }

    /** Starts growing the volume on a, makes the first call of {@code tool} hang, and returns once it hangs. */
    private void growUntil(String tool, String size) throws IOException {
        Path tools = Files.createDirectory(cluster.folder().resolve(tool));
        Path reached = tools.resolve("reached");
        Files.writeString(tools.resolve(tool), """
                #!/bin/sh
                [ "$1" != --help ] || exec %s --help
                touch %s
                exec sleep infinity
                """.formatted(Exec.find(tool).orElseThrow(), reached));
        a.sh("chmod 755 " + tools.resolve(tool));
        a.killAgent();
        a.agent.environment.put("PATH", tools + ":" + System.getenv("PATH"));
        cluster.start();
        a.agent.environment.remove("PATH");
        cluster.awaitMirrors(a, b);
        a.sfo.awaitDryRun("cdp grow tank --size " + size);
        CompletableFuture<Reply> growth = a.sfo.begin("cdp grow tank -y --size " + size);
        until("the growth calls " + tool, () -> Files.exists(reached) || growth.isDone());
        assertThat(growth).isNotDone();
    }

    private static long mebibytes(Node node, String volume) {
        String size = node.sh("df -m --output=size /srv/sfo/demo/" + volume + " | tail -n 1");
        return Long.parseLong(size.strip());
    }
}
