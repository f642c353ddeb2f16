package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** The built-in mirror hides the sector sizes of its disks from the file system. */
@HostTest
class SectorSizesTest extends Sandbox {
    @ParameterizedTest
    @CsvSource({"512, 4096", "4096, 512"})
    void eitherDiskServesXfs(int sectorOfA, int sectorOfB) throws Exception {
        Volume volume = Samples.volume(
                "v1", MirrorPair.LARGE, Volume.FileSystem.XFS, Map.of("a", disk(sectorOfA), "b", disk(sectorOfB)));
        Claim first = Samples.claim(1, "a");
        Claim second = Samples.claim(2, "b");
        MirrorPair pair = new MirrorPair(this);
        pair.serve(volume, first);
        Files.writeString(pair.a.point().resolve("data/file"), "kept");
        pair.a.unmount(volume, first);
        pair.a.demote(volume, first);
        pair.b.promote(volume, second);
        pair.b.mount(volume, second);
        assertThat(pair.b.point().resolve("data/file")).hasContent("kept");
    }

    private String disk(int sectorBytes) {
        String device = loopDevice("disk-" + sectorBytes, MirrorPair.LARGE);
        run("losetup", "--sector-size", sectorBytes, device);
        return device;
    }
}
