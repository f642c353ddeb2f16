package sfo.ops.volume.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.volume.fs.ClaimFile;
import sfo.protocol.json.Json;
import sfo.protocol.model.MirrorState;

/** Mirror records and claim files written by a release are read without losing a field. */
class ReleasedRecordsTest {
    private static final Path RELEASE = Path.of("../it-tests/releases/07dbb01");

    @ParameterizedTest
    @CsvSource({"primary,PRIMARY,a", "secondary,SECONDARY,a", "promoted,PRIMARY,b"})
    void readsAMirrorRecord(String name, MirrorState.Role role, String active) throws Exception {
        MirrorRecord record = new RecordFile("demo", "mirror-" + name, RELEASE).need();
        assertThat(record.role()).isEqualTo(role);
        assertThat(record.claim().appliance()).isEqualTo(active);
        assertThat(Json.text(record)).isEqualTo(Files.readString(RELEASE.resolve("mirror-" + name + ".json")));
    }

    @Test
    void readsAClaimFile(@TempDir Path volume) throws Exception {
        Files.copy(
                RELEASE.resolve("claim"),
                Files.createDirectory(volume.resolve(".sfo")).resolve("claim"));
        assertThat(ClaimFile.read(volume))
                .contains(new RecordFile("demo", "mirror-promoted", RELEASE)
                        .need()
                        .claim());
    }
}
