package sfo.it.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.it.harness.Appliance;
import sfo.it.harness.Pair;
import sfo.protocol.json.Json;
import sfo.testing.Released;

/** The current agents boot from the journals, config backups, keys and volumes that a release left on disk. */
@Timeout(240)
class StoredByReleaseIT {
    @TempDir
    Path folder;

    @ParameterizedTest
    @EnumSource
    void aNormalPairServesAndFailsOver(Released release) throws Exception {
        try (Pair pair = Pair.off(folder)) {
            bootAndCompare(release, pair, "normal", pair.a);
            pair.until("the pair is normal", pair::isNormal);
            assertThat(JsonOutput.fields(pair)).containsAll(Files.readAllLines(release.fixture("json-output.txt")));

            pair.cutPower(pair.a);
            pair.b.must("failover", Pair.GROUP);
            assertThat(pair.read("records")).isEqualTo("normal");
        }
    }

    @ParameterizedTest
    @EnumSource
    void aFailedOverPairServesAndFailsBack(Released release) throws Exception {
        try (Pair pair = Pair.off(folder)) {
            bootAndCompare(release, pair, "failed-over", pair.b);
            pair.until("an undo is possible", pair::mayGoHome);

            pair.b.must("undo", Pair.GROUP);
            assertThat(pair.onTheWire()).containsExactly("a");
            assertThat(pair.read("records")).isEqualTo("failed-over");
        }
    }

    @ParameterizedTest
    @EnumSource(from = "V0_1_0")
    void aGroupWithASpareKeepsFailingOverAutomatically(Released release) throws Exception {
        try (Pair three = Pair.off(folder, "a", "b", "c")) {
            bootAndCompare(release, three, "automatic", three.b);
            Appliance standby = three.appliance("c");
            three.until(
                    "c is ready",
                    () -> three.replicating(standby, "SECONDARY")
                            && standby.sfo("check", Pair.GROUP).exit() == 0);

            three.cutPower(three.b);
            three.until("c serves", () -> three.serves(standby));
            assertThat(three.read("records")).isEqualTo("automatic");
        }
    }

    @ParameterizedTest
    @EnumSource(from = "V0_1_0")
    void anActiveAlertIsKept(Released release) throws Exception {
        try (Pair three = Pair.off(folder, "a", "b", "c")) {
            Fixtures.unpack(release.fixture("automatic.tar.gz"), folder);
            List<String> stored = Json.MAPPER
                    .readTree(three.b.data().resolve("alerts.json").toFile())
                    .findValuesAsText("since");
            assertThat(stored).isNotEmpty();
            Fixtures.enableAlerts(folder, "b");
            three.b.start();
            three.until(
                    "b lists the alert",
                    () -> three.b
                            .sfo("alert", "list")
                            .json()
                            .findValuesAsText("since")
                            .containsAll(stored));
        }
    }

    /** An embedded appliance reads these records, but cannot serve them. */
    @ParameterizedTest
    @EnumSource(from = "V0_1_0")
    void aGroupWithManagedDrbdUsersAndUnitsIsRead(Released release) throws Exception {
        try (Pair pair = Pair.off(folder)) {
            JsonNode reported = Fixtures.unpack(release.fixture("drbd.tar.gz"), folder);
            assertThat(reported.at("/group/definition").toString()).contains("drbd:sfo-demo.tank", "alice", "ledger");
            pair.all.forEach(Appliance::start);
            pair.until("both agents are up", pair::allUp);
            compare(pair, pair.b, reported);
            assertThat(pair.group(pair.a).path("definition")).isEqualTo(reported.at("/group/definition"));
        }
    }

    private void bootAndCompare(Released release, Pair pair, String state, Appliance active) throws Exception {
        JsonNode reported = Fixtures.unpack(release.fixture(state + ".tar.gz"), folder);
        pair.all.forEach(Appliance::start);
        pair.until(active.name() + " serves again", () -> pair.serves(active));

        assertThat(pair.read("records")).isEqualTo(state);
        compare(pair, active, reported);
    }

    private static void compare(Pair pair, Appliance active, JsonNode reported) {
        assertThat(pair.group(active).path("definition")).isEqualTo(reported.at("/group/definition"));
        assertThat(reported.path("history").findValuesAsText("started"))
                .isNotEmpty()
                .isSubsetOf(active.must("history").json().findValuesAsText("started"));
        // Version 0.1.0 can list an expired backup as damaged, without a checksum.
        List<String> checksums = reported.path("backups").findValuesAsText("sha256").stream()
                .filter(sum -> !sum.isEmpty())
                .toList();
        assertThat(checksums).isNotEmpty();
        pair.until(
                "all config backups are listed",
                () -> active.must("backup", "list")
                        .json()
                        .findValuesAsText("sha256")
                        .containsAll(checksums));
        pair.all.forEach(appliance -> appliance.must("backup", "verify"));
    }
}
