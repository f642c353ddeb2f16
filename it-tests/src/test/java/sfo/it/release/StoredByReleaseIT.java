package sfo.it.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import sfo.agent.rules.progress.StoredProgress;
import sfo.it.cluster.EmbeddedCluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.ShareServer;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.StockClients;
import sfo.it.cluster.host.Health;
import sfo.protocol.json.Json;
import sfo.testing.HostTest;
import sfo.testing.LongTest;
import sfo.testing.Released;

/** The current agents boot from the journals, backups, keys, volumes, snapshots and copies that a release left on disk. */
@Execution(ExecutionMode.CONCURRENT)
class StoredByReleaseIT extends Scenario {
    /** One kernel cannot mount two copies of a btrfs file system at once. */
    private static final String SITE_DISKS = "site disks";

    @Test
    void pairOfTheNewestReleaseServesAndFailsOver() throws Exception {
        normalPairServesAndFailsOver(Release.NEWEST);
    }

    @ParameterizedTest
    @MethodSource("sfo.it.release.Release#older")
    @LongTest
    void normalPairServesAndFailsOver(Released release) throws Exception {
        create(simulatedHosts().groupName(Fixtures.GROUP).beforeStart(EmbeddedCluster::useOneAddress));
        assertServesAsReported(a, "normal", unpack(release, "normal"));
        embedded().awaitNormal();
        assertThat(JsonOutput.fields(a, b)).containsAll(Files.readAllLines(release.fixture("json-output.txt")));
        embedded().failOver();
        embedded().assertServes(b, "normal");
    }

    @ParameterizedTest
    @EnumSource
    @LongTest
    void failedOverPairServesAndFailsBack(Released release) throws Exception {
        create(simulatedHosts().groupName(Fixtures.GROUP));
        assertServesAsReported(b, "failed-over", unpack(release, "failed-over"));
        embedded().prepareUndo();
        b.sfo.must("undo web");
        embedded().assertServes(a, "failed-over");
    }

    @ParameterizedTest
    @EnumSource(from = "V0_1_0")
    @LongTest
    void groupWithASpareKeepsItsAlertAndFailsOverAutomatically(Released release) throws Exception {
        create(simulatedHosts().groupName(Fixtures.GROUP).nodes("a", "b", "c"));
        Node c = cluster.node("c");
        JsonNode reported = unpack(release, "automatic");
        List<String> alerts =
                Json.MAPPER.readTree(b.data().resolve("alerts.json").toFile()).findValuesAsText("since");
        assertThat(alerts).isNotEmpty();
        Fixtures.enableAlerts(b);
        b.start();
        until(
                "b lists the alert",
                () -> b.sfo.run("alert list").json().findValuesAsText("since").containsAll(alerts));

        assertServesAsReported(b, "automatic", reported);
        cluster.awaitReady(b, c);
        b.cutPower();
        c.sfo.awaitServing();
        embedded().assertServes(c, "automatic");
    }

    /**
     * Checks only that the stored group is read correctly, because an embedded appliance cannot serve its resources.
     */
    @ParameterizedTest
    @EnumSource(from = "V0_1_0")
    @LongTest
    void groupWithManagedDrbdUsersAndUnitsIsRead(Released release) throws Exception {
        create(simulatedHosts());
        JsonNode reported = unpack(release, "drbd");
        assertThat(reported.at("/group/definition").toString()).contains("drbd:sfo-demo.tank", "alice", "ledger");
        cluster.start();
        assertAsReported(b, reported);
        assertThat(a.sfo.status().group().path("definition")).isEqualTo(reported.at("/group/definition"));
    }

    @ParameterizedTest
    @EnumSource(from = "V0_3_0")
    @HostTest
    @LongTest
    @ResourceLock(SITE_DISKS)
    void snapshotsAreRestoredAndSyncsContinue(Released release) throws Exception {
        create(SiteFixture.spec());
        JsonNode reported = unpack(release, "site");
        cluster.start();
        cluster.awaitReady(a);
        assertAsReported(a, reported);
        SiteFixture.assertServes(cluster, SiteFixture.LATEST);
        JsonNode snapshots = Json.MAPPER.readTree(
                cluster.folder().resolve(SiteFixture.SNAPSHOT_LIST).toFile());
        // Sizes are measured, not stored, and change when the images are archived as sparse files.
        snapshots.forEach(snapshot -> ((ObjectNode) snapshot).remove("bytes"));
        JsonNode listed = a.sfo.must("snapshot list").json();
        snapshots
                .get(0)
                .fieldNames()
                .forEachRemaining(
                        field -> assertThat(listed.findValues(field)).as(field).isEqualTo(snapshots.findValues(field)));

        a.sfo.must("snapshot restore tank before-restore-1 -y");
        assertThat(a.output("cat", TANK + "/data/file")).isEqualTo("" + SiteFixture.COPIED);
        SiteFixture.onEachVolume(a, "snapshot restore %s monday -y");
        SiteFixture.assertServes(cluster, SiteFixture.MONDAY);
        SiteFixture.mountVault(cluster);
        SiteFixture.onEachVolume(a, "auto run %s");
    }

    @ParameterizedTest
    @EnumSource(from = "V0_3_0")
    @HostTest
    @LongTest
    @ResourceLock(SITE_DISKS)
    void siteIsRebuiltFromItsOffSiteCopies(Released release) throws Exception {
        create(SiteFixture.spec());
        JsonNode before = unpack(release, "site").at("/group/definition");
        Shell.LOCAL.output("rm", "-r", a.data().toString(), b.data().toString());
        cluster.start();
        SiteFixture.mountVault(cluster);
        a.sfo.must("restore demo -y --disable-jobs --from " + SiteFixture.VAULT + "/tank");
        SiteFixture.assertServes(cluster, SiteFixture.COPIED);
        JsonNode restored = a.sfo.status().group().path("definition");
        for (String part : List.of("shares", "targets", "users", "servers")) {
            assertThat(restored.path(part)).as(part).isNotEmpty().isEqualTo(before.path(part));
        }
        assertThat(restored.findValues("destination")).hasSize(2).isEqualTo(before.findValues("destination"));
    }

