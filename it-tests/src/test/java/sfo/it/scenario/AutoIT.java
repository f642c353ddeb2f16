package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.it.harness.BitRot;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Auto-services on a mirrored btrfs: made, run, cut off by a failover, gone on with at the survivor, given back. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(600)
@HostTest
@LongTest
class AutoIT {
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final String VOLUME = "/srv/sfo/demo/tank";

    private final Exec exec = new Exec();
    private NamespaceLab lab;
    private Sfo sfo;
    private Path archive;

    @BeforeAll
    void aServes() throws Exception {
        Labs.assumePossible("rsync", "btrfs", "mkfs.btrfs");
        lab = NamespaceLab.make(false);
        sfo = new Sfo(lab);
        archive = Files.createDirectories(lab.folder().resolve("archive"));
        for (String appliance : Lab.APPLIANCES) {
            lab.powerOn(appliance);
        }
        sfo.createGroup(LIMIT);
        onA("cdp create demo/tank --size 160M --fs btrfs");
        sfo.awaitMirrors("a", "b", LIMIT);
    }

    @AfterAll
    void end() {
        if (lab != null) {
            lab.close();
            assertThat(lab.folder()).doesNotExist();
        }
    }

    private void onA(String words) throws IOException {
        sfo.must("a", words.split(" "));
    }

    private String inside(String appliance, String script) throws Exception {
        return exec.need(Call.within(Duration.ofSeconds(20)), lab.inside(appliance, List.of("sh", "-c", script)), "");
    }

    private JsonNode service(String appliance, String name) throws IOException {
        return Json.MAPPER.readTree(sfo.must(appliance, "auto", "show", "demo", name, "--json"));
    }

    private static String outcomes(JsonNode service) {
        StringBuilder all = new StringBuilder();
        service.path("runs")
                .forEach(run -> all.append(run.path("appliance").asText())
                        .append(' ')
                        .append(run.path("outcome").asText())
                        .append('\n'));
        return all.toString();
    }

    @Test
    void servicesGoOnAtTheSurvivorWithTheirHistoryAndComeBackAndFilesMoveOnce() throws Exception {
        NavigableMap<String, NavigableSet<String>> before = lab.dump("b");
        onA("auto create demo nightly --snap --volume tank --at @monthly --zone UTC --keep 2");
        onA("auto create demo weekly --scrub --volume tank --at @monthly");
        onA("auto create demo cold --tier --volume tank --at @monthly --path data --older-than 30 --to " + archive);
        onA("auto create demo offsite --sync --volume tank --at @monthly --to rsync://10.77.0.12/copy");
        onA("auto create demo home --sync --volume tank --at @hourly --to a:/srv/copy");
        inside(
                "a",
                "cd " + VOLUME + "/data && echo old >old && touch -d 2020-01-01 old && echo young >young && sync -f .");
        assertThat(sfo.must("b", "plan", Lab.GROUP)).contains("Start 5 auto-services");

        onA("auto run demo nightly");
        assertThat(ran("a", "weekly")).contains("no error", "identical on a and b (checksums of 160 chunks compared)");
        whatADiskChangedByItselfIsFoundAndCopiedAgain();
        assertThat(ran("a", "cold")).contains("1 files moved, 4 bytes");
        assertThat(archive.resolve("old")).hasContent("old");
        assertThat(inside("a", "ls " + VOLUME + "/data").strip()).isEqualTo("young");
        // no rsync daemon there: it fails, which is shown, and stops nothing
        Exec.Output failed = lab.sfo("a", LIMIT, List.of("auto", "run", "offsite"));
        assertThat(failed.exit()).as("%s", failed).isEqualTo(5);
        assertThat(sfo.must("a", "status")).contains("AUTO-FAILED", "auto-service offsite failed");
        assertThat(service("b", "nightly").path("state").asText()).isEqualTo("ELSEWHERE");

        lab.cutPower("a");
        sfo.must("b", "failover", Lab.GROUP, "--reason", "a lost its power");
        awaitWaiting("b", "weekly");
        awaitWaiting("b", "cold");
        awaitWaiting("b", "nightly");
        JsonNode nightly = service("b", "nightly");
        assertThat(outcomes(nightly)).isEqualTo("a DONE\n");
        assertThat(nightly.path("next").asText()).endsWith("-01T00:00:00Z");
        assertThat(outcomes(service("b", "offsite"))).isEqualTo("a FAILED\n");
        // it points at the dead one, which a hello finds out
        awaitState("b", "home", "SUSPENDED");
        assertThat(sfo.must("b", "status")).contains("AUTO-SUSPENDED", "auto-service home is suspended");
        ran("b", "nightly");
        ran("b", "nightly");
        assertThat(outcomes(service("b", "nightly"))).isEqualTo("b DONE\nb DONE\na DONE\n");
        assertThat(inside("b", "cd " + VOLUME + "/.snapshots && ls -d nightly-*")
                        .lines())
                .as("at most 2")
                .hasSize(2);
        assertThat(inside("b", "cat " + VOLUME + "/.snapshots/nightly-*/data/young"))
                .isEqualTo("young\nyoung\n");
        assertThat(ran("b", "cold")).contains("0 files moved");

        lab.powerOn("a");
        sfo.awaitMirrors("b", "a", LIMIT);
        sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
        sfo.must("b", "undo", Lab.GROUP);
        sfo.awaitMirrors("a", "b", LIMIT);
        awaitWaiting("a", "nightly");
        assertThat(outcomes(service("a", "nightly"))).isEqualTo("b DONE\nb DONE\na DONE\n");
        awaitWaiting("a", "home");
        assertThat(ran("a", "cold")).contains("0 files moved");
        assertThat(HostDump.differences(before, lab.dump("b"))).isEmpty();
        onA("auto destroy demo nightly -y");
        assertThat(inside("a", "cd " + VOLUME + "/.snapshots && ls -d nightly-*")
                        .lines())
                .hasSize(2);
    }

