package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.it.harness.BitRot;
import sfo.it.harness.Reply;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Jobs on a mirrored btrfs volume, through failovers, undos and agent crashes. */
@HostTest
@LongTest
@Execution(CONCURRENT)
class AutoIT extends Scenario {
    private static final String IN_DATA = "cd " + TANK + "/data; ";

    @BeforeEach
    void serveABtrfsVolume() {
        serve(localServers().withoutVolume().tools("rsync", "btrfs", "mkfs.btrfs"));
        a.sfo.must("cdp create demo/tank --size 160M --fs btrfs");
        cluster.awaitReady(a);
    }

    @Test
    void servicesFollowTheGroupWithTheirHistoryAndMoveEachFileOnce() {
        var before = b.dump();
        Path archive = directory("archive");
        createMonthly("nightly --snap --zone UTC --keep 2");
        createMonthly("weekly --scrub");
        createMonthly("cold --tier --path data --older-than 30 --to " + archive);
        Path daemon = directory("daemon");
        a.sh("""
                cd %s; printf '%%s\\n' "pid file = $PWD/pid" "log file = $PWD/log" [copy] "path = $PWD" 'read only = no' >conf
                rsync --daemon --config=conf </dev/null
                """.formatted(daemon));
        until("the rsync daemon listens", () -> a.succeeds("rsync rsync://" + a.address()));
        createMonthly("offsite --sync --to rsync://10.77.0.11/copy");
        a.sfo.must("auto create demo home --sync --volume tank --at @hourly --to rsync://" + a.address() + "/copy");
        a.sh("kill $(cat " + daemon + "/pid)");
        a.sh(IN_DATA + "echo old >old; touch -d 2020-01-01 old; echo young >young; sync -f .");
        until("b plans every service", () -> b.sfo.text("plan demo").contains("Start 5 jobs"));

        run(a, "nightly");
        assertScrubFindsDamageUntilAResync();
        assertThat(run(a, "cold")).contains("1 files moved, 4 bytes");
        assertThat(archive.resolve("old")).hasContent("old");
        assertThat(a.sh(IN_DATA + "ls")).isEqualTo("young\n");
        a.sfo.expect(5, "auto run offsite"); // The run fails, because no rsync daemon listens at its destination.
        assertThat(a.sfo.text("status")).contains("AUTO-FAILED", "job offsite failed");
        assertThat(service(b, "nightly").path("state").asText()).isEqualTo("ELSEWHERE");

        cluster.failOverTo(b);
        awaitState(b, "WAITING", "weekly", "cold", "nightly");
        assertThat(outcomes(b, "nightly")).containsExactly("a DONE");
        assertThat(service(b, "nightly").path("next").asText()).endsWith("-01T00:00:00Z");
        assertThat(outcomes(b, "offsite")).containsExactly("a FAILED");
        // The service "home" is suspended, because its destination is the failed appliance.
        awaitState(b, "SUSPENDED", "home");
        assertThat(b.sfo.text("status")).contains("AUTO-SUSPENDED", "job home is suspended");
        run(b, "nightly");
        run(b, "nightly");
        assertThat(outcomes(b, "nightly")).containsExactly("b DONE", "b DONE", "a DONE");
        String snapshots = TANK + "/.snapshots/nightly-*";
        assertThat(b.sh("ls -d " + snapshots)).hasLineCount(2);
        assertThat(b.sh("cat " + snapshots + "/data/young")).isEqualTo("young\nyoung\n");
        assertThat(run(b, "cold")).contains("0 files moved");

        cluster.failBack(b);
        awaitState(a, "WAITING", "nightly", "home", "cold");
        assertThat(outcomes(a, "nightly")).containsExactly("b DONE", "b DONE", "a DONE");
        assertThat(run(a, "cold")).contains("0 files moved");
        assertThat(HostDump.differences(before, b.dump())).isEmpty();
        a.sfo.must("auto destroy demo nightly -y");
        assertThat(a.sh("ls -d " + snapshots)).hasLineCount(2);
    }

