package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;
import sfo.ops.volume.SideBySide;
import sfo.protocol.model.Claim;
import sfo.testing.HostTest;

@SideBySide
@HostTest
class ClaimFileTest {
    private static final String FILL = """
            for bytes in 16M 1M 64K 4K 1K; do
                while name=$(mktemp -p $0 fill.XXXXXX) && fallocate -l $bytes $name; do :; done
                sync -f $0
            done
            ! dd if=/dev/urandom of=$0/fill.more bs=4k count=1 conv=fsync
            """;

    private final Exec exec = new Exec();

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs"})
    void aFullVolumeTakesOneClaimAfterTheOther(String type, @TempDir Path folder) throws Exception {
        List<Lack> lacks = Tools.lacks(Map.of("mkfs.xfs", "xfsprogs", "mkfs.btrfs", "btrfs-progs"), true);
        assumeTrue(lacks.isEmpty(), "skipped: this host lacks " + lacks);
        Path point = folder.resolve("tank");
        run("truncate -s 300M $0.disk; mkfs." + type + " -q $0.disk; mount --mkdir -o loop $0.disk $0", point);
        try {
            ClaimFile.write(point, claim(8, "a"));
            for (Claim next : List.of(claim(9, "longer"), claim(10, "a"), claim(11, "b"))) {
                run(FILL, point);
                ClaimFile.write(point, next);
                assertThat(ClaimFile.read(point)).contains(next);
            }
            run("rm $0/fill.*; sync -f $0", point);
            ClaimFile.write(point, claim(12, "a"));
            assertThat(ClaimFile.read(point)).contains(claim(12, "a"));
            assertThat(point.resolve(".sfo").toFile().list()).containsExactly("claim");
        } finally {
            run("umount --lazy $0", point);
        }
    }

    private void run(String script, Path point) throws HostException {
        exec.need(call(), "sh", "-ec", script, point.toString());
    }

    @Test
    void aClaimWithoutItsGenerationIsDamaged(@TempDir Path volume) throws Exception {
        Files.writeString(
                Files.createDirectory(volume.resolve(".sfo")).resolve("claim"), "{\"appliance\":\"a\",\"id\":\"x\"}");
        assertThatThrownBy(() -> ClaimFile.read(volume)).isInstanceOf(HostException.class);
    }
}
