package sfo.it.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.harness.Appliance;
import sfo.it.harness.Pair;
import sfo.protocol.json.Json;

/** The current agents boot from the journals, config backups, keys and volumes that a release left on disk. */
@Timeout(240)
class StoredByReleaseIT {
    @TempDir
    Path folder;

    @Test
    void aNormalPairServesAndFailsOver() throws Exception {
        try (Pair pair = Pair.off(folder)) {
            bootAndCompare(pair, "normal", pair.a);
            pair.until("the pair is normal", pair::isNormal);
            assertThat(JsonOutput.fields(pair))
                    .containsAll(Files.readAllLines(Release.FIXTURES.resolve("json-output.txt")));

            pair.cutPower(pair.a);
            pair.b.must("failover", Pair.GROUP);
            assertThat(pair.read("records")).isEqualTo("normal");
        }
    }

    @Test
    void aFailedOverPairServesAndFailsBack() throws Exception {
        try (Pair pair = Pair.off(folder)) {
            bootAndCompare(pair, "failed-over", pair.b);
            pair.until("an undo is possible", pair::mayGoHome);

            pair.b.must("undo", Pair.GROUP);
            assertThat(pair.onTheWire()).containsExactly("a");
            assertThat(pair.read("records")).isEqualTo("failed-over");
        }
    }

    private void bootAndCompare(Pair pair, String state, Appliance active) throws Exception {
        Release.run(List.of(
                "tar",
                "-xzof",
                Release.FIXTURES.resolve(state + ".tar.gz").toAbsolutePath().toString(),
                "-C",
                folder.toString()));
        JsonNode reported = Json.MAPPER.readTree(folder.resolve("reported.json").toFile());
        pair.all.forEach(Appliance::start);
        pair.until(active.name() + " serves again", () -> pair.serves(active));

        assertThat(pair.read("records")).isEqualTo(state);
        assertThat(pair.group(active).path("definition")).isEqualTo(reported.at("/group/definition"));
        assertThat(reported.path("history").findValuesAsText("started"))
                .isNotEmpty()
                .isSubsetOf(active.must("history").json().findValuesAsText("started"));
        pair.until(
                "all config backups are listed",
                () -> active.must("backup", "list")
                        .json()
                        .findValuesAsText("sha256")
                        .containsAll(reported.path("backups").findValuesAsText("sha256")));
        assertThat(reported.path("backups").findValuesAsText("sha256")).isNotEmpty();
        pair.all.forEach(appliance -> appliance.must("backup", "verify"));
    }
}
