package sfo.ops.volume.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.ops.volume.fs.ClaimFile;
import sfo.protocol.json.Json;
import sfo.protocol.model.MirrorState;
import sfo.testing.HostTest;
import sfo.testing.Released;

/** Tests that mirror records and claim files from each published release can be read without losing a field. */
class ReleasedRecordsTest {
    private static MirrorRecord record(Released release, String name) throws Exception {
        return new RecordFile("demo", "mirror-" + name, release.fixture("")).need();
    }

    @ParameterizedTest
    @CsvSource({"primary,PRIMARY,a", "secondary,SECONDARY,a", "promoted,PRIMARY,b"})
    void readsAMirrorRecord(String name, MirrorState.Role role, String active) throws Exception {
        for (Released release : Released.values()) {
            MirrorRecord record = record(release, name);
            assertThat(record.role()).isEqualTo(role);
            assertThat(record.claim().appliance()).isEqualTo(active);
            assertThat(Json.text(record)).isEqualTo(Files.readString(release.fixture("mirror-" + name + ".json")));
        }
    }

    /** A marker is found by its file name. After a rename, a disk that lacks writes would count as current. */
    @Test
    void keepsTheNamesOfDrbdMarkers() {
        assertThat(Marker.values())
                .extracting(marker -> marker.extension)
                .contains("detached", "failed-alone", "discardable", "distrusted", "uninitialized");
    }

    @ParameterizedTest
    @EnumSource
    @HostTest
    void readsAClaimFile(Released release, @TempDir Path volume) throws Exception {
        Files.copy(
                release.fixture("claim"),
                Files.createDirectory(volume.resolve(".sfo")).resolve("claim"));
        assertThat(ClaimFile.read(volume)).contains(record(release, "promoted").claim());
    }
}
