package sfo.agent.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Suspension;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Comparison;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.BlockRequest;

/** Only a group's members get the blocks of its volumes. */
class ReplicaRepairsTest {
    private static final Volume TANK = new Volume(
            "tank",
            40L << 20,
            Volume.FileSystem.BTRFS,
            Volume.Mode.SYNCHRONOUS,
            Volume.LinkLoss.SOLO,
            7810,
            Map.of("a", "", "b", ""));
    private static final GroupDefinition GROUP = new GroupDefinition(
                    "g1", 1, "a", List.of("a", "b"), List.of(), List.of(), List.of())
            .withVolumes(List.of(TANK));

    private final byte[] content = new byte[8192];
    private Path image = Path.of("");

    private final Comparison mirror = new Comparison() {
        @Override
        public List<Long> sums(String group, Volume volume, long first, int count, Call call) {
            return List.of();
        }

        @Override
        public Optional<LocalCopy> localCopy(String group, Volume volume) {
            var freeze = new FileSystemFreeze(new Suspension(new Exec(), image.resolveSibling("frozen")), () -> image);
            return Optional.of(new LocalCopy(
                    new Backing(image, volume),
                    image,
                    freeze,
                    new RecordFile(group, volume.name(), image.resolveSibling(""))));
        }
    };

    @BeforeEach
    void writeTheImage(@TempDir Path directory) throws IOException {
        new Random(1).nextBytes(content);
        image = Files.write(directory.resolve("tank.img"), content);
    }

    private Optional<byte[]> read(String caller, String volume, long at, int bytes) throws HostException {
        var request = new BlockRequest("g1", volume, at, bytes);
        return ReplicaRepairs.content("b", bytes, ReplicaRepairs.answer(mirror, Optional.of(GROUP), caller, request));
    }

    @Test
    void memberGetsTheBlocksThatTheDiskCanRead() throws Exception {
        assertThat(read("a", "tank", 4096, 4096).orElseThrow()).isEqualTo(Arrays.copyOfRange(content, 4096, 8192));
        assertThat(read("a", "tank", 8192, 4096)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "w, tank, 0, 4096, w is not known as a member of group g1",
        "a, other, 0, 4096, has no volume other",
        "a, tank, -4096, 4096, within the volume",
        "a, tank, 41943040, 4096, within the volume",
        "a, tank, 9223372036854775807, 4096, within the volume",
        "a, tank, 0, 4194304, at most 2097152 bytes"
    })
    void refusesOtherRequests(String caller, String volume, long at, int bytes, String why) {
        assertThatThrownBy(() -> read(caller, volume, at, bytes)).hasMessageContaining(why);
    }

    @Test
    void truncatedAnswerIsNotTakenForAnUnreadableSector() {
        assertThatThrownBy(() -> ReplicaRepairs.content("b", 4096, new byte[0])).hasMessageContaining("incomplete");
        assertThatThrownBy(() -> ReplicaRepairs.content("b", 4096, new byte[100]))
                .hasMessageContaining("incomplete");
    }
}
