package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static sfo.it.scenario.LabStories.assertNothingLost;
import static sfo.it.scenario.LabStories.awaitMore;
import static sfo.it.scenario.LabStories.smb;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Each appliance has one pool, there since its boot; a group's volume is a part of it, replicated by snapshots. */
@Timeout(300)
@HostTest
abstract class SnapshotStories {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String ROOT = "/srv/sfo/demo/tank";
    static final String POOL = "/srv/pool";

    private final Exec exec = new Exec();
    private NamespaceLab lab;
    private Sfo sfo;

    /** What this needs of the machine. */
    abstract String[] tools();

    /** Makes it on a new disk. */
    abstract void makePool(String appliance, String disk) throws Exception;

    /** What the appliance does at boot. */
    abstract void findPool(String appliance, String disk) throws Exception;

    /** The words that make it a volume. */
    abstract String volume();

    /** A file of what was kept there of volume tank. */
    abstract String kept(String appliance, String file) throws Exception;

    /** All that is there to see besides replicas. */
    abstract String beside(String appliance) throws Exception;

    /** The command that looks for damage on its disks. */
    abstract String scrub();

    @BeforeEach
    void aServesASubvolume() throws Exception {
        Labs.assumePossible(tools());
        lab = NamespaceLab.make(false);
        sfo = new Sfo(lab);
        for (String appliance : Lab.APPLIANCES) {
            Path home = lab.folder().resolve(appliance);
            Files.writeString(home.resolve("sfo.conf"), "\nsfo.snapshot-every = 5s\n", StandardOpenOption.APPEND);
            try (RandomAccessFile disk = new RandomAccessFile(disk(appliance).toFile(), "rw")) {
                disk.setLength(512 << 20);
            }
            lab.boot(appliance);
            makePool(appliance, disk(appliance).toString());
            lab.startAgent(appliance);
        }
        sfo.createGroup(LIMIT);
        onA("cdp create demo/tank " + volume());
        onA("share create demo s --smb --guest --volume tank");
        sfo.awaitMirrors("a", "b", LIMIT);
    }

    @AfterEach
    void end() {
        if (lab != null) {
            lab.close();
            assertThat(lab.folder()).doesNotExist();
        }
    }

    private Path disk(String appliance) {
        return lab.folder().resolve(appliance).resolve("pool.img");
    }

    private void powerOn(String appliance, String... properties) throws Exception {
        lab.boot(appliance);
        findPool(appliance, disk(appliance).toString());
        lab.startAgent(appliance, properties);
    }

    NamespaceLab lab() {
        return lab;
    }

    String inside(String appliance, String... argv) throws Exception {
        return exec.need(Call.within(LIMIT), lab.inside(appliance, List.of(argv)), "");
    }

    private void onA(String words) throws IOException {
        sfo.must("a", words.split(" "));
    }

    /** Until b has all that was written before now; the next snapshot is some seconds away. */
    void awaitSnapshot() throws IOException {
        Instant now = Instant.now();
        sfo.await("b", "a snapshot of now", LIMIT, status -> {
            JsonNode since = Sfo.group(status).path("mirrors").path(0).path("since");
            return Instant.parse(since.asText()).isAfter(now);
        });
    }

    @Test
    @LongTest
    void aPowerCutLosesWhatCameAfterTheLastSnapshotWhichIsSaidBeforeAndFoundLater() throws Exception {
        NavigableMap<String, NavigableSet<String>> before = lab.dump("b");
        inside("a", "sh", "-c", "echo early > " + ROOT + "/early");
        awaitSnapshot();
        sfo.must("b", "check", Lab.GROUP); // as far behind as it was made to be is nothing to wake anybody for
        inside("a", "sh", "-c", "echo late | dd conv=fsync of=" + ROOT + "/late"); // ZFS dies with its appliance here
        lab.cutPower("a");

        Exec.Output refused = lab.sfo("b", LIMIT, List.of("failover", Lab.GROUP));
        assertThat(refused.exit()).isEqualTo(3);
        assertThat((refused.out() + refused.err()).replaceAll("\\s+", " "))
                .contains("volume tank is the snapshot taken at 2", "--accept-loss");
        sfo.must("b", "failover", Lab.GROUP, "--accept-loss", "--reason", "a lost its power");
        assertThat(inside("b", "ls", ROOT)).contains("early").doesNotContain("late");

        try (Workload onB = smb(lab)) {
            onB.start();
            awaitMore(onB, 5);
            powerOn("a");
            sfo.awaitMirrors("b", "a", LIMIT);
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
            sfo.must("b", "undo", Lab.GROUP);
            awaitMore(onB, 5);
            sfo.awaitMirrors("a", "b", LIMIT);
            assertNothingLost(onB);
        }
        assertThat(inside("a", "ls", ROOT)).contains("early").doesNotContain("late");
        assertThat(kept("a", "late").strip()).isEqualTo("late");
        assertThat(beside("b")).as("nothing but snapshots").isEmpty();
        assertThat(HostDump.differences(before, lab.dump("b"))).isEmpty();
    }

