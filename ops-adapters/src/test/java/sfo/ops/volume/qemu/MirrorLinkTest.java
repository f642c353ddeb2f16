package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;
import static sfo.ops.volume.qemu.MirrorRig.write;

import java.io.IOException;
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
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Adapter;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Appender;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.SideBySide;
import sfo.ops.volume.fs.Mounts;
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
import sfo.testing.Invariants;

/** What becomes of a mirror whose link breaks, whose sides return, and whose claims grow old. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Execution(ExecutionMode.CONCURRENT)
@SideBySide
@HostTest
class MirrorLinkTest {
    private static final Claim FIRST = claim(1, "a");
    private static final Claim SECOND = claim(2, "b");
    private static final Claim THIRD = claim(3, "a");

    private MirrorRig rig;
    private Volume volume;

    @BeforeEach
    void start() throws Exception {
        rig = new MirrorRig();
        volume = rig.a.volume(FileSystem.EXT4);
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
    }

    private Appender appending() {
        Appender appender = new Appender(rig.a.point().resolve("data/records"));
        rig.atEnd(appender::finish);
        Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> appender.acknowledged() > 20);
        return appender;
    }

    @Test
    void aSilentCutStallsClientsForSecondsAndBothSidesKnowSinceWhen() throws Exception {
        rig.lookAsAtWork();
        rig.serving(volume, FIRST);
        Instant linked = rig.a.state(volume).since().orElseThrow();
        write(rig.a.point().resolve("data/before"), 64);
        Appender appender = appending();
        appender.forget();

        rig.cut();
        Instant cut = Instant.now();
        rig.a.await(volume, Sync.SOLO);
        rig.b.await(volume, Sync.LOST);
        int then = appender.acknowledged();
        Awaitility.await().atMost(Duration.ofSeconds(10)).until(() -> appender.acknowledged() > then + 20);

        System.out.printf("stall %d ms%n", appender.longest().toMillis());
        // Both sides date the loss to the last traffic on the link, not to when they noticed the silence.
        Instant silent = cut.plus(Timings.PRIMARY_TIMEOUT.dividedBy(2));
        assertThat(rig.a.state(volume).since().orElseThrow()).isAfter(linked).isBefore(silent);
        assertThat(rig.b.state(volume).since().orElseThrow()).isAfter(linked).isBefore(silent);
        assertThat(rig.a.state(volume).bytesBehind()).isPositive();

        rig.heal();
        String lost = rig.a.state(volume).link();
        long begun = System.nanoTime();
        rig.begin(rig.a, rig.b, volume, FIRST);
        assertThat(rig.a.state(volume).sync()).isIn(Sync.SYNCING, Sync.REPLICATING);
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.INCONSISTENT);
        assertThatThrownBy(() -> rig.b.in(() -> {
                    rig.b.mirror.targetSynced(GROUP, volume, FIRST, lost, call());
                    return 0;
                }))
                .as("said of the link that was lost, and late")
                .hasMessageContaining("link " + lost);
        rig.a.await(volume, Sync.REPLICATING);
        System.out.printf("incremental resync %d ms%n", (System.nanoTime() - begun) / 1_000_000);
        rig.b.in(() -> {
            rig.b.mirror.targetSynced(GROUP, volume, FIRST, rig.a.state(volume).link(), call());
            return 0;
        });
        assertThat(rig.a.state(volume).detail()).doesNotContain("failed");

        appender.finish();
        rig.a.unmount(volume, FIRST);
        assertThat(rig.mismatch()).isEqualTo(-1);
    }

    @ParameterizedTest
    @EnumSource(Mode.class)
    void aReplicaThatLostPowerKeepsItsStateAndIsCompared(Mode mode) throws Exception {
        volume = rig.a.volume(FileSystem.EXT4, mode, LinkLoss.SOLO);
        rig.serving(volume, FIRST);
        Instant cut = Instant.now();
        rig.b.cutPower(volume);

        rig.b.await(volume, Sync.LOST);
        assertThat(rig.b.state(volume).earlier()).isTrue();
        assertThat(rig.b.state(volume).since().orElseThrow()).isBeforeOrEqualTo(cut);
        rig.a.await(volume, Sync.SOLO);
        assertThat(rig.a.state(volume).earlier()).isFalse();

        Target target = rig.b.in(() -> rig.b.mirror.openTarget(GROUP, volume, FIRST, false, call()));
        assertThat(Secondary.base(target))
                .as("a rescue system may have changed the disk")
                .contains(Secondary.SOME);
        assertThat(rig.b.state(volume).earlier())
                .as("until its primary is back, it is what it was")
                .isTrue();
        rig.mirror(rig.a, rig.b, volume, FIRST);
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(rig.b.state(volume).earlier()).isFalse();
        rig.a.unmount(volume, FIRST);
        Awaitility.await().untilAsserted(() -> assertThat(rig.mismatch()).isEqualTo(-1));
    }

    @Test
    void bothSidesHaveTheSameChecksumsUntilADiskChangesBehindTheirBacks() throws Exception {
        rig.serving(volume, FIRST);
        write(rig.a.point().resolve("data/file"), 8);
        Awaitility.await().untilAsserted(() -> assertThat(sums(rig.b, 0, 1000)).isEqualTo(sums(rig.a, 0, 1000)));
        int pieces = (int) (volume.bytes() / Mirror.PIECE);
        assertThat(sums(rig.a, 0, 1000)).hasSize(pieces);
        assertThat(sums(rig.a, pieces - 1, 16)).hasSize(1);
        assertThat(sums(rig.a, pieces, 16)).isEmpty();
        try (RandomAccessFile disk = new RandomAccessFile(rig.image("b").toFile(), "rw")) {
            disk.seek(3L * Mirror.PIECE + 5);
            int was = disk.read();
            disk.seek(3L * Mirror.PIECE + 5);
            disk.write(was ^ 1);
        }
        assertThat(sums(rig.b, 0, 3)).isEqualTo(sums(rig.a, 0, 3));
        assertThat(sums(rig.b, 3, 1)).isNotEqualTo(sums(rig.a, 3, 1));

        rig.a.in(() -> {
            rig.a.mirror.disconnect(GROUP, volume, call());
            rig.a.mirror.distrust(GROUP, volume, call());
            return 0;
        });
        rig.b.await(volume, Sync.OUTDATED);
        rig.b.mirror.closeTarget(GROUP, volume, false, call());
        rig.mirror(rig.a, rig.b, volume, FIRST);
        assertThat(sums(rig.b, 3, 1)).isEqualTo(sums(rig.a, 3, 1));
    }

    @Test
    void whatAnAgentThatDiedLeftUncopiedIsNotTakenForEqual() throws Exception {
        rig.serving(volume, FIRST);
        rig.b.in(() -> {
            rig.b.mirror.closeTarget(GROUP, volume, false, call());
            return 0;
        });
        rig.a.await(volume, Sync.SOLO);
        write(rig.a.point().resolve("data/alone"), 8);
        Target target = rig.b.in(() -> rig.b.mirror.openTarget(GROUP, volume, FIRST, false, call()));
        rig.a.in(() -> {
            // as when the agent died between the start of the mirror and the look at what is left
            rig.a.mirror.with(GROUP, "v1", side -> {
                side.core.connectRemote(target, 0, call());
                rig.b.mirror.targetBegins(GROUP, volume, FIRST, target, call());
                side.core.addBitmap(QemuVolume.bitmap(Secondary.session(target)), call());
                side.save(side.needRecord()
                        .linked(Secondary.session(target), "", Optional.of(target))
                        .as(Role.PRIMARY, Sync.SYNCING, Instant.now()));
                side.jobs.startMirror(false, volume.mode(), call());
            });
            return 0;
        });
        rig.a.await(volume, Sync.SOLO);
        rig.mirror(rig.a, rig.b, volume, FIRST);
        rig.a.unmount(volume, FIRST);
        assertThat(rig.mismatch()).isEqualTo(-1);
    }

    private List<Long> sums(MirrorRig.Appliance side, long first, int count) throws Exception {
        return side.mirror.sums(GROUP, volume, first, count, call());
    }

    /** The limit keeps the copy running, and the client overwrites what it has not reached. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aResyncThatFailsDoesNotFailAClientsWrite(boolean compares) throws Exception {
        rig.serving(volume, FIRST);
        rig.b.in(() -> {
            rig.b.mirror.closeTarget(GROUP, volume, false, call());
            return 0;
        });
        rig.a.await(volume, Sync.SOLO);
        Path file = rig.a.point().resolve("data/alone");
        write(file, 64);
        if (compares) {
            rig.a.mirror.distrust(GROUP, volume, call());
        }
        rig.limitResyncs(1 << 20);
        rig.begin(rig.a, rig.b, volume, FIRST);
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> rig.a
                        .state(volume)
                        .resync()
                        .filter(progress -> progress.phase().equals(ResyncProgress.COPYING) && progress.doneBytes() > 0)
                        .isPresent());

        rig.a.mirror.close(); // Without an agent, nothing ends the copy before the write meets it.
        rig.b.kill(volume);
        write(file, 64);

        rig.limitResyncs(0);
        rig.a.await(volume, Sync.SOLO);
        rig.mirror(rig.a, rig.b, volume, FIRST);
        rig.a.unmount(volume, FIRST);
        assertThat(rig.mismatch()).isEqualTo(-1);
    }

    @Test
    void aResyncThatWasCutOffIsNeverPromoted() throws Exception {
        rig.serving(volume, FIRST);
        write(rig.a.point().resolve("data/before"), 200);
        rig.b.in(() -> {
            rig.b.mirror.closeTarget(GROUP, volume, false, call());
            return 0;
        });
        Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .until(() -> rig.a.state(volume).sync() == Sync.SOLO);
        rig.begin(rig.a, rig.b, volume, FIRST);
        rig.a.kill(volume);
        assertThatThrownBy(() -> rig.b.promote(volume, SECOND))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("inconsistent");
        assertThat(rig.b.state(volume).role()).isEqualTo(Role.SECONDARY);
        rig.b.restartAgent();
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.INCONSISTENT);
    }

    @Test
    void aReplicaWhoseResyncNeverBeganIsAsFitAsBefore() throws Exception {
        rig.serving(volume, FIRST);
        rig.cut();
        rig.a.await(volume, Sync.SOLO);
        rig.b.await(volume, Sync.LOST);
        Instant lost = rig.b.state(volume).since().orElseThrow();
        for (int asked = 0; asked < 2; asked++) {
            // its primary can ask for it on another network, and then not reach it
            assertThatThrownBy(() -> rig.begin(rig.a, rig.b, volume, FIRST)).hasMessageContaining("cannot connect");
            assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.LOST);
        }
        rig.b.restartAgent();
        assertThat(rig.b.state(volume).since()).contains(lost);
        rig.a.kill(volume);
        rig.b.promote(volume, SECOND);
        assertThat(rig.b.state(volume).since()).contains(lost);
        rig.b.demote(volume, SECOND);
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.LOST);
    }

    @Test
    void aPrimaryWhoseDaemonsEndedWhileItReplicatedHasNothingOfItsOwn() throws Exception {
        rig.serving(volume, FIRST);
        rig.a.in(() -> {
            rig.a.mirror.serves(GROUP, volume, call());
            return 0;
        });
        rig.a.kill(volume);
        Mounts.unmount(new Exec(), rig.a.point(), call());
        rig.a.demote(volume, FIRST);
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.LOST);
    }

    @Test
    void aReplicaThatOnlyWaitsForItsPrimaryIsAsFitAsBefore() throws Exception {
        rig.serving(volume, FIRST);
        write(rig.a.point().resolve("data/before"), 20);
        rig.b.in(() -> {
            rig.b.mirror.closeTarget(GROUP, volume, false, call());
            return 0;
        });
        rig.a.await(volume, Sync.SOLO);
        Target first = rig.b.in(() -> rig.b.mirror.openTarget(GROUP, volume, FIRST, false, call()));
        Target again = rig.b.in(() -> rig.b.mirror.openTarget(GROUP, volume, FIRST, false, call()));
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.LOST);
        assertThat(Secondary.base(again)).as("what a copy would start from").isEqualTo(Secondary.base(first));
        assertThat(Secondary.base(again)).isPresent();
        assertThatThrownBy(() -> MirrorRig.other(rig.b, volume, FIRST, again).begins())
                .hasMessageContaining("without a connection from its primary");
        rig.a.kill(volume);
        rig.b.promote(volume, SECOND);
        assertThat(rig.b.state(volume).role()).isEqualTo(Role.PRIMARY);
    }

    /** As its primary says hello, at several moments of that. */
    @ParameterizedTest
    @ValueSource(ints = {300, 4000})
    void aReplicaWhosePrimaryIsCutOffAsItConnectsIsPromoted(int bytes) throws Exception {
        rig.serving(volume, FIRST);
        rig.b.in(() -> {
            rig.b.mirror.closeTarget(GROUP, volume, false, call());
            return 0;
        });
        rig.a.await(volume, Sync.SOLO);
        rig.cutAfter(bytes);
        assertThatThrownBy(() -> rig.begin(rig.a, rig.b, volume, FIRST)).hasMessageContaining("cannot connect");
        rig.b.promote(volume, SECOND);
        assertThat(rig.b.state(volume).role()).isEqualTo(Role.PRIMARY);
    }

    @Test
    void aStaleClaimIsRefusedEverywhere() throws Exception {
        rig.serving(volume, FIRST);
        Target old = rig.b.in(() -> rig.b.mirror.openTarget(GROUP, volume, FIRST, true, call()));
        rig.b.promote(volume, SECOND);
        assertThatThrownBy(() -> rig.b.promote(volume, FIRST)).hasMessageContaining("lower claim 1-a");
        rig.b.demote(volume, SECOND);
        assertThatThrownBy(() -> rig.b.in(() -> rig.b.mirror.openTarget(GROUP, volume, FIRST, false, call())))
                .hasMessageContaining("lower claim 1-a");
        assertThatThrownBy(() -> rig.b.promote(volume, claim(2, "a"))).hasMessageContaining("sfo resolve");
        rig.b.in(() -> rig.b.mirror.openTarget(GROUP, volume, THIRD, false, call()));
        assertThatThrownBy(() -> rig.a.in(() -> {
                    rig.a.mirror.connect(GROUP, volume, FIRST, old, true, Mirror.OtherSide.EQUAL, call());
                    return 0;
                }))
                .as("the old export's name is gone")
                .hasMessageContaining(old.export());
    }

    @Test
    void anAgentThatRestartsAdoptsWhatRuns() throws Exception {
        rig.serving(volume, FIRST);
        Appender appender = appending();
        rig.a.restartAgent();
        rig.b.restartAgent();
        int then = appender.acknowledged();
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        rig.a.promote(volume, FIRST);
        rig.a.mount(volume, FIRST);
        Awaitility.await().atMost(Duration.ofSeconds(10)).until(() -> appender.acknowledged() > then + 20);
        assertThat(appender.end()).isEmpty();
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
    }

    @Test
    void theStallIsBoundedWithNoAgentAtAll() throws Exception {
        rig.serving(volume, FIRST);
        Appender appender = appending();
        rig.a.mirror.close();
        rig.b.mirror.close();
        appender.forget();
        rig.cut();
        int then = appender.acknowledged();
        Invariants.holdsFor(
                Timings.PRIMARY_TIMEOUT.multipliedBy(2),
                "writes stay held after the connection has timed out",
                () -> appender.acknowledged() <= then + 1);
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> appender.acknowledged() > then + 200);
        System.out.printf("stall without agents %d ms%n", appender.longest().toMillis());

        rig.a.restartAgent();
        rig.b.restartAgent();
        rig.a.await(volume, Sync.SOLO);
        rig.b.await(volume, Sync.LOST);
    }

    @Test
    void aBlockedPrimaryAcknowledgesNothingAloneAndGoesOnWhenTheLinkIsBack() throws Exception {
        volume = rig.a.volume(FileSystem.EXT4, Mode.SYNCHRONOUS, LinkLoss.BLOCK);
        rig.serving(volume, FIRST);
        Appender appender = appending();
        rig.cut();
        rig.a.await(volume, Sync.BLOCKED);
        rig.b.await(volume, Sync.LOST);
        int then = appender.acknowledged();
        Invariants.holdsFor(Duration.ofSeconds(2), "no write is acknowledged", () -> appender.acknowledged() == then);
        rig.heal();
        rig.a.await(volume, Sync.REPLICATING);
        rig.b.await(volume, Sync.REPLICATING);
        Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> appender.acknowledged() > then + 20);

        rig.b.kill(volume);
        rig.a.await(volume, Sync.BLOCKED);
        rig.b.await(volume, Sync.LOST);
        int again = appender.acknowledged();
        rig.begin(rig.a, rig.b, volume, FIRST);
        rig.a.await(volume, Sync.REPLICATING);
        rig.b.await(volume, Sync.REPLICATING);
        Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> appender.acknowledged() > again + 20);
        appender.finish();
        rig.a.unmount(volume, FIRST);
        assertThat(rig.mismatch()).isEqualTo(-1);
    }

    @Test
    void aPrimaryThatWentOnAloneDespiteBlockNeedsANewSession() throws Exception {
        volume = rig.a.volume(FileSystem.EXT4, Mode.SYNCHRONOUS, LinkLoss.BLOCK);
        rig.serving(volume, FIRST);
        Appender appender = appending();
        rig.a
                .mirror
                .side(GROUP, "v1")
                .coreDaemon
                .pid()
                .ifPresent(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
        rig.a.await(volume, Sync.FAILED);
        rig.a.promote(volume, FIRST);
        int then = appender.acknowledged();
        Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> appender.acknowledged() > then + 20);
        rig.b.await(volume, Sync.LOST);
        assertThatThrownBy(() -> rig.begin(rig.a, rig.b, volume, FIRST)).hasMessageContaining("has been standalone");
        assertThat(rig.b.state(volume).sync()).isIn(Sync.LOST, Sync.INCONSISTENT);
        rig.b.in(() -> {
            rig.b.mirror.closeTarget(GROUP, volume, false, call());
            return 0;
        });
        rig.begin(rig.a, rig.b, volume, FIRST);
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.INCONSISTENT);
        rig.a.await(volume, Sync.REPLICATING);
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.INCONSISTENT);
    }

    @Test
    void aHandOverLeavesBothSidesEqualAndMirrorsBackWithNothingToCopy() throws Exception {
        rig.serving(volume, FIRST);
        write(rig.a.point().resolve("data/file"), 20);
        rig.a.unmount(volume, FIRST);
        rig.a.in(() -> {
            rig.a.mirror.disconnect(GROUP, volume, call());
            return 0;
        });
        rig.b.in(() -> {
            rig.b.mirror.closeTarget(GROUP, volume, true, call());
            return 0;
        });
        rig.a.demote(volume, FIRST);
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.CLEAN);
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.CLEAN);
        assertThat(rig.mismatch()).isEqualTo(-1);

        Target back = rig.a.in(() -> rig.a.mirror.openTarget(GROUP, volume, SECOND, true, call()));
        rig.b.promote(volume, SECOND);
        MirroredVolume mirrored = new MirroredVolume(GROUP, volume, SECOND, back);
        Adapter<MirroredVolume> adapter = rig.b.mirror.mirrored();
        Facts before = adapter.inspect(mirrored, call());
        for (int time = 0; time < 2; time++) {
            rig.b.in(() -> {
                adapter.apply(mirrored, call());
                return 0;
            });
            assertThat(adapter.holds(mirrored, adapter.inspect(mirrored, call())))
                    .isTrue();
        }
        rig.b.mount(volume, SECOND);
        write(rig.b.point().resolve("data/more"), 20);
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        rig.b.unmount(volume, SECOND);
        assertThat(rig.mismatch()).isEqualTo(-1);
        for (int time = 0; time < 2; time++) {
            adapter.revert(mirrored, before, call());
            assertThat(adapter.inspect(mirrored, call())).isEqualTo(before);
        }
    }

    @Test
    void aCoreThatDiesUnderClientsIsStartedAgainAndTheyGoOn() throws Exception {
        rig.serving(volume, FIRST);
        Appender appender = appending();
        rig.a
                .mirror
                .side(GROUP, "v1")
                .coreDaemon
                .pid()
                .ifPresent(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
        rig.a.await(volume, Sync.FAILED);
        rig.a.promote(volume, FIRST);
        int then = appender.acknowledged();
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.SOLO);
        Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> appender.acknowledged() > then + 20);
        assertThat(appender.end()).isEmpty();
        rig.mirror(rig.a, rig.b, volume, FIRST);
        appender.finish();
        rig.a.unmount(volume, FIRST);
        assertThat(rig.mismatch()).isEqualTo(-1);
    }

    /** {@code a} goes on alone and dies; {@code b} takes over without what {@code a} wrote last. */
    private void partWays() throws Exception {
        rig.serving(volume, FIRST);
        serves(rig.a);
        rig.cut();
        rig.a.await(volume, Sync.SOLO);
        rig.b.await(volume, Sync.LOST);
        write(rig.a.point().resolve("data/alone"), 8);
        rig.a.kill(volume);
        Mounts.unmount(new Exec(), rig.a.point(), call());
        rig.a.demote(volume, FIRST);
        rig.heal();
        rig.b.promote(volume, SECOND);
        rig.b.mount(volume, SECOND);
        write(rig.b.point().resolve("data/later"), 8);
    }

    /** {@code a} dies while both sides are equal but for what nobody was told is safe; {@code b} takes over, and writes. */
    private void aFails() throws Exception {
        rig.serving(volume, FIRST);
        serves(rig.a);
        write(rig.a.point().resolve("data/before"), 50);
        rig.a.kill(volume);
        Mounts.unmount(new Exec(), rig.a.point(), call());
        try (FileChannel disk = FileChannel.open(rig.image("a"), StandardOpenOption.WRITE)) {
            disk.write(ByteBuffer.wrap("stray".getBytes(StandardCharsets.UTF_8)), Mirror.PIECE * 200L + 4096);
        }
        rig.a.demote(volume, FIRST);
        rig.b.promote(volume, SECOND);
        rig.b.mount(volume, SECOND);
        write(rig.b.point().resolve("data/after"), 3);
    }

    private void assertEqualInTheEnd() throws Exception {
        write(rig.b.point().resolve("data/later"), 3);
        rig.b.unmount(volume, SECOND);
        assertThat(rig.mismatch()).isEqualTo(-1);
    }

    @Test
    void aFailedPrimaryThatReturnsIsSentOnlyWhatDiffers() throws Exception {
        aFails();
        rig.mirror(rig.b, rig.a, volume, SECOND);
        assertThat(written(rig.a)).isBetween(3L << 20, 40L << 20);
        assertEqualInTheEnd();
    }

    @Test
    void aComparisonThatIsCutOffBeginsAnewAndWhoTellsNothingIsSentEverything() throws Exception {
        aFails();
        Target target = rig.a.in(() -> rig.a.mirror.openTarget(GROUP, volume, SECOND, false, call()));
        Mirror.OtherSide a = MirrorRig.other(rig.a, volume, SECOND, target);
        CountDownLatch asked = new CountDownLatch(1);
        Mirror.OtherSide silent = new Mirror.OtherSide() {
            @Override
            public void begins() throws HostException {
                a.begins();
            }

            @Override
            public List<Long> sums(long first, int count) throws HostException {
                asked.countDown();
                LockSupport.parkNanos(Duration.ofMinutes(1).toNanos());
                return a.sums(first, count);
            }
        };
        rig.b.in(() -> {
            rig.b.mirror.connect(GROUP, volume, SECOND, target, false, silent, call());
            return 0;
        });
        assertThat(asked.await(30, TimeUnit.SECONDS)).isTrue();
        assertThat(rig.b.state(volume).resync()).contains(ResyncProgress.comparing(0, volume.bytes()));
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.INCONSISTENT);
        rig.b.in(() -> {
            rig.b.mirror.disconnect(GROUP, volume, call());
            return 0;
        });
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.SOLO);

        Target again = rig.a.in(() -> rig.a.mirror.openTarget(GROUP, volume, SECOND, false, call()));
        rig.b.in(() -> {
            Mirror.OtherSide mute = () -> rig.a.mirror.targetBegins(GROUP, volume, SECOND, again, call());
            rig.b.mirror.connect(GROUP, volume, SECOND, again, false, mute, call());
            return 0;
        });
        rig.b.await(volume, Sync.REPLICATING);
        assertThat(written(rig.a)).isGreaterThan(50L << 20);
        assertEqualInTheEnd();
    }

    private void serves(MirrorRig.Appliance primary) throws Exception {
        primary.in(() -> {
            primary.mirror.serves(GROUP, volume, call());
            return 0;
        });
    }

    /** Bytes that the daemon of a replica has written since it began. Native asynchronous I/O is not in wchar. */
    private static long written(MirrorRig.Appliance replica) throws Exception {
        long[] bytes = new long[1];
        replica.mirror.with(GROUP, "v1", side -> {
            Path io = Path.of("/proc/" + side.coreDaemon.pid().orElseThrow() + "/io");
            bytes[0] = linesOf(io)
                    .filter(line -> line.matches("(wchar|write_bytes): \\d+"))
                    .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
                    .max()
                    .orElseThrow();
        });
        return bytes[0];
    }

    private static Stream<String> linesOf(Path file) throws HostException {
        try {
            return Files.readAllLines(file).stream();
        } catch (IOException e) {
            throw new HostException("cannot read " + file, e);
        }
    }

    @Test
    void whatASideWroteAloneIsKeptBeforeItIsOverwritten() throws Exception {
        partWays();
        Path alone = Files.copy(rig.image("a"), rig.folder.resolve("alone"));

        rig.mirror(rig.b, rig.a, volume, SECOND);
        Path kept = rig.image("a").resolveSibling("v1.kept-" + FIRST.tag());
        assertThat(rig.a.state(volume).detail()).contains(kept.toString());
        assertThat(Files.mismatch(kept, alone)).isEqualTo(-1);

        rig.b.unmount(volume, SECOND);
        assertThat(rig.mismatch()).isEqualTo(-1);
        rig.a.restartAgent();
        assertThat(rig.a.state(volume).detail()).contains(kept.toString());
        Files.delete(kept);
        assertThat(rig.a.state(volume).detail()).doesNotContain("kept", "split-brain copy");
    }

    @Test
    void aSideThatHasNoRoomToKeepWhatItWroteAloneIsNotOverwritten() throws Exception {
        Exec exec = new Exec();
        Path platter = rig.folder.resolve("platter");
        exec.need(call(), "truncate", "-s", "320M", platter.toString());
        String device = exec.need(call(), "losetup", "--find", "--show", platter.toString())
                .strip();
        rig.atEnd(() -> exec.need(call(), "losetup", "--detach", device));
        volume = MirrorRig.volume(FileSystem.EXT4, Mode.SYNCHRONOUS, LinkLoss.SOLO, Map.of("a", device));
        Path images = Files.createDirectories(rig.image("a").getParent());
        exec.need(call(), "mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", images.toString());
        rig.atEnd(() -> exec.need(call(), "umount", images.toString()));
        partWays();

        assertThatThrownBy(() -> rig.begin(rig.b, rig.a, volume, SECOND))
                .hasMessageContaining("200 MiB are free there, and 448 MiB are needed");
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.SOLO);
        exec.need(call(), "mount", "-o", "remount,size=500m", images.toString());
        rig.mirror(rig.b, rig.a, volume, SECOND);
        Path kept = images.resolve("v1.kept-" + FIRST.tag());
        Path mounted = Files.createDirectories(rig.folder.resolve("kept"));
        exec.need(call(), "mount", "-o", "loop", kept.toString(), mounted.toString());
        try {
            assertThat(mounted.resolve("data/alone")).hasSize(8 << 20);
            assertThat(mounted.resolve("data/later")).doesNotExist();
        } finally {
            Mounts.unmount(exec, mounted, call());
        }
    }

    @Test
    void aPrimaryStaysInPlaceWhenItsNextLinkHasAHigherClaim() throws Exception {
        volume = rig.a.volume(FileSystem.EXT4, Mode.SYNCHRONOUS, LinkLoss.SOLO);
        rig.serving(volume, FIRST);
        rig.b.cutPower(volume);
        rig.a.await(volume, Sync.SOLO);
        Claim returned = MirrorRig.claim(3, "a");
        rig.mirror(rig.a, rig.b, volume, returned);

        var planned = new Resource.PrimaryVolume(GROUP, volume, "a", FIRST);
        var primary = rig.a.mirror.primary();
        assertThat(primary.holds(planned, rig.a.in(() -> primary.inspect(planned, call()))))
                .isTrue();
        rig.a.promote(volume, FIRST); // A repair applies the stored plan again.
        assertThat(rig.a.state(volume).claim()).isEqualTo(returned);
    }
}
