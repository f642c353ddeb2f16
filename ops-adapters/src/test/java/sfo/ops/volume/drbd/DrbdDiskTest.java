package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.guard.ChangeDetector;
import sfo.ops.volume.guard.Trust;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;
import sfo.testing.Internals;

/** A reboot changes the disk at a resource's path. The disks are loop devices, and DRBD's answers are scripted. */
@HostTest
class DrbdDiskTest extends Sandbox {
    private static final String STATUS = """
            exists resource name:sfo-g1.tank role:Secondary suspended:no
            exists device name:sfo-g1.tank volume:0 minor:100 disk:Inconsistent size:32768
            """;
    private static final List<String> MIRRORED = List.of("echo", "F245:0000:0000:0000:1:1");
    private static final List<String> WROTE_ALONE = List.of("echo", "F245:BCE9:0000:0000:1:1");

    private final String own = loopDevice("own", 40 << 20);
    private final String other = loopDevice("other", 40 << 20);
    private final Path path = Path.of("/dev", id + "-disk");
    private final Volume manual = Samples.volume(
            "tank", 32 << 20, Volume.FileSystem.EXT4, Map.of("a", "drbd:sfo-g1.tank", "b", "drbd:sfo-g1.tank"));
    private final Volume managed = manual.withManagedDrbd(
            Optional.of(new ManagedDrbd("1", 100, Map.of("a", path.toString(), "b", "/dev/sdc"), false)));
    private final List<String> words = new ArrayList<>();
    private List<String> getGi = MIRRORED;
    private String status = STATUS;
    private boolean statusFails;
    private DrbdMirror mirror;
    private Object side;

    @BeforeEach
    void start() throws Exception {
        DrbdFiles files = new DrbdFiles(
                "a",
                () -> Map.of("a", "127.0.0.1", "b", "127.0.0.2"),
                0,
                false,
                dir.resolve("drbd"),
                dir.resolve("etc"),
                dir.resolve("run"),
                dir.resolve("driver"));
        files.generateSecret(GROUP, managed);
        mirror = new DrbdMirror(files, "a", new Exec(this::script));
        mirror.close(); // Stop the watcher, which would race with the scripted answers.
        atEnd(() -> Files.deleteIfExists(path));
        side = Internals.volume(mirror, GROUP, "tank");
        bootWith(own);
    }

    private List<String> script(List<String> argv) {
        if (!argv.get(0).matches("drbd.*|dmsetup|modprobe|dmesg")) {
            return argv;
        }
        words.addAll(argv);
        if (argv.contains("disconnect")) {
            status = status.replaceAll("Connected|Connecting", "StandAlone");
        }
        if (statusFails && argv.contains("events2")) {
            return List.of("false");
        }
        if (argv.contains("get-gi")) {
            return getGi;
        }
        if (argv.contains("--dry-run")) {
            return List.of("echo", "drbdsetup new-resource sfo-g1.tank");
        }
        if (argv.contains("sh-ll-dev") || argv.contains("sh-dev")) {
            return List.of("echo", path.toString());
        }
        return List.of("printf", "%s", argv.contains("events2") && words.contains("attach") ? status : "");
    }

    private void bootWith(Object disk) {
        run("ln", "-sf", disk, path);
        words.clear();
    }

    private void open(Volume volume) throws HostException {
        mirror.openTarget(GROUP, volume, claim(2, "b"), false, call());
    }

    @ParameterizedTest
    @ValueSource(strings = {"manual", "managed", "converted"})
    void aReplicaWithoutAFileSystemAttachesOnlyItsOwnDevice(String origin) throws Exception {
        Volume volume = origin.equals("manual") ? manual : managed;
        if (origin.equals("converted")) {
            mirror.takeOver(MirrorRecord.fresh(GROUP, volume), call());
        } else {
            mirror.create(GROUP, volume, call());
        }
        bootWith(other);
        assertThatThrownBy(() -> open(volume)).hasMessageContaining(path.toString());
        assertThat(words).doesNotContain("create-md", "attach");

        bootWith(own);
        open(volume);
        assertThat(words).contains("attach");
    }

    @Test
    void aManagedResourceTakesDataWithoutASignatureOnlyAfterAWipe() throws Exception {
        sh("yes | dd of=$0 bs=1M seek=20 count=1 iflag=fullblock conv=fsync", own);
        assertThatThrownBy(() -> mirror.create(GROUP, managed, call()))
                .hasMessageContainingAll("data without a known signature at 20 MiB", "add --wipe");
        assertThat(words).doesNotContain("create-md");

        mirror.wipeBacking(GROUP, managed, call());
        mirror.create(GROUP, managed, call());
        assertThat(words).contains("create-md");
    }