    private void assertScrubFindsDamageUntilAResync() {
        assertThat(run(a, "weekly")).contains("no error", "identical on a and b (checksums of 160 chunks compared)");
        Path replica = b.data().resolve("mirror/volumes/demo/tank.img");
        b.sh(BitRot.of("printf rot | dd of=" + replica + " bs=1M seek=150 conv=notrunc"));
        assertThat(a.sfo.expect(5, "auto run weekly").out())
                .contains("1 blocks differ, at byte 157286400", "sfo volume resync tank");
        a.sfo.must("cdp resync tank -y");
        cluster.awaitReady(a);
        assertThat(run(a, "weekly")).contains("identical on a and b");
    }

    @Test
    void interruptedRunsLoseNothingAndFailuresAreReported() throws InterruptedException {
        Path vault = directory("vault");
        Path moved = directory("moved");
        String compareWithVault = IN_DATA + "diff -r -x .sfo . " + vault;
        createMonthly("snap --snap --keep 2");
        createMonthly("scrub --scrub");
        createMonthly("sync --sync --path data --delete --to " + vault);
        createMonthly("tier --tier --path data --pattern *.bin --to " + moved);
        a.sh(IN_DATA + "for i in $(seq 40); do head -c 256K /dev/urandom >$i.bin; done; sync -f .");
        String sums = a.sh(IN_DATA + "sha256sum *.bin");

        for (String name : List.of("snap", "scrub", "sync", "tier", "sync", "tier")) {
            long moment = ThreadLocalRandom.current().nextLong(600);
            System.out.println("killing the agent " + moment + " ms into " + name);
            CompletableFuture<Reply> interrupted = a.sfo.begin("auto run " + name);
            TimeUnit.MILLISECONDS.sleep(moment);
            a.killAgent();
            interrupted.join();
            a.start();
            cluster.awaitMirrors(a, b);
            awaitState(a, "WAITING", name);
            assertThat(outcomes(a, name)).as(name).doesNotContain("a RUNNING", "a FAILED");
            if (!name.equals("tier")) {
                run(a, name);
            }
            if (name.equals("sync")) {
                a.sh(compareWithVault);
            }
        }
        run(a, "tier");
        assertThat(a.sh("cd " + moved + "; sha256sum *.bin")).isEqualTo(sums);
        assertThat(a.sh(IN_DATA + "ls")).doesNotContain(".bin");

        String history = TANK + "/.sfo/auto/snap.json";
        a.sh("echo garbage >" + history);
        a.killAgent();
        a.start();
        a.sfo.awaitReason("AUTO-NOT-RESUMED");
        a.sh("rm " + history);
        cluster.awaitReady(a);
        awaitState(a, "WAITING", "snap");

        a.sh("rm -r " + vault);
        assertThat(a.sfo.expect(5, "auto run sync").out()).contains("is not a directory");
        assertThat(a.sfo.text("status")).contains("job sync failed");
        a.sh("mkdir " + vault);
        assertThat(a.sfo.expect(5, "auto run sync").out()).contains("is empty now", "sfo job adopt demo sync");
        a.sfo.must("auto adopt demo sync -y");

        // A running job must not delay an undo or make it fail.
        cluster.failOverTo(b);
        a.start();
        cluster.awaitMirrors(b, a);
        awaitState(b, "WAITING", "sync");
        assertThat(b.sh(IN_DATA + "ls")).doesNotContain(".bin");
        b.sh(IN_DATA + "for i in $(seq 15); do head -c 256K /dev/urandom >$i.new; done; sync -f .");
        b.sfo.awaitDryRun("undo demo");
        CompletableFuture<Reply> interrupted = b.sfo.begin("auto run sync");
        b.sfo.must("undo demo");
        interrupted.join();
        cluster.awaitMirrors(a, b);
        awaitState(a, "WAITING", "sync");
        run(a, "sync");
        a.sh(compareWithVault);

        // Fill the volume last, because a btrfs this small stays short of space once it has been full.
        a.sh(IN_DATA + "head -c 1M /dev/urandom >room.bin; dd if=/dev/zero of=fill bs=1M || sync -f . || :");
        assertThat(a.sfo.run("auto run tier").out()).contains("1 files moved, 1048576 bytes");
        a.sh(IN_DATA + "rm fill");
        List.of("snap", "scrub", "sync", "tier").forEach(name -> a.sfo.must("auto destroy demo -y " + name));
    }

