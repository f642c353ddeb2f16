package sfo.ops.share.durability;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.iscsi.Initiator;
import sfo.ops.share.ServerHost;
import sfo.ops.share.nfs.NfsCreation;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.ServerSettings;
import sfo.testing.HostTest;
import sfo.testing.SimulatedDisk;

/** Counts the flushes that strict durability causes. Each commit of ext4's journal takes two flushes. */
@Tag("I4")
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@HostTest
class FlushCountTest extends ServedDisk {
    private long flushesOf(Runnable work) {
        run("sync", "--file-system", host.volume);
        long before = disk.flushes();
        work.run();

        return disk.flushes() - before;
    }

    private void smb(String commands) {
        assertThat(host.smb("guest", "%", "lcd " + dir + ";" + commands)).doesNotContain("NT_STATUS");
    }

    @Test
    void aNewSmbFileTakesTwoCommits() throws Exception {
        serve("ext4", ServerSettings.DEFAULT);
        sh("echo text >small");
        String puts = IntStream.range(0, 40).mapToObj(n -> "put small " + n).collect(Collectors.joining(";"));

        // Allow some extra flushes: one timestamp in 100 looks as if a client had set it, which causes a third commit.
        assertThat(flushesOf(() -> smb(puts))).isBetween(40 * 4L, 40 * 4L + 16);
    }

    @Test
    void pipelinedSmbWritesShareFlushes() throws Exception {
        serve("ext4", ServerSettings.DEFAULT);
        sh("yes | head -c 8M >large");
        // Split the file into 128 writes. By default, smbclient would send it in one.
        sh(
                "sed -i '/^.global/a smb2 max write = 65536' $0; smbcontrol -s $0 all reload-config",
                host.servers("a").server(host.group, "smb").file("smb.conf"));
        disk.setFlushTime(SimulatedDisk.SLOW_FLUSH.multipliedBy(4));

        assertThat(flushesOf(() -> smb("put large"))).isLessThan(128 / 2);
        assertThat(afterPowerCut("ext4").tree().getOrDefault("large", Map.of()).get(Tree.CONTENT))
                .hasSize(8 << 20);
    }

    @Test
    void parallelSmbClientsShareCommits() throws Exception {
        serve("ext4", ServerSettings.DEFAULT);
        sh("echo text >small");
        disk.setFlushTime(SimulatedDisk.SLOW_FLUSH.multipliedBy(4));
        String clients =
                "cd $0; for n in $(seq 8); do smbclient -s/dev/null -N //$1/guest -c \"$(printf \"put small $n-%s;\" $(seq 10))\" & done; wait";

        assertThat(flushesOf(() -> run(in(host.client), "sh", "-c", clients, dir, ServerHost.ADDRESS)))
                .isLessThan(80 * 3);
        assertThat(afterPowerCut("ext4").tree().values()).hasSize(80).allMatch(file -> file.containsValue("text\n"));
    }

    @Test
    void anIscsiOverwriteTakesOneFlush() throws Exception {
        serve("ext4", ServerSettings.DEFAULT);
        // Slow the flushes down, so that each write gets a new timestamp.
        disk.setFlushTime(SimulatedDisk.SLOW_FLUSH);
        String url = "iscsi://" + ServerHost.ADDRESS + "/" + IscsiTarget.iqn("g1", "vm") + "/1";
        Runnable writes = () ->
                run(in(host.client), "qemu-img", "bench", "-fraw", "-tunsafe", "-w", "-d1", "-c20", "--pattern=7", url);
        writes.run();

        assertThat(flushesOf(writes)).isBetween(20L, 24L);
    }

    @Test
    void aWriteSameTakesNoMoreFlushesForMoreBlocks() throws Exception {
        host.lunBytes = 40 << 20;
        serve("ext4", ServerSettings.DEFAULT);
        try (Initiator initiator = new Initiator(host, "iqn.2024-07.test:one", IscsiTarget.iqn("g1", "vm"))) {
            assertThat(flushesOf(
                            () -> assertThat(initiator.fill((byte) 7, 40 << 11)).isZero()))
                    .isBetween(2L, 4L);
        }
        byte[] expected = new byte[40 << 20];
        Arrays.fill(expected, (byte) 7);
        assertThat(Arrays.mismatch(afterPowerCut("ext4").lun(), expected)).isEqualTo(-1);
    }

    @Test
    void anNfsRequestWithSeveralChangesTakesOneCommit() throws Exception {
        serve("ext4", ServerSettings.DEFAULT);
        try (LibNfs nfs = new LibNfs(host, "/n", 3)) {
            nfs.create("/old");
            assertThat(flushesOf(() -> nfs.call("nfs_rename", "/old", "/new"))).isBetween(1L, 2L);
        }
        try (NfsCreation creation = new NfsCreation(host, "/n")) {
            long before = disk.flushes();
            creation.withAttributes("file", 1234);
            assertThat(disk.flushes() - before).isBetween(1L, 2L);
        }
        assertThat(afterPowerCut("ext4").tree().get("file")).containsEntry("owner", "1234");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs"})
    void aLinksOwnerIsStoredWithoutOtherFilesData(String fileSystem) throws Exception {
        require("mkfs." + fileSystem);
        serve(fileSystem, ServerSettings.DEFAULT);
        try (LibNfs nfs = new LibNfs(host, "/n", 3)) {
            nfs.call("nfs_symlink", "target", "/link");
            Files.writeString(host.volume.resolve("data/other"), "unflushed");
            nfs.call("nfs_lchown", "/link", 1234, 0);
        }

        var tree = afterPowerCut(fileSystem).tree();
        assertThat(tree.get("link")).containsEntry("owner", "1234");
        assertThat(tree.getOrDefault("other", Map.of())).doesNotContainValue("unflushed");
    }

    /** The disk may have dropped its cache, so a second flush that succeeds would prove nothing. */
    @Test
    void anIscsiCommandIsNotAcknowledgedAfterAFailedFlush() throws Exception {
        require("strace");
        serve("ext4", ServerSettings.DEFAULT);
        try (Initiator initiator = new Initiator(host, "iqn.2024-07.test:one", IscsiTarget.iqn("g1", "vm"))) {
            sh("""
                    for pid in $0; do
                        [ "$(cat /proc/$pid/comm)" = tgtd ] || continue
                        strace -f -e trace=fsync -e inject=fsync:error=EIO:when=1 -p $pid >trace 2>&1 &
                        until grep -qs attached trace; do kill -0 $!; sleep 0.1; done
                    done""", String.join(" ", host.processes()));

            assertThat(initiator.fill((byte) 7, 64)).isNotZero();
        }
    }
}
