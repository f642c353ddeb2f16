package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.VolumeHealth.Symptom;
import sfo.ops.volume.disk.DeviceHealth;
import sfo.ops.volume.qemu.daemon.ErrorHold;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;
import sfo.testing.Invariants;
import sfo.testing.SimulatedDisk;

/** Tests a disk that returns errors for one range of sectors, but still reports its full size. */
@HostTest
class BadSectorsTest extends Sandbox {
    private static final Claim FIRST = claim(1, "a");
    private static final Claim SECOND = claim(2, "b");
    private static final long BAD_OFFSET = 20 << 20;
    private static final long BAD_LENGTH = 1 << 20;

    private final SimulatedDisk disk = simulatedDisk(24 << 20);
    private final String device = disk.attachDevice(argv -> argv);

    private final MirrorPair pair = new MirrorPair(this);
    private final Volume volume = Samples.volume("v1", 24 << 20, FileSystem.EXT4, Map.of("a", device));

    @BeforeEach
    void serve() throws Exception {
        pair.serve(volume, FIRST);
        pair.a.unmount(volume, FIRST);
        assertThat(fault(Symptom.NONE)).isEmpty();
    }

    private Optional<Fault.Kind> fault(Symptom symptom) throws HostException {
        return pair.a.mirror.health(GROUP, volume).diagnose(symptom, call()).map(Fault::kind);
    }

    private boolean writes(MirrorPair.Appliance primary) throws HostException {
        return attempt(
                        "dd",
                        "if=/dev/urandom",
                        "of=" + primary.mirror.disk(GROUP, "v1"),
                        "bs=4K",
                        "seek=5200",
                        "count=1",
                        "conv=notrunc,fsync")
                .ok();
    }

    private void moveToB() throws Exception {
        pair.a.demote(volume, FIRST);
        pair.b.promote(volume, SECOND);
    }

    @Test
    void aFailedWriteIsReportedUntilTheWholeDiskWasRewritten() throws Exception {
        disk.failWrites(BAD_OFFSET, BAD_LENGTH);
        assertThat(writes(pair.a)).isFalse();
        pair.a.restartAgent();
        assertThat(fault(Symptom.NONE)).contains(Fault.Kind.MEDIA);
        assertThat(fault(Symptom.FAILS)).contains(Fault.Kind.DISK);
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);

        moveToB();
        pair.a.restartAgent();
        pair.begin(pair.b, pair.a, volume, SECOND);
        pair.b.await(volume, Sync.SOLO);
        assertThat(fault(Symptom.UNUSED)).contains(Fault.Kind.MEDIA);

