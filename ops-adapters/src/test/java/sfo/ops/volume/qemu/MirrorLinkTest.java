package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.ops.api.HostException;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.RecordWriter;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.commands.Records;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.ExportName;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.model.Volume.LinkLoss;
import sfo.protocol.model.Volume.Mode;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.MirroredVolume;
import sfo.testing.HostTest;
import sfo.testing.Internals;
import sfo.testing.Invariants;

/** How a mirror handles broken links, returning appliances and outdated claims. */
@HostTest
@Order(1) // Starts first, because it spends most of its time waiting.
class MirrorLinkTest extends Sandbox {
    private static final Claim FIRST = claim(1, "a");
    private static final Claim SECOND = claim(2, "b");
    private static final Claim THIRD = claim(3, "a");

    private final MirrorPair pair = new MirrorPair(this);
    private Volume volume = MirrorPair.volume(FileSystem.EXT4);

    @Test
    void aSilentCutStallsClientsForSecondsAndBothSidesKnowSinceWhen() throws Exception {
        volume = volume.withBytes(128L << 20);
        pair.useDefaultTick();
        pair.serve(volume, FIRST);
        Instant linked = pair.a.state(volume).since().orElseThrow();
        writeRandom(pair.a.point().resolve("data/before"), 64);
        RecordWriter client = pair.startWriter();

        pair.cut();
        Instant cut = Instant.now();
        pair.a.await(volume, Sync.SOLO);
        pair.b.await(volume, Sync.LOST);
        client.awaitWrites();

        // Both sides record the time of the last traffic as the time of the link loss, although they notice the loss
        // later.
        Instant silent = cut.plus(Timings.PRIMARY_TIMEOUT.dividedBy(2));
        assertThat(pair.a.state(volume).since().orElseThrow()).isAfter(linked).isBefore(silent);
        assertThat(pair.b.state(volume).since().orElseThrow()).isAfter(linked).isBefore(silent);
        assertThat(pair.a.state(volume).bytesBehind()).isPositive();

        pair.heal();
        String lost = pair.a.state(volume).link();
        pair.begin(pair.a, pair.b, volume, FIRST);
        assertThat(pair.a.state(volume).sync()).isIn(Sync.SYNCING, Sync.REPLICATING);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.INCONSISTENT);
        assertThatThrownBy(() -> pair.b.targetSynced(volume, FIRST, lost))
                .as("said of the link that was lost, and late")
                .hasMessageContaining("link " + lost);
        pair.a.await(volume, Sync.REPLICATING);
        pair.b.targetSynced(volume, FIRST, pair.a.state(volume).link());
        assertThat(pair.a.state(volume).detail()).doesNotContain("failed");

        client.finish();
        pair.a.unmount(volume, FIRST);
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    @ParameterizedTest
    @EnumSource(Mode.class)
    void aReplicaThatLostPowerKeepsItsStateAndIsCompared(Mode mode) throws Exception {
        volume = MirrorPair.volume(FileSystem.EXT4, mode, LinkLoss.SOLO);
        pair.serve(volume, FIRST);
        Instant cut = Instant.now();
        pair.b.cutPower(volume);

        pair.b.await(volume, Sync.LOST);
        assertThat(pair.b.state(volume).earlier()).isTrue();
        assertThat(pair.b.state(volume).since().orElseThrow()).isBeforeOrEqualTo(cut);
        pair.a.await(volume, Sync.SOLO);
        assertThat(pair.a.state(volume).earlier()).isFalse();

        Target target = pair.b.openTarget(volume, FIRST, false);
        assertThat(ExportName.base(target))
                .as("a rescue system may have changed the disk")
                .contains(ExportName.UNKNOWN_BASE);
        assertThat(pair.b.state(volume).earlier())
                .as("until its primary is back, it is what it was")
                .isTrue();
        pair.mirror(pair.a, pair.b, volume, FIRST);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(pair.b.state(volume).earlier()).isFalse();
        pair.a.unmount(volume, FIRST);
        Duration lag = Duration.ofSeconds(mode == Mode.SYNCHRONOUS ? 0 : 30);
        Invariants.holdsWithin(lag, "the replicas are equal", () -> pair.mismatch() == -1);
    }