    @Test
    void aDiskThatOnlyHeldMetadataIsBlankAfterTheVolumeIsDestroyed() throws Exception {
        mirror.create(GROUP, managed, call());
        run("drbdmeta", "--force", "-", "v08", own, "internal", "create-md");
        mirror.destroy(GROUP, managed, call());
        words.clear();

        mirror.checkBacking(GROUP, managed, false, call());
    }

    @Test
    void aManualResourceDoesNotOverwriteDataWithoutASignature() throws Exception {
        status = STATUS + "exists connection name:sfo-g1.tank conn-name:peer connection:StandAlone role:Unknown\n";
        run("drbdmeta", "--force", "-", "v08", own, "internal", "create-md");
        sh("yes | dd of=$0 bs=1M seek=20 count=1 iflag=fullblock conv=fsync", own);
        assertThatThrownBy(() -> mirror.create(GROUP, manual, call())).hasMessageContaining("signature at 20 MiB");
        assertThatThrownBy(() -> mirror.format(GROUP, manual, call()))
                .hasMessageContainingAll("signature at 20 MiB", "blkdiscard --zeroout");

        sh("dd if=/dev/zero of=$0 bs=1M seek=20 count=1 conv=fsync", own);
        mirror.create(GROUP, manual, call());
    }

    @Test
    void aDiskCanBeReplacedBeforeItsFirstSync() throws Exception {
        mirror.create(GROUP, managed, call());
        bootWith(other);
        mirror.create(GROUP, managed, call());
        assertThat(words).contains("create-md", "attach");
    }

    @Test
    void aRecordOfAnEarlierReleaseOpensWithoutADeviceId() throws Exception {
        Internals.of(side, RecordFile.class).save(MirrorRecord.fresh(GROUP, managed));
        open(managed);
        assertThat(words).contains("attach");
    }

    private void wasPrimary(Sync sync) throws HostException {
        run("mkfs.ext4", "-q", own);
        Internals.of(side, DrbdDisk.class).learn(managed, call());
        Internals.of(side, RecordFile.class)
                .save(MirrorRecord.fresh(GROUP, managed).under(claim(1, "a")).as(Role.PRIMARY, sync, Instant.now()));
    }

    private void stepDown() throws HostException {
        mirror.primary()
                .revert(new PrimaryVolume(GROUP, managed, "a", claim(1, "a")), Facts.of("served", "yes"), call());
    }

