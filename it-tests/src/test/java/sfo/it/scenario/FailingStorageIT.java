package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.bench.ServedGroup;
import sfo.it.bench.SickSite;
import sfo.it.bench.SickSite.Injury;
import sfo.it.harness.Labs;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A disk, a storage daemon or a file system of the active appliance fails, on real daemons. */
@Tag("I4")
@HostTest
@LongTest
@Timeout(500)
class FailingStorageIT {
    private static final String TANK = SickSite.TANK;

    @BeforeAll
    static void needsRealDaemons() throws Exception {
        Labs.assumePossible("nft", "nbdkit", "nbdfuse", "xfs_io");
    }

    static void awaitFault(ServedGroup site, String appliance, String resource) throws IOException {
        site.sfo.await(
                appliance,
                resource + " is reported",
                ServedGroup.LIMIT,
                status -> Sfo.group(status)
                        .path("reasons")
                        .findValuesAsText("resource")
                        .contains(resource));
    }

    static void awaitHealthy(ServedGroup site, String appliance) throws IOException {
        site.sfo.await(appliance, "clients are served", ServedGroup.LIMIT, status -> {
            JsonNode health = Sfo.group(status).path("health");
            return health.path("served").asBoolean() && health.path("faults").isEmpty();
        });
    }

    static String advice(ServedGroup site, String appliance) throws IOException {
        site.sfo.await(
                appliance,
                "a command is suggested",
                ServedGroup.LIMIT,
                status -> !Sfo.group(status).at("/health/command").asText().isEmpty());
        return Sfo.group(site.sfo.status(appliance))
                .at("/health/command")
                .asText()
                .substring("sfo ".length());
    }

    private static void write(ServedGroup site, String appliance, String file) throws IOException {
        site.sh(appliance, "echo " + file + " >" + TANK + "/" + file + "; sync -f " + TANK);
    }

    @ParameterizedTest
    @EnumSource(names = {"DISK_FAILS_WRITES", "HUNG_DISK"})
    void handsOverByItselfAndResyncsWhenTheDiskWorksAgain(Injury injury) throws Exception {
        try (SickSite sick = new SickSite(true, "")) {
            sick.outage(injury);
            sick.site.sh("a", "rm -f /run/disk-first/no-writes; kill -CONT $(cat /run/disk-first/pid)");
            sick.site.awaitVote("b", "a");
            sick.site.must("b", "undo demo -y");
            awaitHealthy(sick.site, "a");
        }
    }

    @Test
    void blamesAHungDiskAndNotTheSilentDaemonAboveIt() throws Exception {
        try (SickSite sick = new SickSite(false, "")) {
            awaitHealthy(sick.site, "a");
            write(sick.site, "a", "kept");
            sick.inflict(Injury.HUNG_STORAGE_DAEMON);
            sick.inflict(Injury.HUNG_DISK);
            awaitFault(sick.site, "a", "disk:tank");
            // A restart of the daemon would have given up the replica, and the move would be refused.
            sick.site.must("a", "move demo --to b -y");
            assertThat(sick.site.sh("b", "cat " + TANK + "/kept")).isEqualToIgnoringNewLines("kept");
            sick.site.sh("a", "kill -CONT $(cat /run/disk-first/pid)");
        }
    }

    @Test
    void aPairMovesOffADeadDiskByTheSuggestedCommandAndRebuildsOnANewOne() throws Exception {
        try (SickSite sick = new SickSite(false, "");
                Workload client = sick.site.lab.writer(Duration.ofMillis(20))) {
            ServedGroup site = sick.site;
            client.start();
            awaitHealthy(site, "b");
            site.sh("a", "cd " + TANK + "; sleep 600 >/dev/null 2>&1 &");
            sick.inflict(Injury.DEAD_DISK);
            awaitFault(site, "b", "disk:tank");
            assertThat(site.type("a", "resume demo").exit()).isEqualTo(3);
            site.must("b", advice(site, "b") + " -y");
            site.needNothingLost(client);

            site.must("b", "group replace demo a a --backing tank=" + sick.attach("second") + " -y");
            site.awaitReady("b", "a");
        }
    }

    @Test
    void anApplianceThatBootsWithoutItsDiskCedesTheGroup() throws Exception {
        try (SickSite sick = new SickSite(true, "")) {
            ServedGroup site = sick.site;
            write(site, "a", "kept");
            site.lab.cutPower("w"); // Otherwise b would fail over while a boots.
            site.lab.cutPower("a");
            Files.delete(site.lab.folder().resolve("first"));
            site.lab.powerOn("a");
            site.awaitServedBy("b");
            assertThat(site.sh("b", "cat " + TANK + "/kept")).isEqualToIgnoringNewLines("kept");
        }
    }