        disk.repair();
        pair.mirror(pair.b, pair.a, volume, SECOND);
        assertThat(fault(Symptom.UNUSED)).isEmpty();
    }

    @Test
    void aStandbyReportsItsFailedWrite() throws Exception {
        moveToB();
        pair.mirror(pair.b, pair.a, volume, SECOND);
        disk.failWrites(BAD_OFFSET, BAD_LENGTH);
        assertThat(writes(pair.b)).isTrue();
        assertThat(fault(Symptom.UNUSED)).contains(Fault.Kind.MEDIA);
        assertThat(pair.b.mirror.health(GROUP, volume).diagnose(Symptom.NONE, call()))
                .isEmpty();
    }

    @Test
    void aFailedReadIsReportedUntilTheDiskReadsBack() throws Exception {
        disk.failReads(BAD_OFFSET, BAD_LENGTH);
        VolumeHealth asSharedDisk = new DeviceHealth(EXEC, GROUP, volume, Path.of(device));
        assertThat(asSharedDisk.diagnose(Symptom.NONE, call())).isEmpty();
        assertThat(attempt("md5sum", pair.a.mirror.disk(GROUP, "v1")).ok()).isFalse();
        assertThat(fault(Symptom.NONE)).contains(Fault.Kind.MEDIA);
        until("the kernel, which limits its messages, logs an error", () -> {
            attempt("dd", "if=" + device, "of=/dev/null", "bs=4K", "skip=5200", "count=1", "iflag=direct");
            return asSharedDisk.diagnose(Symptom.NONE, call()).map(Fault::kind).equals(Optional.of(Fault.Kind.STORAGE));
        });

        moveToB();
        disk.repair();
        assertThat(fault(Symptom.UNUSED)).contains(Fault.Kind.MEDIA);
        pair.mirror(pair.b, pair.a, volume, SECOND);
        until(() -> fault(Symptom.UNUSED).isEmpty());
    }

    @Test
    void aResyncThatFindsABadSectorChangesNothingAndIsNotRepeated() throws Exception {
        pair.a.act(() -> {
            pair.a.mirror.disconnect(GROUP, volume, call());
            pair.a.mirror.distrust(GROUP, volume, call());
        });
        pair.a.mount(volume, FIRST);
        writeRandom(pair.a.point().resolve("data/alone"), 1);
        Path before = Files.copy(pair.image("b"), dir.resolve("before"));
        disk.failReads(BAD_OFFSET, BAD_LENGTH);

        pair.begin(pair.a, pair.b, volume, FIRST);
        pair.a.await(volume, Sync.SOLO);

        assertThat(fault(Symptom.NONE)).contains(Fault.Kind.MEDIA);
        assertThat(Files.mismatch(before, pair.image("b"))).isEqualTo(-1);
        assertThat(pair.b.state(volume).otherCopies().older()).isTrue();
        assertThatThrownBy(() -> pair.begin(pair.a, pair.b, volume, FIRST)).hasMessageContaining(device);
    }

    private CompletableFuture<Boolean> startFailingRequest(boolean write) throws Exception {
        pair.a.mirror.holdAfterLinkLoss(GROUP, volume, true);
        if (write) {
            disk.failWrites(BAD_OFFSET, BAD_LENGTH);
        } else {
            disk.failReads(BAD_OFFSET, BAD_LENGTH);
        }
        CompletableFuture<Boolean> succeeded = CompletableFuture.supplyAsync(
                () -> unchecked(() -> write
                        ? writes(pair.a)
                        : attempt("md5sum", pair.a.mirror.disk(GROUP, "v1")).ok()),
                work -> new Thread(work).start());
        until(() -> succeeded.isDone() || pair.a.mirror.health(GROUP, volume).holdsError());
        Invariants.holdsFor(Duration.ofSeconds(1), "the request waits", () -> !succeeded.isDone());
        return succeeded;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void withAutomaticFailoverAFailedRequestWaitsUntilTheVolumeIsCutOff(boolean write) throws Exception {
        CompletableFuture<Boolean> succeeded = startFailingRequest(write);
        pair.a.restartAgent();

        assertThat(fault(Symptom.NONE)).contains(Fault.Kind.DISK);
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(succeeded).isNotDone();

        pair.a.mirror.health(GROUP, volume).cutOff(call());
        assertThat(succeeded.get()).isFalse();
        assertThat(pair.a.state(volume).otherCopies().peerComplete()).isTrue();
        assertThat(fault(Symptom.UNUSED)).contains(Fault.Kind.MEDIA);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void withoutAHandoverTheErrorFollowsAndIsNotHeldAgain(boolean write) throws Exception {
        CompletableFuture<Boolean> succeeded = startFailingRequest(write);

        pair.a.side().errorHold.update(true, System.nanoTime() + ErrorHold.LIMIT.toNanos());

        assertThat(succeeded.get()).isFalse();
        assertThat(fault(Symptom.NONE)).contains(Fault.Kind.MEDIA);
        assertThat(pair.a.side().errorHold.onUnansweredError()).isFalse();
    }

    @Test
    void noErrorIsHeldWithoutACurrentReplica() throws Exception {
        pair.a.mirror.holdAfterLinkLoss(GROUP, volume, true);
        pair.a.disconnect(volume);
        disk.failWrites(BAD_OFFSET, BAD_LENGTH);

        assertThat(pair.a.side().errorHold.onUnansweredError()).isFalse();
        assertThat(writes(pair.a)).isFalse();
    }
}
