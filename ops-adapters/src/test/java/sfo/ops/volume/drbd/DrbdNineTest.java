package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Sandbox.call;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.drbd.kernel.DrbdEvents;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.DrbdStatus.Connection;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;

/**
 * Tests the commands sent to DRBD 9 on appliance a, with replica b and tiebreaker c. The dry-run output was recorded
 * from drbdadm 9.22. The kernel's answers are scripted, because the test machines have DRBD 8.4 only.
 */
@HostTest
class DrbdNineTest {
    private static final Volume VOLUME = DrbdStatesTest.VOLUME;
    private static final Claim CLAIM = new Claim(2, "a", "0123");
    private static final String DRY_RUN = """
            drbdsetup new-resource r0 1 --quorum=majority
            drbdsetup new-minor r0 0 0
            drbdsetup new-peer r0 2 --_name=b --ko-count=0 --protocol=C
            drbdsetup new-peer r0 0 --_name=c --ko-count=0 --protocol=A
            drbdsetup new-path r0 2 ipv4:127.0.0.1:7788 ipv4:127.0.0.2:7788
            drbdsetup new-path r0 0 ipv4:127.0.0.1:7788 ipv4:127.0.0.3:7788
            drbdsetup peer-device-options r0 0 0 --bitmap=no
            drbdmeta 0 v09 /dev/sdx internal apply-al
            drbdsetup attach 0 /dev/sdx /dev/sdx internal
            drbdsetup connect r0 2
            drbdsetup connect r0 0
            """;
    private static final String REPLICA_DEAD = """
            exists resource name:r0 role:Secondary suspended:no
            exists connection name:r0 peer-node-id:0 conn-name:c connection:Connected role:Secondary
            exists connection name:r0 peer-node-id:2 conn-name:b connection:Connecting role:Unknown
            exists device name:r0 volume:0 minor:0 disk:UpToDate client:no quorum:yes size:65496
            exists peer-device name:r0 peer-node-id:0 conn-name:c volume:0 replication:Established peer-disk:Diskless peer-client:yes
            exists peer-device name:r0 peer-node-id:2 conn-name:b volume:0 replication:Off peer-disk:DUnknown peer-client:no
            exists -
            """;

    @TempDir
    Path folder;

    private final List<String> changes = new CopyOnWriteArrayList<>();
    private String configured = DRY_RUN.replace(" --ko-count=0", "");
    private String running = "";
    private String events = REPLICA_DEAD;
    private String bitmapUuid = "0000";
    private String content = "TYPE=ext4\nUUID=1111";
    private boolean up = true;
    private DrbdMirror mirror;

    @BeforeEach
    void start() throws HostException {
        Thread test = Thread.currentThread();
        // Only the test's thread gets the scripted answers, so that the background watcher cannot race with it.
        mirror = new DrbdMirror(
                new DrbdFiles("a", Map::of, 0, false, folder, folder, folder, Path.of("/proc/drbd")),
                "a",
                new Exec(argv -> Thread.currentThread().equals(test)
                        ? List.of("printf", "%s", answer(String.join(" ", argv)))
                        : List.of("/nowhere/drbdsetup")));
    }

    @AfterEach
    void stop() throws HostException {
        mirror.close();
    }

    private String answer(String command) {
        return switch (command) {
            case "drbdadm --dry-run up r0" -> configured;
            case "drbdsetup show r0" -> running;
            case "drbdsetup events2 --now --statistics r0" -> up ? events : "exists -";
            case "drbdadm get-gi r0:b" -> "F245:" + bitmapUuid + ":0000:0000:1:1";
            case "drbdadm sh-ll-dev r0" -> folder + "/sdx";
            default -> {
                if (command.startsWith("drbdadm ")) {
                    change(command.substring("drbdadm ".length()));
                }
                yield command.equals("blkid --probe -o export -n nodrbd " + folder + "/sdx") ? content : "";
            }
        };
    }

    private void change(String command) {
        changes.add(command);
        switch (command) {
            case "down r0" -> up = false;
            case "attach r0" -> up = true;
            case "invalidate r0" -> events = events.replace(" disk:UpToDate", " disk:Inconsistent");
            case "primary r0" -> events = events.replace("r0 role:Secondary", "r0 role:Primary");
            default -> {}
        }
    }

    private void create() throws HostException {
        mirror.create("g1", VOLUME, call());
    }

    private void promote() throws HostException {
        mirror.primary().apply(new PrimaryVolume("g1", VOLUME, "a", CLAIM), call());
    }

    private List<String> findings() throws HostException {
        return mirror.findings("g1", VOLUME, call()).stream()
                .map(reason -> reason.code() + " " + reason.weight())
                .toList();
    }

    @Test
    void theStatusDescribesTheReplicaWhicheverPeerIsListedFirst() throws HostException {
        assertThat(DrbdEvents.parse(REPLICA_DEAD).map(DrbdStatus::connection)).contains(Connection.Connecting);
        String thirdCopy = REPLICA_DEAD
                .replace("Diskless peer-client:yes", "UpToDate peer-client:no")
                .replace("conn-name:b", "conn-name:b.example.com");
        assertThat(DrbdEvents.parse(thirdCopy, Set.of("a", "b")).map(DrbdStatus::connection))
                .contains(Connection.Connecting);
    }