    private Sync sync() throws HostException {
        return mirror.state(GROUP, managed, call()).sync();
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "blank", "foreign"})
    void onlyItsOwnDiskDecidesWhetherAFormerPrimaryHasDiverged(String disk) throws Exception {
        wasPrimary(Sync.REPLICATING);
        bootWith(disk.equals("missing") ? dir.resolve("nothing") : other);
        getGi = disk.equals("foreign") ? MIRRORED : List.of("false");
        stepDown();
        assertThat(sync()).isEqualTo(Sync.FAILED);

        bootWith(own);
        getGi = MIRRORED;
        assertThat(sync()).isEqualTo(Sync.LOST);
        getGi = WROTE_ALONE;
        status = STATUS.replace("Inconsistent", "UpToDate");
        assertThat(sync()).isEqualTo(Sync.SOLO);
        assertThatThrownBy(() -> open(managed)).isInstanceOf(HostException.class);
        assertThat(Internals.of(side, RecordFile.class).need().sync()).isEqualTo(Sync.SOLO);
        assertThat(words).doesNotContain("create-md", "connect", "adjust");
    }

    @Test
    void aStandalonePrimaryStaysDivergedWithoutItsDisk() throws Exception {
        wasPrimary(Sync.SOLO);
        Files.delete(path);
        getGi = List.of("false");
        stepDown();
        assertThat(sync()).isEqualTo(Sync.SOLO);
    }

    private void connected(String role, String disk, String peerRole, String peerDisk) {
        words.add("attach");
        status = STATUS.replace("Secondary", role).replace("Inconsistent", disk)
                + "exists connection connection:Connected role:" + peerRole
                + "\nexists peer-device replication:Established peer-disk:" + peerDisk;
    }

    private void promote() throws HostException {
        mirror.primary().apply(new PrimaryVolume(GROUP, managed, "a", claim(1, "a")), call());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDisklessPrimaryUsesOnlyAReplicaThatItSawUpToDate(boolean resynced) throws Exception {
        wasPrimary(resynced ? Sync.REPLICATING : Sync.SYNCING);
        connected("Primary", "Diskless", "Secondary", "UpToDate");
        assertThat(sync()).isEqualTo(resynced ? Sync.REPLICATING : Sync.FAILED);
        assertThat(Internals.of(side, RecordFile.class).marker(Marker.DETACHED).isSet())
                .isEqualTo(resynced);
        assertThat(words.contains("disconnect")).isEqualTo(!resynced);
    }

    @ParameterizedTest
    @ValueSource(strings = {"fencing", "no"})
    void aDisklessPrimaryHasDivergedUnlessItIsStillFrozen(String suspended) throws Exception {
        wasPrimary(Sync.REPLICATING);
        connected("Primary", "Diskless", "Unknown", "DUnknown");
        status = status.replace("Connected", "Connecting").replace("suspended:no", "suspended:" + suspended);
        assertThat(sync()).isEqualTo(Sync.FAILED);
        assertThat(words.contains("disconnect")).isEqualTo(suspended.equals("no"));
        assertThat(Internals.of(side, RecordFile.class).need().sync())
                .isEqualTo(suspended.equals("no") ? Sync.SOLO : Sync.REPLICATING);
    }

    @ParameterizedTest
    @EnumSource(names = {"LOST", "INCONSISTENT"})
    void aReplicaWhoseResyncMayHaveBeenSkippedWaitsForItsPrimarysWord(Sync before) throws Exception {
        Internals.of(side, RecordFile.class)
                .save(MirrorRecord.fresh(GROUP, managed).as(Role.SECONDARY, before, Instant.now()));
        connected("Secondary", "UpToDate", "Primary", "Diskless");
        assertThat(sync()).isEqualTo(before == Sync.LOST ? Sync.LOST : Sync.OUTDATED);
        mirror.targetSynced(GROUP, managed, claim(2, "b"), "link", call());
        assertThat(sync()).isEqualTo(Sync.REPLICATING);
    }

    @Test
    void aFailingDrbdsetupIsNoStoppedResource() throws Exception {
        wasPrimary(Sync.SOLO);
        Files.writeString(dir.resolve("driver"), "version: 8.4.11");
        statusFails = true;
        assertThatThrownBy(this::stepDown).isInstanceOf(HostException.class);
        assertThat(Internals.of(side, RecordFile.class).need().role()).isEqualTo(Role.PRIMARY);
    }

    @Test
    void aResourceWithoutTheFailureHandlerIsReported() throws Exception {
        wasPrimary(Sync.REPLICATING);
        connected("Primary", "UpToDate", "Secondary", "UpToDate");
        assertThat(sync()).isEqualTo(Sync.REPLICATING);

        assertThat(mirror.findings(GROUP, managed, call()))
                .extracting(Reason::mend)
                .contains("run: drbdadm adjust sfo-g1.tank");
        assertThat(Internals.of(side, DrbdFiles.class).handlerFile(managed)).exists();
    }

    @Test
    void aPrimaryWhoseDiskFailsAtTheStartIsStoppedAgain() throws Exception {
        wasPrimary(Sync.REPLICATING);
        status = STATUS.replace("Inconsistent", "Diskless");
        assertThatThrownBy(this::promote).isInstanceOf(HostException.class);
        assertThat(words).containsSubsequence("attach", "down");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDistrustedReplicaIsCopiedInFull(boolean ahead) throws Exception {
        Internals.of(side, RecordFile.class)
                .save(MirrorRecord.fresh(GROUP, managed)
                        .under(claim(2, "b"))
                        .as(Role.SECONDARY, Sync.LOST, Instant.now()));
        connected("Secondary", "UpToDate", "Unknown", "DUnknown");
        status = status.replace("Connected", "Connecting").replace("Established", "Off");
        mirror.distrustReplica(GROUP, managed, ahead, call());
        assertThat(words).contains("disconnect");
        assertThat(sync()).isEqualTo(ahead ? Sync.SOLO : Sync.LOST);
        open(managed);
        assertThat(words).contains("create-md");
        assertThat(SplitBrainCopy.in(Internals.of(side, RecordFile.class).folder(), "tank"))
                .hasSize(ahead ? 1 : 0);
    }

    @Test
    void aCommandThatCannotRunFailsTheStepDown() throws Exception {
        wasPrimary(Sync.REPLICATING);
        getGi = List.of("/nowhere/drbdadm");
        assertThatThrownBy(this::stepDown).hasMessageContaining("drbdadm");
    }

    @Test
    void endingASnapshotKeepsTheRecordOfAnOutsideChange() throws Exception {
        wasPrimary(Sync.REPLICATING);
        ChangeDetector changes = new ChangeDetector(EXEC, Internals.of(side, RecordFile.class), dir);
        changes.lowerTo(Trust.CHANGED);
        Internals.of(side, DrbdCopies.class).source(managed).abandon(call());
        assertThat(changes.trust()).isEqualTo(Trust.CHANGED);
    }
}
