package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/** What discards and zeros do on the built-in mirror and on LUNs, and the identifiers of LUNs. */
@LongTest
class DiscardsIT extends AdminScenario {
    @BeforeAll
    static void withInitiators() throws Exception {
        Labs.assumePossible("tgtd", "iscsi-inq", "qemu-io");
    }

    /** Below 512 MiB, ext4 uses 1 KiB blocks, and writes are not aligned with the blocks of the backing's file system. */
    @Override
    String volume() {
        try {
            for (String appliance : Lab.APPLIANCES) {
                // A backing file that exists already stays sparse.
                Files.createDirectories(image(appliance).getParent());
                Files.write(image(appliance), new byte[0]);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return "--size 600M";
    }

    @Test
    void aRangeThatTheKernelZeroesReadsAsZerosOnBothReplicas() throws Exception {
        // An unused block at the end of the file system stands in for an inode table.
        String device = shell("a", "losetup --find --show $(losetup -nO BACK-FILE $(findmnt -no SOURCE " + TANK + "))")
                .strip();
        shell("a", "dd if=/dev/urandom of=" + device + " bs=1M seek=598 count=1 oflag=direct conv=fsync");
        String outcome = shell(
                "a",
                "fallocate -p -o 598M -l 1M " + device + " 2>/dev/null && echo zeroed || blkdiscard -fz -o 598M -l 1M "
                        + device);
        shell("a", "sync " + device + "; losetup --detach " + device);
        for (String appliance : List.of("a", "b")) {
            assertThat(shell(
                            appliance,
                            "dd if=" + image(appliance) + " bs=1M skip=598 count=1 iflag=direct | tr -d '\\0' | wc -c"))
                    .as("bytes that are not zero on %s after: %s", appliance, outcome)
                    .isEqualTo("0\n");
        }
        // The loop device may learn only from the first run that discards are refused.
        assertThat(shell("a", "for run in 1 2; do fstrim " + TANK + " 2>&1 || true; done"))
                .contains("not supported");
    }

    @Test
    void spaceIsFreedAndIdentifiersStayAfterAFailover() throws Exception {
        onA("target create demo vm --volume tank --size 32M");
        String identifiers = client("iscsi-inq", "-e", "1", "-c", "131", lun());
        freesSpace("a", List.of("a", "b"));
        assertThat(expect(4, "a", "target create demo big --volume tank --size 560M")
                        .text())
                .contains("not enough space");
        sfo.await("b", "b knows the target", LIMIT, status -> status.toString().contains("luns/vm-1"));

        fail("a", "b");
        mustFailover();
        assertThat(client("iscsi-inq", "-e", "1", "-c", "131", lun())).isEqualTo(identifiers);
        assertThat(shell("b", "TGT_IPC_SOCKET=$(echo /run/sfo*/servers/demo/iscsi)/control tgtadm -m target -o show"))
                .containsPattern("Target \\d{4,5}: ");
        freesSpace("b", List.of("b"));
    }

    private void freesSpace(String active, List<String> replicas) throws Exception {
        client("qemu-io", "-f", "raw", "-c", "write -P 7 0 32M", lun());
        long full = mebibytes(active, image(active).toString());
        client("qemu-io", "-f", "raw", "-d", "unmap", "-c", "discard 0 32M", lun());
        assertThat(mebibytes(active, TANK + "/luns/vm-1")).isLessThanOrEqualTo(1);

        shell(
                active,
                "cd " + TANK + "; sync -f .; dd if=/dev/zero of=zeros bs=1M || true; sync -f .; rm zeros; sync -f .");
        for (String appliance : replicas) {
            assertThat(mebibytes(appliance, image(appliance).toString())).isLessThan(full - 24);
        }
    }

    private long mebibytes(String appliance, String file) throws Exception {
        return Long.parseLong(shell(appliance, "du -m " + file + " | cut -f1").strip());
    }

    private static String lun() {
        return "iscsi://" + Lab.ADDRESS + "/" + IscsiTarget.iqn(Lab.GROUP, "vm") + "/1";
    }

    private String client(String... argv) throws Exception {
        return exec.need(Call.within(LIMIT), lab.atClient(List.of(argv)), "");
    }
}