    private void whatADiskChangedByItselfIsFoundAndCopiedAgain() throws Exception {
        Path replica = lab.folder().resolve("b/data/mirror/volumes/demo/tank.img");
        inside("b", BitRot.of("printf rot | dd of=" + replica + " bs=1M seek=150 conv=notrunc"));
        Exec.Output different = lab.sfo("a", LIMIT, List.of("auto", "run", "demo", "weekly"));
        assertThat(different.exit()).as("%s", different).isEqualTo(5);
        assertThat(said(different)).contains("1 blocks differ, at byte 157286400", "sfo cdp resync tank");
        onA("cdp resync tank -y");
        // until it is up to date again the sides can't be compared
        await().atMost(LIMIT)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(ran("a", "weekly")).contains("identical on a and b"));
    }

    @Test
    void whateverEndsInTheMidstOfARunLosesNothingAndItIsSaid() throws Exception {
        Path vault = Files.createDirectories(archive.resolve("vault"));
        Path moved = Files.createDirectories(archive.resolve("moved"));
        onA("auto create demo h-snap --snap --volume tank --at @monthly --keep 2");
        onA("auto create demo h-scrub --scrub --volume tank --at @monthly");
        onA("auto create demo h-sync --sync --volume tank --at @monthly --path data --delete --to " + vault);
        onA("auto create demo h-tier --tier --volume tank --at @monthly --path data --pattern *.bin --to " + moved);
        inside(
                "a",
                "cd " + VOLUME
                        + "/data && for i in $(seq 40); do head -c 256K /dev/urandom >$i.bin; done && sync -f .");
        inside("a", "cd " + VOLUME + "/data && sha256sum *.bin >" + archive.resolve("sums"));
        long seed = System.nanoTime();
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        for (String name : List.of("h-snap", "h-scrub", "h-sync", "h-tier", "h-sync", "h-tier")) {
            CompletableFuture<Exec.Output> cutOff = running("a", name);
            await().pollDelay(Duration.ofMillis(200 + random.nextInt(600))).until(() -> true);
            lab.killAgent("a");
            cutOff.join();
            lab.startAgent("a");
            sfo.awaitMirrors("a", "b", LIMIT);
            awaitWaiting("a", name);
            assertThat(outcomes(service("a", name))).as(name).doesNotContain("RUNNING", "FAILED");
            if (!name.equals("h-tier")) {
                onA("auto run demo " + name);
            }
            if (name.equals("h-sync")) {
                assertThat(inside("a", "diff -r -x .sfo " + VOLUME + "/data " + vault))
                        .isEmpty();
            }
        }
        onA("auto run demo h-tier");
        inside("a", "cd " + moved + " && sha256sum --check --quiet " + archive.resolve("sums"));
        assertThat(inside("a", "ls " + VOLUME + "/data")).doesNotContain(".bin");

        // a history that nobody can read
        inside("a", "echo garbage >" + VOLUME + "/.sfo/auto/h-snap.json");
        lab.killAgent("a");
        lab.startAgent("a");
        sfo.await("a", "it is said", LIMIT, status -> status.toString().contains("AUTO-NOT-RESUMED"));
        inside("a", "rm " + VOLUME + "/.sfo/auto/h-snap.json");
        sfo.awaitMirrors("a", "b", LIMIT);
        awaitWaiting("a", "h-snap");
        // what it points at is gone
        inside("a", "rm -r " + vault);
        Exec.Output gone = lab.sfo("a", LIMIT, List.of("auto", "run", "h-sync"));
        assertThat(gone.exit()).as("%s", gone).isEqualTo(5);
        assertThat(said(gone)).contains("is not a directory");
        assertThat(sfo.must("a", "status")).contains("auto-service h-sync failed");

        // an undo does not wait for a run, nor fail for one
        Files.createDirectories(vault);
        lab.cutPower("a");
        sfo.must("b", "failover", Lab.GROUP, "--reason", "a lost its power");
        lab.powerOn("a");
        sfo.awaitMirrors("b", "a", LIMIT);
        awaitWaiting("b", "h-sync");
        assertThat(inside("b", "ls " + VOLUME + "/data"))
                .as("moved files stay away")
                .doesNotContain(".bin");
        inside(
                "b",
                "cd " + VOLUME
                        + "/data && for i in $(seq 15); do head -c 256K /dev/urandom >$i.new; done && sync -f .");
        sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
        CompletableFuture<Exec.Output> cutOff = running("b", "h-sync");
        sfo.must("b", "undo", Lab.GROUP);
        cutOff.join();
        sfo.awaitMirrors("a", "b", LIMIT);
        awaitWaiting("a", "h-sync");
        onA("auto run demo h-sync");
        assertThat(inside("a", "diff -r -x .sfo " + VOLUME + "/data " + vault)).isEmpty();
        // a volume that is full, at the end: so small a btrfs stays short of room afterwards
        inside(
                "a",
                "cd " + VOLUME
                        + "/data && head -c 1M /dev/urandom >room.bin; dd if=/dev/zero of=fill bs=1M; sync -f . || true");
        Exec.Output made = lab.sfo("a", LIMIT, List.of("auto", "run", "h-tier"));
        assertThat(said(made)).contains("1 files moved, 1048576 bytes");
        inside("a", "rm " + VOLUME + "/data/fill");
        for (String name : List.of("h-snap", "h-scrub", "h-sync", "h-tier")) {
            onA("auto destroy demo " + name + " -y");
        }
    }

    /** The other appliance is where many will copy to; when it takes over, the copy is its own. */
    @Test
    void copiesBySshGoOnFromTheLastSnapshotOnBothSidesWhoeverHoldsTheGroup() throws Exception {
        assumeThat(Exec.find("sshd")).as("sshd").isPresent();
        Path ssh = Files.createDirectories(lab.folder().resolve("ssh"));
        Path copy = Files.createDirectories(lab.folder().resolve("copy"));
        Path back = Files.createDirectories(lab.folder().resolve("back"));
        inside("a", "cd " + ssh + " && for k in key host; do ssh-keygen -q -t ed25519 -N '' -f $k; done");
        Files.writeString(ssh.resolve("client"), """
                Host *
                  IdentityFile %1$s/key
                  UserKnownHostsFile %1$s/known
                  StrictHostKeyChecking accept-new
                """.formatted(ssh));
        inside("a", "mount --bind " + ssh + "/client /etc/ssh/ssh_config");
        inside("b", "mount --bind " + ssh + "/client /etc/ssh/ssh_config");
        inside(
                "b",
                "mkdir -p /run/sshd && /usr/sbin/sshd -f /dev/null -h " + ssh + "/host -o PidFile=" + ssh
                        + "/pid -o StrictModes=no" + " -o AuthorizedKeysFile=" + ssh + "/key.pub");
        inside(
                "b",
                "truncate -s 200M " + ssh + "/disk && mkfs.btrfs -q " + ssh + "/disk && mount -o loop " + ssh + "/disk "
                        + back);
        onA("auto create demo s-files --sync --volume tank --path data --at @monthly --to root@10.77.0.12:" + copy);
        onA("auto create demo s-stream --sync --volume tank --at @monthly --keep 2 --to btrfs://root@10.77.0.12"
                + back);
        inside("a", "cd " + VOLUME + "/data && echo one >one && sync -f .");
        onA("auto run demo s-files");
        assertThat(copy.resolve("one")).hasContent("one");
        assertThat(ran("a", "s-stream")).contains("full copy");
        assertThat(inside("b", "cat " + back + "/s-stream-*/data/one")).isEqualTo("one\n");
        inside("a", "echo two >" + VOLUME + "/data/two");
        assertThat(ran("a", "s-stream")).contains("incremental since s-stream-");

        lab.cutPower("a");
        sfo.must("b", "failover", Lab.GROUP, "--reason", "a lost its power");
        awaitWaiting("b", "s-stream");
        inside("b", "echo three >" + VOLUME + "/data/three");
        assertThat(ran("b", "s-stream")).contains("incremental since s-stream-", "removed from the destination");
        assertThat(inside("b", "ls " + back).lines()).as("at most 2").hasSize(2);
        assertThat(inside("b", "cat " + back + "/s-stream-*/data/three")).isEqualTo("three\n");

        lab.powerOn("a");
        sfo.awaitMirrors("b", "a", LIMIT);
        sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
        sfo.must("b", "undo", Lab.GROUP);
        sfo.awaitMirrors("a", "b", LIMIT);
        awaitWaiting("a", "s-stream");
        inside("a", "mount --bind " + ssh + "/client /etc/ssh/ssh_config");
        assertThat(ran("a", "s-stream")).contains("incremental since s-stream-");
        inside("b", "umount " + back + " && kill $(cat " + ssh + "/pid)");
        Exec.Output gone = lab.sfo("a", LIMIT, List.of("auto", "run", "s-stream"));
        assertThat(gone.exit()).as("%s", gone).isEqualTo(5);
        for (String name : List.of("s-files", "s-stream")) {
            onA("auto destroy demo " + name + " -y");
        }
        inside("a", "cd " + VOLUME + "/data && rm one two three");
    }

    /** What a run that went well says. */
    private String ran(String appliance, String name) throws IOException {
        return Json.MAPPER
                .readTree(sfo.must(appliance, "auto", "run", "demo", name, "--json"))
                .path("text")
                .asText();
    }

    /** Whatever the width of its terminal. */
    private static String said(Exec.Output output) {
        return (output.out() + output.err()).replaceAll("\\s+", " ");
    }

    private CompletableFuture<Exec.Output> running(String appliance, String name) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return lab.sfo(appliance, LIMIT, List.of("auto", "run", name));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private void awaitWaiting(String appliance, String name) throws IOException {
        awaitState(appliance, name, "WAITING");
    }

    private void awaitState(String appliance, String name, String state) throws IOException {
        sfo.await(appliance, name + " is " + state, LIMIT, s -> {
            try {
                return service(appliance, name).path("state").asText().equals(state);
            } catch (IOException e) {
                return false;
            }
        });
    }
}