    @Test
    void theTiebreakerStaysConnected() throws Exception {
        create();
        promote();
        mirror.disconnect("g1", VOLUME, call());
        mirror.distrust("g1", VOLUME, call());
        assertThat(changes)
                .containsExactly("disconnect --force r0:b", "primary r0", "disconnect r0:b", "invalidate-remote r0:b");
    }

    @Test
    void theSplitBrainVictimConnectsOnceWithDiscardMyData() throws Exception {
        create();
        bitmapUuid = "BCE9";
        mirror.openTarget("g1", VOLUME, CLAIM, false, call());
        mirror.openTarget("g1", VOLUME, CLAIM, false, call());
        assertThat(changes)
                .containsExactly(
                        "down r0",
                        "invalidate r0",
                        "new-resource r0",
                        "new-minor r0",
                        "new-peer r0",
                        "new-path r0",
                        "peer-device-options r0",
                        "attach r0",
                        "connect --discard-my-data r0:b",
                        "adjust r0");
    }

    @Test
    void protocolsAAndBAreLossyWithADeadPeerOrAStoppedResource() throws HostException {
        assertThat(findings()).as("only the tiebreaker uses protocol A").isEmpty();
        String synchronous = configured;
        for (String protocol : List.of("A", "B")) {
            configured = synchronous.replace("protocol=C", "protocol=" + protocol);
            for (boolean isUp : List.of(true, false)) {
                up = isUp;
                assertThat(findings()).containsExactly("MIRROR-ASYNC LOSSY");
            }
        }
        assertThat(changes).isEmpty();
    }

    @Test
    void theRunningProtocolCountsEvenIfTheFileWasCorrected() throws HostException {
        running = """
                resource "r0" {
                    connection {
                        _peer_node_id 2;
                        net {
                            protocol    B;
                            _name       "b";
                        }
                    }
                }
                """;
        assertThat(findings()).containsExactly("MIRROR-ASYNC LOSSY");
    }

    @Test
    void settingsThatAllowAnEndlessStallAreReported() throws HostException {
        String noTiebreaker = configured.replaceAll(".*peer\\S* r0 0 .*\n", "");
        for (String settings : List.of(
                DRY_RUN,
                noTiebreaker,
                configured.replace("majority", "all"),
                configured.replace("--_name=b", "--_name=b --fencing=resource-and-stonith"))) {
            configured = settings;
            assertThat(findings()).as(settings).containsExactly("DRBD-MAY-STALL WARNS");
        }
    }

    @Test
    void disabledFlushesAreReported() throws HostException {
        String usual = configured;
        for (String option : List.of("--disk-flushes=no", "--md-flushes=no")) {
            configured = usual + "drbdsetup attach 0 /dev/sdb /dev/sdb internal " + option + "\n";
            assertThat(findings()).as(option).containsExactly("FLUSHES-DISABLED WARNS");
        }
    }

    @Test
    void anAmbiguousReplicaIsReported() throws HostException {
        configured = configured.replace("--bitmap=no", "").replace("_name=b", "_name=node2");
        assertThat(findings()).contains("DRBD-PEER-UNKNOWN LOSSY");
    }

    @Test
    void lostQuorumBlocksBeforeAnyChange() throws Exception {
        create();
        events = events.replace("quorum:yes", "quorum:no");
        assertThat(findings()).containsExactly("DRBD-NO-QUORUM BLOCKS");
        assertThatThrownBy(this::promote).hasMessageContaining("has no quorum");
        assertThat(changes).isEmpty();
    }

    @Test
    void creationDoesNotStartAResyncOverExistingData() throws Exception {
        events = events.replace("Connecting", "StandAlone").replace(" disk:UpToDate", " disk:Inconsistent");
        assertThatThrownBy(this::create).hasMessageContaining("/sdx holds ext4");
        assertThat(changes).isEmpty();
        content = "DEVNAME=/dev/sdx";
        Sandbox.sparseFile(folder.resolve("sdx"), 32 << 20);
        create();
        assertThat(changes).containsExactly("adjust r0");
    }

    @Test
    void cleanupAfterARefusedCreateLeavesTheResourceInUse() throws Exception {
        events = events.replace("r0 role:Secondary", "r0 role:Primary");
        assertThatThrownBy(this::create).hasMessageContaining("is already primary");
        mirror.destroy("g1", VOLUME, call());
        assertThat(changes).isEmpty();
        MirrorState state = mirror.state("g1", VOLUME, call());
        assertThat(state.sync()).isEqualTo(Sync.NEW);
        assertThat(state.since()).isEmpty();
    }

    @Test
    void unreplicatedWritesCanBeRestoredButNotMadeAReplica() throws Exception {
        bitmapUuid = "BCE9";
        assertThatThrownBy(this::create).hasMessageContaining("has local writes");
        mirror.adopt("g1", VOLUME, call());
        promote();
        assertThat(changes).containsExactly("disconnect --force r0:b", "primary r0");
    }

    @Test
    void anotherBackingDiskIsNeverAttached() throws Exception {
        create();
        promote();
        assertThat(mirror.state("g1", VOLUME, call()).sync()).isEqualTo(Sync.SOLO);
        up = false;
        content = "TYPE=ext4\nUUID=2222";
        changes.clear();
        assertThat(findings()).containsExactly("MIRROR-UNFIT BLOCKS");
        assertThatThrownBy(this::promote).hasMessageContaining("expected UUID 1111");
        assertThatThrownBy(() -> mirror.openTarget("g1", VOLUME, CLAIM, false, call()))
                .hasMessageContaining("expected UUID 1111");
        assertThat(changes).isEmpty();
    }
}