    /** The destination is the standby, which copies to itself after a failover. */
    @Test
    void copiesOverSshStayIncrementalAfterAFailoverAndAnUndo() {
        assumeThat(Exec.find("sshd")).as("sshd").isPresent();
        Path ssh = directory("ssh");
        Path files = directory("files");
        Path streams = directory("streams");
        b.sh("""
                cd %s; for key in key host; do ssh-keygen -q -t ed25519 -N '' -f $key; done
                { echo IdentityFile $PWD/key; echo UserKnownHostsFile $PWD/known; echo StrictHostKeyChecking accept-new; } >client
                mkdir -p /run/sshd
                /usr/sbin/sshd -f /dev/null -h $PWD/host -o PidFile=$PWD/pid -o StrictModes=no -o AuthorizedKeysFile=$PWD/key.pub
                truncate -s 200M disk; mkfs.btrfs -q disk; mount -o loop disk %s
                """.formatted(ssh, streams));
        String configureClient = "mount --bind " + ssh + "/client /etc/ssh/ssh_config";
        String create = "auto create demo files --sync --at @monthly --path data --to root@10.77.0.12:" + files;
        assertThat(a.sfo.refused("DESTINATION-UNUSABLE", create).out()).contains("from a");
        a.sh(configureClient);
        assertThat(a.sfo.must(create).out())
                .contains("DESTINATION-UNUSABLE", "from b")
                .doesNotContain("from a");
        b.sh(configureClient);
        createMonthly("stream --sync --keep 2 --to btrfs://root@10.77.0.12" + streams);

        assertThat(b.sfo.check().codes()).doesNotContain("DESTINATION-UNUSABLE", "COPY-KEEPS-NOTHING");
        b.sh("umount /etc/ssh/ssh_config");
        for (Node member : cluster.members()) {
            assertThat(member.sfo.check().out()).contains("files cannot use", "stream cannot use", "from b");
        }
        b.sh(configureClient);

        a.sh(IN_DATA + "echo one >one; sync -f .");
        run(a, "files");
        assertThat(files.resolve("one")).hasContent("one");
        assertThat(run(a, "stream")).contains("full copy");
        assertThat(b.sh("cat " + streams + "/stream-*/data/one")).isEqualTo("one\n");
        a.sh(IN_DATA + "echo two >two");
        assertThat(run(a, "stream")).contains("incremental since stream-");

        cluster.failOverTo(b);
        awaitState(b, "WAITING", "stream");
        b.sh(IN_DATA + "echo three >three");
        assertThat(run(b, "stream")).contains("incremental since stream-", "removed from the destination");
        assertThat(b.sh("ls " + streams)).hasLineCount(2);
        assertThat(b.sh("cat " + streams + "/stream-*/data/three")).isEqualTo("three\n");

        cluster.failBack(b);
        awaitState(a, "WAITING", "stream");
        a.sh(configureClient);
        assertThat(run(a, "stream")).contains("incremental since stream-");
        b.sh("umount " + streams + "; kill $(cat " + ssh + "/pid)");
        a.sfo.expect(5, "auto run stream");
        a.sfo.must("auto destroy demo stream -y");
    }

    private Path directory(String name) {
        return Unchecked.get(() -> Files.createDirectory(cluster.folder().resolve(name)));
    }

    private void createMonthly(String nameAndOptions) {
        a.sfo.must("auto create demo " + nameAndOptions + " --volume tank --at @monthly");
    }

    private static String run(Node node, String name) {
        return node.sfo.must("auto run demo", name).text();
    }

    private static JsonNode service(Node node, String name) {
        return node.sfo.must("auto show demo", name).json();
    }

    private static Stream<String> outcomes(Node node, String name) {
        return service(node, name)
                .path("runs")
                .valueStream()
                .map(run -> run.path("appliance").asText() + " "
                        + run.path("outcome").asText());
    }

    private static void awaitState(Node node, String state, String... names) {
        for (String name : names) {
            Wait.until(
                    name + " is " + state,
                    () -> node.sfo.run("auto show demo", name),
                    reply -> reply.json().path("state").asText().equals(state));
        }
    }
}