    @Test
    @LongTest
    void anUndoThatFailsAtHomeLosesNothingAndTheNextOneBringsAllBack() throws Exception {
        lab.cutPower("a");
        sfo.must("b", "failover", Lab.GROUP, "--accept-loss", "--reason", "a lost its power");
        Path faults = Files.createDirectories(lab.folder().resolve("a").resolve("faults"));
        Files.writeString(faults.resolve("mounted-volume"), "apply before fail");
        try (Workload client = smb(lab)) {
            client.start();
            awaitMore(client, 5);
            powerOn("a", "sfo.faults=" + faults);
            sfo.awaitMirrors("b", "a", LIMIT);
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
            assertThat(lab.sfo("b", LIMIT, List.of("undo", Lab.GROUP)).exit()).isEqualTo(4);
            assertThat(faults.resolve("mounted-volume")).doesNotExist();
            awaitMore(client, 5);

            lab.killAgent("b");
            awaitMore(client, 5);
            lab.startAgent("b");
            sfo.awaitMirrors("b", "a", LIMIT);
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
            sfo.must("b", "undo", Lab.GROUP);
            awaitMore(client, 5);
            assertNothingLost(client);
        }
        sfo.awaitMirrors("a", "b", LIMIT);
        onA("cdp disable tank -y");
        onA("cdp enable tank");
        sfo.awaitMirrors("a", "b", LIMIT);
        Exec.Output resync = lab.sfo("a", LIMIT, List.of("cdp", "resync", "tank", "-y"));
        assertThat(resync.exit()).isEqualTo(2);
        assertThat((resync.out() + resync.err()).replaceAll("\\s+", " ")).contains(scrub());
    }

    @Test
    @LongTest
    void aPlannedMoveCarriesTheWritesSinceTheLastSnapshot() throws Exception {
        try (Workload client = smb(lab)) {
            client.start();
            awaitMore(client, 5);
            // The first move is typed on the standby, the second on the active appliance.
            for (String to : List.of("b", "a")) {
                String from = to.equals("b") ? "a" : "b";
                sfo.awaitDone("b", LIMIT, "move", Lab.GROUP, "--to", to, "--dry-run");
                inside(from, "sh", "-c", "echo " + from + " > " + ROOT + "/latest");
                sfo.must("b", "move", Lab.GROUP, "--to", to);
                assertThat(inside(to, "cat", ROOT + "/latest")).isEqualTo(from + "\n");
                awaitMore(client, 5);
                sfo.awaitMirrors(to, from, LIMIT);
                assertThat(beside(from)).as("split-brain copies").isEmpty();
            }
            assertNothingLost(client);
        }
    }

    /** Whoever dies, and wherever: one of them serves in the end, with everything, and the other one follows. */
    @ParameterizedTest
    @CsvSource({
        "b, undo-after-intent:storage.primary.tank",
        "b, undo-after-act:storage.primary.tank",
        "a, after-act:storage.primary.tank",
        "a, after-act:storage.mirror.tank"
    })
    @LongTest
    void anAgentThatDiesAsTheVolumeChangesHandsLosesNothing(String victim, String point) throws Exception {
        lab.cutPower("a");
        sfo.must("b", "failover", Lab.GROUP, "--accept-loss", "--reason", "a lost its power");
        try (Workload client = smb(lab)) {
            client.start();
            awaitMore(client, 5);
            powerOn("a");
            sfo.awaitMirrors("b", "a", LIMIT);
            lab.killAgent(victim);
            lab.startAgent(victim, "sfo.crash=" + point);
            sfo.awaitMirrors("b", "a", LIMIT);
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
            lab.sfo("b", LIMIT, List.of("undo", Lab.GROUP));
            await("the death of " + victim).atMost(LIMIT).until(() -> !lab.agentRuns(victim));
            lab.startAgent(victim);
            await("one serves, the other follows").atMost(LIMIT).until(() -> follows("a", "b") || follows("b", "a"));
            awaitMore(client, 5);
            assertNothingLost(client);
        }
    }

    private boolean follows(String replica, String primary) throws IOException {
        return Sfo.replicating(sfo.status(primary), "PRIMARY") && Sfo.replicating(sfo.status(replica), "SECONDARY");
    }

    @Test
    @LongTest
    void groupIsRestoredFromABackupFileAndThePool() throws Exception {
        inside("a", "sh", "-c", "echo kept | dd of=" + ROOT + "/data/letter conv=fsync");
        awaitSnapshot();
        Path backup = lab.folder().resolve("a.backup");
        onA("backup export --output " + backup);
        lab.cutPower("a");
        lab.cutPower("b");
        // First from the former primary, then from the former replica.
        for (String appliance : Lab.APPLIANCES) {
            exec.need(
                    Call.within(LIMIT),
                    "rm",
                    "-r",
                    lab.folder().resolve(appliance).resolve("data").toString());
            powerOn(appliance);
            sfo.awaitDone(appliance, LIMIT, "backup", "list");
            sfo.must(appliance, "backup", "restore", Lab.GROUP, "--file", backup.toString(), "-y");
            assertThat(inside(appliance, "cat", ROOT + "/data/letter")).isEqualTo("kept\n");
            lab.cutPower(appliance);
        }
    }
}
