package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.HostFiles.backingFile;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.testing.LongTest;

/**
 * Tests discards and zeroing on the built-in mirror and on LUNs. Also checks that LUN identifiers survive a failover.
 */
@LongTest
class DiscardsIT extends Scenario {
    @Test
    void spaceIsFreedAndIdentifiersStayAfterAFailover() throws Exception {
        // Use 600 MiB. Below 512 MiB, ext4 uses 1 KiB blocks, which are not aligned with the blocks of the backing's
        // file system.
        create(localServers().tools("tgtd", "iscsi-inq", "qemu-io").volume("--size 600M"));
        for (Node node : cluster.nodes()) {
            // Create the backing file in advance, because the agent leaves an existing file sparse.
            Files.createDirectories(backingFile(node).getParent());
            Files.createFile(backingFile(node));
        }
        cluster.serve();
        rangeThatTheKernelZeroesReadsAsZerosOnBothReplicas();

        a.sfo.must("target create demo vm --client 10.77.0.0/24 --size 32M");
        String inquiry = "iscsi-inq -e 1 -c 131 " + StockClients.of(cluster).lunUrl("vm", 1);
        String identifiers = client().sh(inquiry);
        freesSpace(a, List.of(a, b));
        assertThat(a.sfo.expect(4, "target create demo big --client 10.77.0.0/24 --size 560M")
                        .text())
                .contains("not enough space");

        cluster.awaitReady(a);
        cluster.failOverTo(b);
        assertThat(client().sh(inquiry)).isEqualTo(identifiers);
        assertThat(b.sh("TGT_IPC_SOCKET=$(echo /run/sfo*/servers/demo/iscsi)/control tgtadm -m target -o show"))
                .containsPattern("Target \\d{4,5}: ");
        freesSpace(b, List.of(b));
    }

    private void rangeThatTheKernelZeroesReadsAsZerosOnBothReplicas() {
        // An unused block at the end of the file system stands in for an inode table.
        String outcome = a.sh("""
                device=$(losetup --find --show $(losetup -nO BACK-FILE $(findmnt -no SOURCE %s)))
                trap 'losetup --detach $device' EXIT
                dd if=/dev/urandom of=$device bs=1M seek=598 count=1 oflag=direct conv=fsync
                fallocate -p -o 598M -l 1M $device && echo zeroed || blkdiscard -fz -o 598M -l 1M $device
                sync $device
                """.formatted(TANK));
        for (Node node : cluster.nodes()) {
            String read = "dd if=" + backingFile(node) + " bs=1M skip=598 count=1 iflag=direct";
            assertThat(node.sh(read + " | tr -d '\\0' | wc -c"))
                    .as("bytes that are not zero on %s after: %s", node, outcome)
                    .isEqualTo("0\n");
        }
        // Run fstrim twice, because the loop device may learn only during the first run that discards are refused.
        assertThat(a.sh("for run in 1 2; do fstrim " + TANK + " 2>&1 || true; done"))
                .contains("not supported");
    }

    private void freesSpace(Node active, List<Node> replicas) {
        StockClients clients = StockClients.of(cluster);
        assertThat(clients.lunIo("vm", 1, "write -P 7 0 32M")).isTrue();
        long full = mebibytes(active, backingFile(active));
        assertThat(clients.lunIo("vm", 1, "discard 0 32M")).isTrue();
        assertThat(mebibytes(active, Path.of(TANK, "luns/vm-1"))).isGreaterThanOrEqualTo(32);
        active.sh("cd " + TANK + "; dd if=/dev/zero of=zeros bs=1M || true; sync -f .");
        assertThat(clients.lunIo("vm", 1, "write -z 0 32M")).isTrue();
        active.sh("cd " + TANK + "; rm zeros; sync -f .");
        replicas.forEach(node -> assertThat(mebibytes(node, backingFile(node))).isLessThan(full - 24));
    }

    private static long mebibytes(Node node, Path file) {
        return Long.parseLong(node.sh("du -m " + file + " | cut -f1").strip());
    }
}
