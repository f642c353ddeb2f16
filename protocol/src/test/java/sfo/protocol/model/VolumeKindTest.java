package sfo.protocol.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.json.Json;

class VolumeKindTest {
    @ParameterizedTest
    @CsvSource({
        "'', BuiltIn, true, true",
        "/dev/sdb, BuiltIn, true, true",
        "drbd:r0, Drbd, true, true",
        "shared:/dev/sdc, SharedDisk, false, false",
        "btrfs:/srv/pool/v, Subvolume, true, false",
        "zfs:tank/v, Dataset, true, false"
    })
    void kindIsDerivedFromTheBackingAndNotStored(String backing, String name, boolean replica, boolean blocks) {
        Volume volume = new Volume(
                "v",
                1L << 30,
                Volume.FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                10809,
                Map.of("a", backing));
        VolumeKind kind = volume.kind();
        assertThat(kind.getClass().getSimpleName()).isEqualTo(name);
        assertThat(kind.hasReplica()).isEqualTo(replica);
        assertThat(kind.mirrorsBlocks()).isEqualTo(blocks);
        assertThat(kind.commonBacking().orElse("none")).isEqualTo(name.equals("BuiltIn") ? "none" : backing);
        assertThat(Json.text(volume)).doesNotContain("kind");
    }
}