    @ParameterizedTest
    @EnumSource(from = "V0_4_0")
    @HostTest
    @LongTest
    @ResourceLock(SITE_DISKS)
    void anEarlierStateOfEachOffSiteCopyIsRestored(Released release) throws Exception {
        create(SiteFixture.spec());
        unpack(release, "site");
        cluster.start();
        cluster.awaitReady(a);
        SiteFixture.mountVault(cluster);
        restoreFirstState("tank", SiteFixture.VAULT + "/tank");
        restoreFirstState("docs", "btrfs://" + SiteFixture.VAULT + "/docs");
        SiteFixture.assertServes(cluster, SiteFixture.MONDAY);
    }

    private void restoreFirstState(String volume, String copy) {
        List<String> states =
                a.sfo.must("restore demo --list --from " + copy).json().findValuesAsText("name");
        assertThat(states).hasSize(2);
        a.sfo.must("snapshot restore demo/" + volume + " -y --from " + copy, states.get(0));
    }

    @ParameterizedTest
    @EnumSource(from = "V0_4_0")
    @HostTest
    @LongTest
    void pairWithATiebreakerKeepsItsRecordsAndFailsOverAutomatically(Released release) throws Exception {
        create(TiebreakerFixture.spec());
        JsonNode reported = unpack(release, "tiebreaker");
        for (Node member : cluster.members()) {
            // An agent only warns of a progress file that it cannot read, so its start would not show that.
            String stored = Files.readString(TiebreakerFixture.progressFile(member));
            StoredProgress progress = Json.readComplete(stored, StoredProgress.class);
            assertThat(progress.known().volumes()).containsKey("tank");
            assertThat(Json.MAPPER.readTree(Json.text(progress))).isEqualTo(Json.MAPPER.readTree(stored));
        }
        ShareServer nas = cluster.real().nas();
        String directory = nas.files().get(0);
        cluster.start();
        Health.awaitReplicaVote(cluster, b);
        assertAsReported(b, reported);
        assertThat(a.sfo.status().codes()).contains("CHANGE-OVERRULED");

        b.cutPower();
        a.sfo.awaitServing();
        assertThat(StockClients.of(cluster).nfsRead("n", "file")).isEqualTo(TiebreakerFixture.TEXT);
        assertThat(nas.files()).isNotEmpty().allMatch(file -> file.startsWith(directory));
    }

    @ParameterizedTest
    @EnumSource(from = "V0_3_0")
    @HostTest
    @LongTest
    void zfsVolumesAreServedRestoredAndMoved(Released release) throws Exception {
        create(ZfsFixture.spec());
        JsonNode reported = unpack(release, "zfs");
        ZfsFixture.bootWithRecordedPools(cluster);
        cluster.start();
        ZfsFixture.awaitReplicas(cluster);
        assertAsReported(a, reported);
        ZfsFixture.assertHas(a, SiteFixture.LATEST);

        SiteFixture.onEachVolume(a, "snapshot restore %s monday -y");
        ZfsFixture.assertHas(a, SiteFixture.MONDAY);
        ZfsFixture.importVault(cluster);
        SiteFixture.onEachVolume(a, "auto run %s");
        a.sfo.whenReady("move demo --to b -y");
        ZfsFixture.assertHas(b, SiteFixture.MONDAY);
    }

    @ParameterizedTest
    @EnumSource(from = "V0_3_0")
    @HostTest
    @LongTest
    void zfsSiteIsRebuiltFromItsStreams(Released release) throws Exception {
        create(ZfsFixture.spec());
        unpack(release, "zfs");
        Shell.LOCAL.sh("cd '" + cluster.folder() + "'; rm -r a/data a/own b/data b/own");
        ZfsFixture.bootWithEmptyPools(cluster);
        ZfsFixture.importVault(cluster);
        cluster.start();
        a.sfo.must("restore demo -y --disable-jobs --location docs=own/docs " + ZfsFixture.COPIES);
        ZfsFixture.assertHas(a, SiteFixture.COPIED);
    }

    private JsonNode unpack(Released release, String state) throws Exception {
        return Fixtures.unpack(release.fixture(state + ".tar.gz"), cluster.folder());
    }

    private void assertServesAsReported(Node active, String text, JsonNode reported) {
        cluster.start();
        active.sfo.awaitServing();
        embedded().assertServes(active, text);
        assertAsReported(active, reported);
    }

    private void assertAsReported(Node active, JsonNode reported) {
        assertThat(active.sfo.status().group().path("definition")).isEqualTo(reported.at("/group/definition"));
        assertThat(reported.path("history").findValuesAsText("started"))
                .isNotEmpty()
                .isSubsetOf(active.sfo.history().findValuesAsText("started"));
        // Skip empty checksums, because version 0.1.0 can list an expired backup as damaged and without a checksum.
        List<String> checksums = reported.path("backups").findValuesAsText("sha256").stream()
                .filter(sum -> !sum.isEmpty())
                .toList();
        assertThat(checksums).isNotEmpty();
        Wait.until(
                "all config backups are listed",
                () -> active.sfo.must("backup list").json().findValuesAsText("sha256"),
                listed -> listed.containsAll(checksums));
        cluster.nodes().forEach(node -> node.sfo.must("backup verify"));
    }
}