    @Test
    void checksumsRevealAnExternalChange() throws Exception {
        pair.serve(volume, FIRST);
        writeRandom(pair.a.point().resolve("data/file"), 8);
        pair.a.unmount(volume, FIRST);
        assertThat(sums(pair.b, 0, 1000)).isEqualTo(sums(pair.a, 0, 1000));
        int pieces = (int) (volume.bytes() / Mirror.PIECE);
        assertThat(sums(pair.a, 0, 1000)).hasSize(pieces);
        assertThat(sums(pair.a, pieces - 1, 16)).hasSize(1);
        assertThat(sums(pair.a, pieces, 16)).isEmpty();
        try (RandomAccessFile disk = new RandomAccessFile(pair.image("b").toFile(), "rw")) {
            disk.seek(3L * Mirror.PIECE + 5);
            int was = disk.read();
            disk.seek(3L * Mirror.PIECE + 5);
            disk.write(was ^ 1);
        }
        assertThat(sums(pair.b, 0, 3)).isEqualTo(sums(pair.a, 0, 3));
        assertThat(sums(pair.b, 3, 1)).isNotEqualTo(sums(pair.a, 3, 1));

        pair.a.act(() -> {
            pair.a.mirror.disconnect(GROUP, volume, call());
            pair.a.mirror.distrust(GROUP, volume, call());
        });
        pair.b.await(volume, Sync.OUTDATED);
        pair.b.mirror.closeTarget(GROUP, volume, false, call());
        pair.mirror(pair.a, pair.b, volume, FIRST);
        assertThat(sums(pair.b, 3, 1)).isEqualTo(sums(pair.a, 3, 1));
    }

