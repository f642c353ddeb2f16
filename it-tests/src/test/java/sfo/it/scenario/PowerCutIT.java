package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Fault;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.cluster.host.AddressWatch;
import sfo.it.cluster.host.Health;
import sfo.it.cluster.host.Journals;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Power cuts and killed processes under clients of three file systems, on disks that lose unflushed writes. */
@Tag("I1")
@Tag("I4")
@Tag("I6")
@HostTest
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PowerCutIT extends Scenario {
    private static final Map<String, Integer> MEBIBYTES = Map.of("ext4", 128, "xfs", 320, "btrfs", 256);

    private final List<RunningClient> writers = new ArrayList<>();

    @BeforeEach
    void serveEachFileSystem() {
        reuse(localServers().withoutVolume().tools("nbdfuse", "mkfs.xfs", "mkfs.btrfs", "tcpdump", "tgtd"));
        if (a.disks().isEmpty()) {
            MEBIBYTES.forEach((type, size) -> createExport(type, size, "--fs " + type));
            a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume ext4 --size 32M");
            cluster.awaitReady(a);
        }
    }

    private void createExport(String name, int mebibytes, String options) {
        String onA = a.addDisk(name, mebibytes).device();
        String onB = b.addDisk(name, mebibytes).device();
        a.sfo.must("cdp create demo/%s --size %dM --backing a=%s --backing b=%s %s"
                .formatted(name, mebibytes, onA, onB, options));
        a.sfo.must("share create demo " + name + " --nfs --path data --client 10.77.0.0/24 --volume " + name);
    }

    @Test
    @Tag("I5")
    void killingTheAgentDoesNotAffectClients() {
        startWriters("agent-killed");
        var before = a.dump();
        String listDaemons = "ps -C qemu-storage-daemon,ganesha.nfsd,qemu-storage-da -o pid=,comm=";
        String daemons = a.sh(listDaemons);
        assertThat(daemons).contains("qemu-storage", "ganesha");

        a.killAgent();
        awaitWrites(50);
        assertThat(b.sfo.status().replicatesAs("SECONDARY")).isTrue();
        a.start();
        cluster.awaitMirrors(a, b);
        awaitWrites(20);
        assertThat(a.sh(listDaemons)).isEqualTo(daemons);
        assertThat(HostDump.differences(before, a.dump())).isEmpty();
        writers.forEach(
                writer -> assertThat(writer.workload().log().lastError()).isEmpty());
        assertWritersContinueWithoutLoss();
    }

    @ParameterizedTest
    @LongTest
    @EnumSource(names = {"NFS_SERVER_KILLED", "FUSE_DAEMON_KILLED"})
    void aKilledDaemonIsRestarted(Fault fault) {
        startWriters(fault.name());
        awaitWrites(20);
        fault.inject(cluster, a);
        awaitWrites(20);
        Health.awaitHealthy(a);
        a.sfo.await("the finding has cleared", status -> !status.codes().contains("NOT-SERVED"));
        cluster.awaitMirrors(a, b);
        assertWritersContinueWithoutLoss();
    }

    @Test
    void aFailoverAndItsUndoLoseNothingAndOnlyTheActiveApplianceUsesTheAddress() {
        var before = b.dump();
        AddressWatch watch = AddressWatch.start(cluster);
        startWriters("failover");
        writers.add(cluster.startWriter(cluster.real().iscsiWriter("vm", 1, true)));
        awaitWrites(100);
        a.cutPower();
        Instant cut = Instant.now();
        b.sfo.must("failover demo");
        assertWritersContinueWithoutLoss();

        startWriters("undo");
        writers.add(cluster.startWriter(cluster.real().iscsiWriter("vm", 1, true)));
        a.start();
        cluster.awaitMirrors(b, a);
        b.sfo.awaitDryRun("undo demo");
        Instant undo = Instant.now();
        b.sfo.must("undo demo");
        cluster.awaitMirrors(a, b);
        assertWritersContinueWithoutLoss();
        assertThat(HostDump.differences(before, b.dump())).isEmpty();

        // The first frames from b must come from its link check, which runs once the volumes and servers are up.
        Instant linkCheck = Journals.lastIntent(b, "wire.");
        assertThat(linkCheck).isBetween(cut, undo);
        assertThat(watch.times(b)).isNotEmpty().allMatch(linkCheck::isBefore);
        assertThat(watch.times(a))
                .anyMatch(cut::isAfter)
                .anyMatch(undo::isBefore)
                .noneMatch(time -> time.isAfter(cut) && time.isBefore(undo));
    }

    @Test
    @Tag("I7")
    @LongTest
    void theActiveApplianceResumesAfterBothLostPower() {
        startWriters("both-return");
        awaitWrites(100);
        cluster.members().forEach(Node::cutPower);
        cluster.start();
        cluster.awaitMirrors(a, b);
        assertWritersContinueWithoutLoss();
    }

    /**
     * Adds an asynchronous mirror as the negative control. This runs last, because every failover needs --accept-loss
     * once the group has such a mirror.
     */
    @Test
    @LongTest
    @Order(Integer.MAX_VALUE)
    void onlySynchronousReplicasAreCompleteAfterBothLostPower() {
        createExport("async", 64, "--mode async");
        cluster.awaitMirrors(a, b);
        startWriters("standby-returns");
        RunningClient unprotected = cluster.startWriter(cluster.nfsWriter("async", "before"));
        awaitWrites(100);
        cluster.members().forEach(Node::cutPower);

        b.start();
        b.sfo.await("the group is known", Status::knowsGroup);
        b.sfo.must("failover demo --accept-loss");
        assertWritersContinueWithoutLoss();
        cluster.startWriter(cluster.nfsWriter("async", "after")).awaitWrite();
        assertThat(hasLostWrites(unprotected)).isTrue();
        cluster.start();
        cluster.awaitMirrors(b, a);
        b.sfo.whenReady("undo demo --accept-loss");
    }

    private static boolean hasLostWrites(RunningClient writer) {
        try {
            return !writer.workload().verify().lost().isEmpty();
        } catch (IOException fileIsMissing) {
            return true;
        }
    }

    @Test
    @LongTest
    void anUndoSavesTheHomesStandaloneWritesInASplitBrainCopy() {
        b.sh("ip link set eth1 down");
        a.sfo.await(
                "every volume is standalone",
                status -> status.group().path("mirrors").findValuesAsText("sync").stream()
                        .allMatch("SOLO"::equals));
        startWriters("standalone");
        awaitWrites(20);
        a.cutPower();
        b.sh("ip link set eth1 up");
        b.sfo.expect(3, "failover demo");
        b.sfo.must("failover demo --accept-loss");

        startWriters("diverged");
        a.start();
        b.sfo.awaitDryRun(reply -> reply.out().contains("MIRROR-DIVERGED"), "undo demo");
        b.sfo.must("undo demo --accept-loss");
        cluster.awaitMirrors(a, b);
        assertWritersContinueWithoutLoss();

        Map<String, String> copies = new HashMap<>();
        for (JsonNode mirror : a.sfo.status().group().path("mirrors")) {
            String copy = mirror.path("detail").asText().replaceFirst(".*split-brain copy saved in ", "");
            assertThat(Path.of(copy)).isRegularFile();
            copies.put(mirror.path("volume").asText(), copy);
        }
        assertThat(copies).containsOnlyKeys(MEBIBYTES.keySet());
        a.sh("mount --mkdir -o loop " + copies.get("ext4") + " /run/copy");
        assertThat(a.sh("ls /run/copy/data")).contains("standalone").doesNotContain("diverged");
        a.sh("umount /run/copy; rm " + String.join(" ", copies.values()));
    }

    /** Starts a writer on each file system. Earlier writers are no longer checked. */
    private void startWriters(String file) {
        writers.clear();
        MEBIBYTES.keySet().forEach(export -> writers.add(cluster.startWriter(cluster.nfsWriter(export, file))));
    }

    private void awaitWrites(int more) {
        writers.forEach(writer -> writer.awaitWrites(more));
    }

    private void assertWritersContinueWithoutLoss() {
        awaitWrites(20);
        writers.forEach(RunningClient::assertNothingLost);
    }
}
