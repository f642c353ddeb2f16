package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.protocol.model.Claim;
import sfo.testing.HostTest;

@HostTest
class ClaimFileTest extends Sandbox {
    private static final String FILL = """
            for bytes in 16M 1M 64K 4K 1K; do
                while name=$(mktemp -p $0 fill.XXXXXX) && fallocate -l $bytes $name; do :; done
                sync -f $0
            done
            ! dd if=/dev/urandom of=$0/fill.more bs=4k count=1 conv=fsync
            """;

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs"})
    void aFullVolumeTakesOneClaimAfterTheOther(String type) throws Exception {
        require("mkfs." + type);
        Path point = mountNew("tank", type, 300);
        ClaimFile.write(point, claim(8, "a"));
        for (Claim next : List.of(claim(9, "longer"), claim(10, "a"), claim(11, "b"))) {
            sh(FILL, point);
            ClaimFile.write(point, next);
            assertThat(ClaimFile.read(point)).contains(next);
        }
        sh("rm $0/fill.*; sync -f $0", point);
        ClaimFile.write(point, claim(12, "a"));
        assertThat(ClaimFile.read(point)).contains(claim(12, "a"));
        assertThat(point.resolve(".sfo").toFile().list()).containsExactly("claim");
    }

    @Test
    void aClaimWithoutItsGenerationIsDamaged() throws Exception {
        Files.writeString(
                Files.createDirectory(dir.resolve(".sfo")).resolve("claim"), "{\"appliance\":\"a\",\"id\":\"x\"}");
        assertThatThrownBy(() -> ClaimFile.read(dir)).isInstanceOf(HostException.class);
    }
}