    @Test
    void aResyncInterruptedByAnAgentCrashIsRepeated() throws Exception {
        pair.serve(volume, FIRST);
        pair.b.closeTarget(volume, false);
        pair.a.await(volume, Sync.SOLO);
        writeRandom(pair.a.point().resolve("data/alone"), 8);
        Target target = pair.b.openTarget(volume, FIRST, false);
        pair.a.act(
                () -> // Simulate an agent that died after starting the mirror, before checking what remained to be
                        // copied.
                        VolumeParts.locked(pair.a.mirror, GROUP, "v1", side -> {
                            side.core.connectRemote(target, 0, call());
                            pair.b.mirror.targetBegins(GROUP, volume, FIRST, target, call());
                            side.core.addBitmap(Bitmaps.since(ExportName.session(target)), call());
                            side.find(Records.class)
                                    .save(side.file
                                            .need()
                                            .linked(ExportName.session(target), "", Optional.of(target))
                                            .as(Role.PRIMARY, Sync.SYNCING, Instant.now()));
                            side.jobs.startMirror(false, volume.mode(), call());
                        }));
        pair.a.await(volume, Sync.SOLO);
        pair.mirror(pair.a, pair.b, volume, FIRST);
        pair.a.unmount(volume, FIRST);
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    private List<Long> sums(MirrorPair.Appliance side, long first, int count) throws Exception {
        return side.mirror.sums(GROUP, volume, first, count, call());
    }

    /** The rate limit keeps the resync running while the client overwrites blocks that are not yet copied. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aResyncThatFailsDoesNotFailAClientsWrite(boolean compares) throws Exception {
        volume = volume.withBytes(128L << 20);
        pair.serve(volume, FIRST);
        pair.b.closeTarget(volume, false);
        pair.a.await(volume, Sync.SOLO);
        Path file = pair.a.point().resolve("data/alone");
        writeRandom(file, 64);
        if (compares) {
            pair.a.mirror.distrust(GROUP, volume, call());
        }
        pair.limitResyncs(1 << 20);
        pair.begin(pair.a, pair.b, volume, FIRST);
        until(() -> pair.a
                .state(volume)
                .resync()
                .filter(progress -> progress.phase().equals(ResyncProgress.COPYING) && progress.doneBytes() > 0)
                .isPresent());

        // Stop a's agent, so that the copy job is still running when the write arrives.
        pair.a.mirror.close();
        pair.b.kill(volume);
        writeRandom(file, 64);

        pair.limitResyncs(0);
        pair.a.await(volume, Sync.SOLO);
        pair.mirror(pair.a, pair.b, volume, FIRST);
        pair.a.unmount(volume, FIRST);
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    @Test
    void aResyncThatWasCutOffIsNeverPromoted() throws Exception {
        volume = volume.withBytes(MirrorPair.LARGE);
        pair.serve(volume, FIRST);
        writeRandom(pair.a.point().resolve("data/before"), 200);
        pair.b.closeTarget(volume, false);
        pair.a.await(volume, Sync.SOLO);
        pair.begin(pair.a, pair.b, volume, FIRST);
        pair.a.kill(volume);
        assertThatThrownBy(() -> pair.b.promote(volume, SECOND))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("inconsistent");
        assertThat(pair.b.state(volume).role()).isEqualTo(Role.SECONDARY);
        pair.b.restartAgent();
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.INCONSISTENT);
    }

    @Test
    void aReplicaStaysPromotableIfItsResyncNeverBegan() throws Exception {
        pair.serve(volume, FIRST);
        pair.cut();
        pair.a.await(volume, Sync.SOLO);
        pair.b.await(volume, Sync.LOST);
        Instant lost = pair.b.state(volume).since().orElseThrow();
        for (int asked = 0; asked < 2; asked++) {
            // The primary can request the export over the client network, and then fail to reach it.
            assertThatThrownBy(() -> pair.begin(pair.a, pair.b, volume, FIRST)).hasMessageContaining("cannot connect");
            assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.LOST);
        }
        pair.b.restartAgent();
        assertThat(pair.b.state(volume).since()).contains(lost);
        pair.a.kill(volume);
        pair.b.promote(volume, SECOND);
        assertThat(pair.b.state(volume).since()).contains(lost);
        pair.b.demote(volume, SECOND);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.LOST);
    }

    @Test
    void aPrimaryKilledWhileReplicatingHasNotDiverged() throws Exception {
        pair.serve(volume, FIRST);
        pair.a.act(() -> pair.a.mirror.serves(GROUP, volume, call()));
        pair.a.kill(volume);
        Mounts.unmount(EXEC, pair.a.point(), call());
        pair.a.demote(volume, FIRST);
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.LOST);
    }

    @Test
    void aReplicaStaysPromotableWhileItWaitsForItsPrimary() throws Exception {
        pair.serve(volume, FIRST);
        writeRandom(pair.a.point().resolve("data/before"), 20);
        pair.b.closeTarget(volume, false);
        pair.a.await(volume, Sync.SOLO);
        Target first = pair.b.openTarget(volume, FIRST, false);
        Target again = pair.b.openTarget(volume, FIRST, false);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.LOST);
        assertThat(ExportName.base(again)).as("what a copy would start from").isEqualTo(ExportName.base(first));
        assertThat(ExportName.base(again)).isPresent();
        assertThatThrownBy(
                        () -> pair.b.asReplica(volume, FIRST, again, () -> {}).begins())
                .hasMessageContaining("without a connection from its primary");
        pair.a.kill(volume);
        pair.b.promote(volume, SECOND);
        assertThat(pair.b.state(volume).role()).isEqualTo(Role.PRIMARY);
    }

    /** Cuts the link at different points of the primary's handshake. */
    @ParameterizedTest
    @ValueSource(ints = {300, 4000})
    void aReplicaWhosePrimaryIsCutOffAsItConnectsIsPromoted(int bytes) throws Exception {
        pair.serve(volume, FIRST);
        pair.b.closeTarget(volume, false);
        pair.a.await(volume, Sync.SOLO);
        pair.cutAfter(bytes);
        assertThatThrownBy(() -> pair.begin(pair.a, pair.b, volume, FIRST)).hasMessageContaining("cannot connect");
        pair.b.promote(volume, SECOND);
        assertThat(pair.b.state(volume).role()).isEqualTo(Role.PRIMARY);
    }

    @Test
    void aStaleClaimIsRefusedEverywhere() throws Exception {
        pair.serve(volume, FIRST);
        Target old = pair.b.openTarget(volume, FIRST, true);
        pair.b.promote(volume, SECOND);
        assertThatThrownBy(() -> pair.b.promote(volume, FIRST)).hasMessageContaining("lower claim 1-a");
        pair.b.demote(volume, SECOND);
        assertThatThrownBy(() -> pair.b.openTarget(volume, FIRST, false)).hasMessageContaining("lower claim 1-a");
        assertThatThrownBy(() -> pair.b.promote(volume, claim(2, "a"))).hasMessageContaining("sfo resolve");
        pair.b.openTarget(volume, THIRD, false);
        assertThatThrownBy(() -> pair.a.connect(volume, FIRST, old, true, Mirror.OtherSide.EQUAL))
                .as("the old export's name is gone")
                .hasMessageContaining(old.export());
    }

    @Test
    void anAgentThatRestartsAdoptsWhatRuns() throws Exception {
        pair.serve(volume, FIRST);
        RecordWriter client = pair.startWriter();
        pair.a.restartAgent();
        pair.b.restartAgent();
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        pair.a.promote(volume, FIRST);
        pair.a.mount(volume, FIRST);
        client.awaitWrites();
        assertThat(client.error()).isEmpty();
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
    }

    @Test
    void theStallIsBoundedWithNoAgentAtAll() throws Exception {
        pair.serve(volume, FIRST);
        RecordWriter client = pair.startWriter();
        pair.a.mirror.close();
        pair.b.mirror.close();
        pair.cut();
        int then = client.acknowledged();
        Invariants.holdsFor(
                Timings.PRIMARY_TIMEOUT.multipliedBy(2),
                "writes stay held after the connection has timed out",
                () -> client.acknowledged() <= then + 1);
        client.awaitWrites(200);

        pair.a.restartAgent();
        pair.b.restartAgent();
        pair.a.await(volume, Sync.SOLO);
        pair.b.await(volume, Sync.LOST);
    }

    @Test
    void aBlockedPrimaryAcknowledgesNothingAloneAndGoesOnWhenTheLinkIsBack() throws Exception {
        volume = MirrorPair.volume(FileSystem.EXT4, Mode.SYNCHRONOUS, LinkLoss.BLOCK);
        pair.serve(volume, FIRST);
        RecordWriter client = pair.startWriter();
        pair.cut();
        pair.a.await(volume, Sync.BLOCKED);
        pair.b.await(volume, Sync.LOST);
        int then = client.acknowledged();
        Invariants.holdsFor(Duration.ofSeconds(2), "no write is acknowledged", () -> client.acknowledged() == then);
        pair.heal();
        pair.a.await(volume, Sync.REPLICATING);
        pair.b.await(volume, Sync.REPLICATING);
        client.awaitWrites();

        pair.b.kill(volume);
        pair.a.await(volume, Sync.BLOCKED);
        pair.b.await(volume, Sync.LOST);
        pair.begin(pair.a, pair.b, volume, FIRST);
        pair.a.await(volume, Sync.REPLICATING);
        pair.b.await(volume, Sync.REPLICATING);
        client.awaitWrites();
        client.finish();
        pair.a.unmount(volume, FIRST);
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    @Test
    void aPrimaryThatWentOnAloneDespiteBlockNeedsANewSession() throws Exception {
        volume = MirrorPair.volume(FileSystem.EXT4, Mode.SYNCHRONOUS, LinkLoss.BLOCK);
        pair.serve(volume, FIRST);
        RecordWriter client = pair.startWriter();
        pair.a.signalCore("KILL");
        pair.a.await(volume, Sync.FAILED);
        pair.a.promote(volume, FIRST);
        client.awaitWrites();
        pair.b.await(volume, Sync.LOST);
        assertThatThrownBy(() -> pair.begin(pair.a, pair.b, volume, FIRST)).hasMessageContaining("has been standalone");
        assertThat(pair.b.state(volume).sync()).isIn(Sync.LOST, Sync.INCONSISTENT);
        pair.b.closeTarget(volume, false);
        pair.begin(pair.a, pair.b, volume, FIRST);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.INCONSISTENT);
        pair.a.await(volume, Sync.REPLICATING);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.INCONSISTENT);
    }