    @Test
    void refusesToMoveOffADeadDiskWhileTheReplicaIsBehind() throws Exception {
        try (SickSite sick = new SickSite(false, "")) {
            ServedGroup site = sick.site;
            site.must("a", "cdp disable demo/tank -y");
            write(site, "a", "alone");
            sick.inflict(Injury.DEAD_DISK);
            awaitFault(site, "a", "disk:tank");
            assertThat(advice(site, "a")).doesNotStartWith("move");
            Exec.Output refused = site.type("a", "move demo --to b -y --json");
            assertThat(refused.exit()).isEqualTo(3);
            assertThat(refused.out() + refused.err()).contains("MIRROR-BEHIND");
        }
    }

    @Test
    void restartsTheStorageDaemonsInPlace() throws Exception {
        try (SickSite sick = new SickSite(true, "")) {
            long generation = sick.site.generation("a");
            for (Injury injury :
                    List.of(Injury.KILLED_STORAGE_DAEMON, Injury.KILLED_FRONT_END, Injury.HUNG_STORAGE_DAEMON)) {
                sick.outage(injury);
                sick.site.awaitVote("a", "b");
                awaitHealthy(sick.site, "a");
            }
            assertThat(sick.site.generation("a")).isEqualTo(generation);
        }
    }

    @Test
    void remountsAFileSystemThatHasShutDownAndKeepsItsMirror() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b")) {
            site.serve("");
            site.must("a", "cdp create demo/more --size 300M --fs xfs");
            site.awaitReady("a", "b");
            List<String> links = Sfo.group(site.sfo.status("a")).findValuesAsText("link");
            for (String volume : List.of(TANK, "/srv/sfo/demo/more")) {
                site.sh("a", "xfs_io -x -c shutdown " + volume);
                await().atMost(ServedGroup.LIMIT)
                        .ignoreExceptions()
                        .until(() -> site.sh("a", "echo x >" + volume + "/after; sync -f " + volume)
                                .isEmpty());
                awaitHealthy(site, "a");
            }
            site.run(site.lab.atClient(List.of("smbclient", "-N", "//" + Lab.ADDRESS + "/s", "-c", "ls")));
            assertThat(Sfo.group(site.sfo.status("a")).findValuesAsText("link")).isEqualTo(links);
        }
    }

    @Test
    void reportsRecordedErrorsWithoutAHandoverAndResumeRepairsThem() throws Exception {
        try (SickSite sick = new SickSite(true, "")) {
            ServedGroup site = sick.site;
            String device = "$(findmnt -no SOURCE " + TANK + ")";
            site.sh("a", "echo test >/sys/fs/ext4/$(basename " + device + ")/trigger_fs_error; sync -f " + TANK);
            awaitFault(site, "b", "errors:tank");
            site.must("a", advice(site, "a"));
            awaitHealthy(site, "a");
            assertThat(site.sh("a", "tune2fs -l " + device)).doesNotContain("with errors");
        }
    }

    @Test
    void servesTheOlderStateWhenTheActiveApplianceDiesDuringAResync() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b")) {
            site.serve("");
            String sum = site.sh("a", "head -c 60M /dev/urandom | tee " + TANK + "/file | md5sum; sync -f " + TANK);
            site.lab.cutPower("b");
            site.sh("a", "dd if=/dev/urandom of=" + TANK + "/file bs=1M count=60 conv=notrunc,fsync status=none");
            site.sh("a", "tc qdisc add dev eth1 root tbf rate 20mbit burst 64k latency 50ms");
            site.lab.powerOn("b");
            site.sfo.await(
                    "a",
                    "the file is partly overwritten",
                    ServedGroup.LIMIT,
                    status ->
                            Sfo.group(status).at("/mirrors/0/resync/doneBytes").asLong() > (8 << 20));
            site.lab.cutPower("a");
            site.sfo.await(
                    "b",
                    "a is down",
                    ServedGroup.LIMIT,
                    status -> !Sfo.group(status).has("health"));
            assertThat(site.type("b", "failover demo -y").exit()).isEqualTo(3);
            site.must("b", "failover demo -y --accept-loss");
            assertThat(site.sh("b", "md5sum <" + TANK + "/file")).isEqualTo(sum);

            site.lab.powerOn("a");
            site.awaitAllUp();
            site.sfo.awaitDone("b", ServedGroup.LIMIT, "undo", "demo", "-y", "--accept-loss");
            assertThat(site.sh("a", "md5sum <" + TANK + "/file")).isEqualTo(sum);
            for (String appliance : Lab.APPLIANCES) {
                site.sfo.await(
                        appliance,
                        "the split-brain copy is shown",
                        ServedGroup.LIMIT,
                        status -> Sfo.group(status).findValuesAsText("code").contains("SPLIT-BRAIN-COPY"));
            }
            String copy = Sfo.group(site.sfo.status("a"))
                    .at("/mirrors/0/copies/splitBrain/0")
                    .asText();
            assertThat(site.sh(
                            "a",
                            "mkdir /run/copy; mount -o ro,noload " + copy
                                    + " /run/copy; md5sum </run/copy/file; umount /run/copy"))
                    .isNotEqualTo(sum);
        }
    }
}
