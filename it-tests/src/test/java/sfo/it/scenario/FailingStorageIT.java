package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Fault;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.it.cluster.client.StockClients;
import sfo.it.cluster.host.Health;
import sfo.testing.HostTest;
import sfo.testing.Invariants;
import sfo.testing.LongTest;

/** A disk, a storage daemon or a file system of the active appliance fails, on real daemons. */
@Tag("I4")
@HostTest
@LongTest
@Execution(CONCURRENT)
class FailingStorageIT extends Scenario {
    /** Longer than the built-in mirror waits for a silent replica while no agent runs. */
    private static final Duration LINK_TIMEOUT = Duration.ofSeconds(15);

    static void write(Node node, String file) {
        node.sh("cd %s; echo %s | dd of=%2$s conv=fsync; sync -f .".formatted(TANK, file));
    }

    /** Injects a fault into the home of a group with automatic failover, under a writing client. */
    static void assertWritesSurvive(Cluster cluster, Fault fault, Node survivor) {
        Health.awaitReplicaVote(cluster, cluster.home());
        RunningClient writer = cluster.startWriter(fault.name());
        writer.awaitWrites(100);
        fault.inject(cluster, cluster.home());
        survivor.sfo.awaitServing();
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    @ParameterizedTest
    @EnumSource(names = {"DISK_FAILS_WRITES", "DISK_HUNG"})
    void handsOverByItselfAndResyncsWhenTheDiskWorksAgain(Fault fault) {
        serve(localServers().disks(128).automatic());
        assertWritesSurvive(cluster, fault, b);
        a.disk().repair();
        Health.awaitReplicaVote(cluster, b);
        b.sfo.must("undo demo -y");
        Health.awaitHealthy(a);
    }

    @ParameterizedTest
    @EnumSource(names = {"DISK_DEAD", "DISK_HUNG"})
    void acknowledgesNothingWithoutDiskAndLinkAndARestartedAgentReleasesTheVolume(Fault fault) {
        serve(localServers().disks(128).automatic());
        Health.awaitReplicaVote(cluster, a);
        write(a, "kept");
        a.sh("dd if=/dev/zero of=" + TANK + "/counter bs=4k count=1 conv=fsync");
        a.killAgent();
        a.spawn("""
                n=1
                while echo $n | dd of=%s/counter bs=4k conv=sync,notrunc oflag=direct,dsync status=none; do
                    echo $n >>/run/acknowledged
                    n=$((n + 1))
                done""".formatted(TANK));
        until("a write is acknowledged", () -> a.succeeds("[ -s /run/acknowledged ]"));
        Fault.STORAGE_BLOCKED.inject(cluster, a);
        fault.inject(cluster, a);
        b.sfo.awaitServing();
        String replicated = b.sh("head -n 1 " + TANK + "/counter").strip();
        Invariants.holdsFor(
                LINK_TIMEOUT,
                "no write after " + replicated + " is acknowledged",
                () -> a.succeeds("[ $(tail -n 1 /run/acknowledged) -le " + replicated + " ]"));
        write(b, "later");

        cluster.real().network().heal();
        a.start();
        a.sfo.awaitState("STANDING_BY");
        a.disk().repair();
        Health.awaitReplicaVote(cluster, b);
        b.sfo.must("undo demo -y");
        assertThat(a.sh("cd " + TANK + "; cat kept later")).isEqualTo("kept\nlater\n");
    }

    @Test
    void kernelClientsGetNoErrorFromADeadDisk() {
        serve(localServers().disks(128).automatic());
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size 32M");
        KernelClient client = KernelClient.boot(cluster, 1);
        List<RunningClient> programs = List.of(
                client.mount(Protocol.NFS4, "n").start(Program.CREATE),
                client.mount(Protocol.ISCSI, "vm").start(Program.SQLITE));
        RunningClient smb = client.mount(Protocol.SMB, "s").start(Program.APPEND);
        Health.awaitReplicaVote(cluster, a);
        long since = System.nanoTime();

        Fault.DISK_DEAD.inject(cluster, a);

        b.sfo.awaitServing();
        for (RunningClient program : programs) {
            program.awaitWrite();
            System.out.println(program.report(since));
            // As in a failover, the replica can have a file whose creation got no reply, and which the client repeats.
            assertThat(program.errors(since)).hasSizeLessThan(2).allMatch(error -> error.contains("File exists"));
            program.assertNothingLost();
        }
        // The handover resets the connection, so a request in flight can fail. The client must never see the disk's own
        // error, though.
        smb.awaitWrite();
        System.out.println(smb.report(since));
        assertThat(smb.errors(since)).noneMatch(error -> error.contains("Input/output") || error.contains("Read-only"));
        smb.assertNothingLost();
    }

    @Test
    void blamesAHungDiskAndNotTheSilentDaemonAboveIt() {
        serve(localServers().disks(128));
        Health.awaitHealthy(a);
        write(a, "kept");
        Fault.STORAGE_DAEMON_HUNG.inject(cluster, a);
        Fault.DISK_HUNG.inject(cluster, a);
        Health.awaitFault(a, "disk:tank");
        // A successful move proves that the daemon was not restarted, because a restart would have dropped the replica.
        a.sfo.must("move demo --to b -y");
        assertThat(b.sh("cat " + TANK + "/kept")).isEqualTo("kept\n");
    }

    @Test
    void aPairMovesOffADeadDiskByTheSuggestedCommandAndRebuildsOnANewOne() {
        serve(localServers().disks(128));
        RunningClient writer = cluster.startWriter("records");
        Health.awaitHealthy(b);
        a.sh("cd " + TANK + "; sleep 600 >/dev/null 2>&1 &");
        Fault.DISK_DEAD.inject(cluster, a);
        Health.awaitFault(b, "disk:tank");
        a.sfo.expect(3, "resume demo");
        b.sfo.must(Health.awaitAdvice(b), "-y");
        writer.awaitWrite();
        writer.assertNothingLost();

        Disk replacement = a.addDisk("second", 128);
        b.sfo.must("group replace demo a a -y --backing tank=" + replacement.device());
        cluster.awaitReady(b);
    }

    @Test
    void anApplianceThatBootsWithoutItsDiskCedesTheGroup() {
        serve(localServers().disks(128).automatic());
        Health.awaitReplicaVote(cluster, a);
        write(a, "kept");
        cluster.node("w").cutPower(); // Switch the witness off, or b would fail over while a boots.
        a.cutPower();
        a.boot();
        a.output("rm", a.disk().device());
        a.start();
        b.sfo.awaitServing();
        assertThat(b.sh("cat " + TANK + "/kept")).isEqualTo("kept\n");
    }

    @Test
    void refusesToMoveOffADeadDiskWhileTheReplicaIsBehind() {
        serve(localServers().disks(128));
        a.sfo.must("cdp disable demo/tank -y");
        write(a, "alone");
        Fault.DISK_DEAD.inject(cluster, a);
        Health.awaitFault(a, "disk:tank");
        assertThat(Health.awaitAdvice(a)).doesNotStartWith("move");
        a.sfo.refused("MIRROR-BEHIND", "move demo --to b -y");
    }

    @Test
    void restartsTheStorageDaemonsInPlace() {
        serve(localServers().disks(128).automatic());
        long generation = a.sfo.status().generation();
        for (Fault fault : List.of(Fault.STORAGE_DAEMON_KILLED, Fault.FUSE_DAEMON_KILLED, Fault.STORAGE_DAEMON_HUNG)) {
            assertWritesSurvive(cluster, fault, a);
            Health.awaitReplicaVote(cluster, a);
            Health.awaitHealthy(a);
        }
        assertThat(a.sfo.status().generation()).isEqualTo(generation);
    }

    @Test
    void remountsAFileSystemThatHasShutDownAndKeepsItsMirror() {
        serve(realServers().tools("xfs_io"));
        a.sfo.must("cdp create demo/more --size 300M --fs xfs");
        cluster.awaitReady(a);
        List<String> links = a.sfo.status().group().findValuesAsText("link");
        for (String volume : List.of(TANK, "/srv/sfo/demo/more")) {
            a.sh("xfs_io -x -c shutdown " + volume);
            until(volume + " is writable", () -> a.succeeds("echo x >" + volume + "/data/after; sync -f " + volume));
            Health.awaitHealthy(a);
        }
        assertThat(StockClients.of(cluster).smbError("s", "ls")).isEmpty();
        assertThat(a.sfo.status().group().findValuesAsText("link")).isEqualTo(links);
    }

    @Test
    void reportsRecordedErrorsWithoutAHandoverAndResumeRepairsThem() {
        serve(realServers().automatic());
        Health.awaitReplicaVote(cluster, a);
        String device = "$(findmnt -no SOURCE " + TANK + ")";
        a.sh("echo test >/sys/fs/ext4/$(basename " + device + ")/trigger_fs_error; sync -f " + TANK);
        Health.awaitFault(b, "errors:tank");
        a.sfo.must(Health.awaitAdvice(a));
        Health.awaitHealthy(a);
        assertThat(a.sh("tune2fs -l " + device)).doesNotContain("with errors");
    }

    @Test
    void servesTheOlderStateWhenTheActiveApplianceDiesDuringAResync() {
        serve(localServers().volume("--size 256M"));
        String file = TANK + "/file";
        String sum = a.sh("head -c 60M /dev/urandom | tee " + file + " | md5sum; sync -f " + TANK);
        b.cutPower();
        a.sh("dd if=/dev/urandom of=" + file + " bs=1M count=60 conv=notrunc,fsync");
        a.sh("tc qdisc add dev eth1 root tbf rate 20mbit burst 64k latency 50ms");
        b.start();
        a.sfo.await(
                "the file is partly overwritten",
                status -> status.mirror().at("/resync/doneBytes").asLong() > (8 << 20));
        a.cutPower();
        Health.awaitActiveSilent(b);
        b.sfo.expect(3, "failover demo -y");
        b.sfo.must("failover demo -y --accept-loss");
        assertThat(b.sh("md5sum <" + file)).isEqualTo(sum);

        cluster.failBack(b, "--accept-loss");
        assertThat(a.sh("md5sum <" + file)).isEqualTo(sum);
        cluster.members().forEach(member -> member.sfo.awaitReason("SPLIT-BRAIN-COPY"));
        String copy = a.sfo.status().mirror().at("/copies/splitBrain/0").asText();
        a.sh("mkdir /run/copy; mount -o ro,noload " + copy + " /run/copy");
        assertThat(a.sh("md5sum </run/copy/file")).isNotEqualTo(sum);
    }
}