    @Test
    void aHandOverLeavesBothSidesEqualAndMirrorsBackWithNothingToCopy() throws Exception {
        volume = volume.withBytes(128L << 20);
        pair.serve(volume, FIRST);
        writeRandom(pair.a.point().resolve("data/file"), 20);
        pair.a.unmount(volume, FIRST);
        pair.a.disconnect(volume);
        pair.b.closeTarget(volume, true);
        pair.a.demote(volume, FIRST);
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.CLEAN);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.CLEAN);
        assertThat(pair.mismatch()).isEqualTo(-1);

        Target back = pair.a.openTarget(volume, SECOND, true);
        pair.b.promote(volume, SECOND);
        MirroredVolume mirrored = new MirroredVolume(GROUP, volume, SECOND, back);
        Adapter<MirroredVolume> adapter = pair.b.mirror.mirrored();
        Facts before = adapter.inspect(mirrored, call());
        for (int time = 0; time < 2; time++) {
            pair.b.act(() -> adapter.apply(mirrored, call()));
            assertThat(holds(adapter, mirrored)).isTrue();
        }
        pair.b.mount(volume, SECOND);
        writeRandom(pair.b.point().resolve("data/more"), 20);
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        pair.b.unmount(volume, SECOND);
        assertThat(pair.mismatch()).isEqualTo(-1);
        for (int time = 0; time < 2; time++) {
            adapter.revert(mirrored, before, call());
            assertThat(adapter.inspect(mirrored, call())).isEqualTo(before);
        }
    }

    @Test
    void aCoreThatDiesUnderClientsIsStartedAgainAndTheyGoOn() throws Exception {
        pair.serve(volume, FIRST);
        RecordWriter client = pair.startWriter();
        pair.a.signalCore("KILL");
        pair.a.await(volume, Sync.FAILED);
        pair.a.promote(volume, FIRST);
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.SOLO);
        client.awaitWrites();
        assertThat(client.error()).isEmpty();
        pair.mirror(pair.a, pair.b, volume, FIRST);
        client.finish();
        pair.a.unmount(volume, FIRST);
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    /** {@code a} continues standalone and dies. {@code b} takes over without the latest writes. */
    private void partWays() throws Exception {
        pair.serve(volume, FIRST);
        serves(pair.a);
        pair.cut();
        pair.a.await(volume, Sync.SOLO);
        pair.b.await(volume, Sync.LOST);
        writeRandom(pair.a.point().resolve("data/alone"), 8);
        pair.a.kill(volume);
        Mounts.unmount(EXEC, pair.a.point(), call());
        pair.a.demote(volume, FIRST);
        pair.heal();
        pair.b.promote(volume, SECOND);
        pair.b.mount(volume, SECOND);
        writeRandom(pair.b.point().resolve("data/later"), 8);
    }

    /** {@code a} dies while the replicas differ only in unacknowledged writes. {@code b} takes over and writes. */
    private void aFails() throws Exception {
        volume = volume.withBytes(128L << 20);
        pair.serve(volume, FIRST);
        serves(pair.a);
        writeRandom(pair.a.point().resolve("data/before"), 50);
        pair.a.kill(volume);
        Mounts.unmount(EXEC, pair.a.point(), call());
        try (FileChannel disk = FileChannel.open(pair.image("a"), StandardOpenOption.WRITE)) {
            disk.write(ByteBuffer.wrap("stray".getBytes(StandardCharsets.UTF_8)), Mirror.PIECE * 100L + 4096);
        }
        pair.a.demote(volume, FIRST);
        pair.b.promote(volume, SECOND);
        pair.b.mount(volume, SECOND);
        writeRandom(pair.b.point().resolve("data/after"), 3);
    }

    private void assertEqualInTheEnd() throws Exception {
        writeRandom(pair.b.point().resolve("data/later"), 3);
        pair.b.unmount(volume, SECOND);
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    @Test
    void aFailedPrimaryThatReturnsIsSentOnlyWhatDiffers() throws Exception {
        aFails();
        pair.mirror(pair.b, pair.a, volume, SECOND);
        assertThat(written(pair.a)).isBetween(3L << 20, 40L << 20);
        assertEqualInTheEnd();
    }

    @Test
    void anInterruptedComparisonRestartsAndFallsBackToAFullCopy() throws Exception {
        aFails();
        Target target = pair.a.openTarget(volume, SECOND, false);
        CountDownLatch asked = new CountDownLatch(1);
        Mirror.OtherSide silent = pair.a.asReplica(volume, SECOND, target, () -> {
            asked.countDown();
            LockSupport.parkNanos(Duration.ofMinutes(1).toNanos());
        });
        pair.b.connect(volume, SECOND, target, false, silent);
        assertThat(asked.await(30, TimeUnit.SECONDS)).isTrue();
        assertThat(pair.b.state(volume).resync()).contains(ResyncProgress.comparing(0, volume.bytes()));
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.INCONSISTENT);
        pair.b.disconnect(volume);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.SOLO);

        Target again = pair.a.openTarget(volume, SECOND, false);
        pair.b.act(() -> {
            Mirror.OtherSide mute = () -> pair.a.mirror.targetBegins(GROUP, volume, SECOND, again, call());
            pair.b.mirror.connect(GROUP, volume, SECOND, again, false, mute, call());
        });
        pair.b.await(volume, Sync.REPLICATING);
        assertThat(written(pair.a)).isGreaterThan(50L << 20);
        assertEqualInTheEnd();
    }

    private void serves(MirrorPair.Appliance primary) throws Exception {
        primary.act(() -> primary.mirror.serves(GROUP, volume, call()));
    }

    /**
     * The bytes that a replica's daemon has written since it started. Takes the larger of wchar and write_bytes,
     * because wchar omits native asynchronous I/O.
     */
    private static long written(MirrorPair.Appliance replica) throws Exception {
        Path io = Path.of("/proc/" + replica.side().core.pid().orElseThrow() + "/io");
        return Files.readAllLines(io).stream()
                .filter(line -> line.matches("(wchar|write_bytes): \\d+"))
                .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
                .max()
                .orElseThrow();
    }

    @Test
    void savesASplitBrainCopyBeforeAResync() throws Exception {
        partWays();
        Path alone = Files.copy(pair.image("a"), dir.resolve("alone"));

        mirrorAfterTheSplitBrainCopy();
        Path kept = pair.image("a").resolveSibling("v1.kept-" + FIRST.tag());
        assertThat(pair.a.state(volume).detail()).contains(kept.toString());
        assertThat(Files.mismatch(kept, alone)).isEqualTo(-1);

        pair.b.unmount(volume, SECOND);
        assertThat(pair.mismatch()).isEqualTo(-1);
        pair.a.restartAgent();
        assertThat(pair.a.state(volume).detail()).contains(kept.toString());
        Files.delete(kept);
        assertThat(pair.a.state(volume).detail()).doesNotContain("kept", "split-brain copy");
    }

    @Test
    void aSplitBrainCopyNeverReplacesAnEarlierOne() throws Exception {
        partWays();
        Path kept = Files.writeString(pair.image("a").resolveSibling("v1.kept-" + FIRST.tag()), "earlier");

        mirrorAfterTheSplitBrainCopy();
        assertThat(pair.a.state(volume).otherCopies().splitBrain()).containsExactly(kept.toString(), kept + ".1");
        assertThat(Path.of(kept + ".1")).hasContent("earlier");
    }

    /**
     * Mirrors from b to a. The replica refuses while it saves its split-brain copy in the background, so this method
     * waits and retries, as the agent does.
     */
    private void mirrorAfterTheSplitBrainCopy() throws HostException {
        try {
            pair.mirror(pair.b, pair.a, volume, SECOND);
        } catch (HostException refusal) {
            SplitBrainCopy copy = Internals.find(pair.a.side().find(QemuHost.class), SplitBrainCopy.class)
                    .filter(it -> !it.failed())
                    .orElseThrow(() -> refusal);
            until(() -> copy.progress().isEmpty());
            pair.mirror(pair.b, pair.a, volume, SECOND);
        }
    }

    /** Returns the directory for the split-brain copy. */
    private Path divergeWithoutRoom() throws Exception {
        volume = volume.withBytes(MirrorPair.LARGE).on(Map.of("a", loopDevice("platter", MirrorPair.LARGE)));
        Path images = Files.createDirectories(pair.image("a").getParent());
        run("mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", images);
        partWays();
        return images;
    }

    @Test
    void resyncsWithoutASplitBrainCopyOnceTheAdministratorGivesItUp() throws Exception {
        Path images = divergeWithoutRoom();
        Path waiver = images.resolve("v1.discard-" + FIRST.tag());
        Files.createFile(images.resolve("v1.discard-" + SECOND.tag()));
        assertThatThrownBy(() -> pair.begin(pair.b, pair.a, volume, SECOND)).hasMessageContaining(waiver.toString());

        Files.createFile(waiver);
        pair.mirror(pair.b, pair.a, volume, SECOND);
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(images.resolve("v1.kept-" + FIRST.tag())).doesNotExist();
    }

    @Test
    void refusesAResyncWithoutRoomForTheSplitBrainCopy() throws Exception {
        Path images = divergeWithoutRoom();

        assertThatThrownBy(() -> pair.begin(pair.b, pair.a, volume, SECOND))
                .hasMessageContaining("200 MiB are free there, and 448 MiB are needed");
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.SOLO);
        run("mount", "-o", "remount,size=500m", images);
        mirrorAfterTheSplitBrainCopy();
        Path kept = images.resolve("v1.kept-" + FIRST.tag());
        Path mounted = Files.createDirectories(dir.resolve("kept"));
        run("mount", "-o", "loop", kept, mounted);
        assertThat(mounted.resolve("data/alone")).hasSize(8 << 20);
        assertThat(mounted.resolve("data/later")).doesNotExist();
    }

    @Test
    void aPrimaryStaysInPlaceWhenItsNextLinkHasAHigherClaim() throws Exception {
        pair.serve(volume, FIRST);
        pair.b.cutPower(volume);
        pair.a.await(volume, Sync.SOLO);
        Claim returned = claim(3, "a");
        pair.mirror(pair.a, pair.b, volume, returned);

        var planned = new Resource.PrimaryVolume(GROUP, volume, "a", FIRST);
        var primary = pair.a.mirror.primary();
        assertThat(primary.holds(planned, pair.a.get(() -> primary.inspect(planned, call()))))
                .isTrue();
        // Promote under the old claim, as a repair does when it applies the stored plan again.
        pair.a.promote(volume, FIRST);
        assertThat(pair.a.state(volume).claim()).isEqualTo(returned);
    }
}
