package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.volume.qemu.MirrorPair.Appliance;
import sfo.ops.volume.qemu.rules.ExportName;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.LinkLoss;
import sfo.protocol.model.Volume.Mode;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;
import sfo.testing.Invariants;
import sfo.testing.MirrorTrace;
import sfo.testing.SimulatedDisk;

/** Real daemons go through the same states as the simulator's model of them. */
@HostTest
class MirrorTracesTest extends Sandbox {
    private static final long BYTES = 24 << 20;
    /** The writes go to this MiB, which the empty file system does not use. */
    private static final int PIECE = 20;

    private final SimulatedDisk disk = simulatedDisk(BYTES);
    private final String device = disk.attachDevice(argv -> argv);
    private final MirrorPair pair = new MirrorPair(this);

    private Claim claim = claim(1, "a");
    private boolean hasFailed;
    private @Nullable Target offer;
    private CompletableFuture<Boolean> write = CompletableFuture.completedFuture(true);

    @ParameterizedTest
    @MethodSource("sfo.testing.MirrorTrace#all")
    void followsTheTrace(MirrorTrace trace) throws Exception {
        Volume volume = new Volume(
                "v1",
                BYTES,
                Volume.FileSystem.EXT4,
                trace.setup().equals("ASYNCHRONOUS") ? Mode.ASYNCHRONOUS : Mode.SYNCHRONOUS,
                trace.setup().equals("BLOCK") ? LinkLoss.BLOCK : LinkLoss.SOLO,
                Samples.MIRROR_PORT,
                Map.of("b", device));
        pair.b.mirror.create(GROUP, volume, call());
        pair.a.format(volume, claim);
        pair.a.mirror.serves(GROUP, volume, call());
        pair.a.mirror.holdUntilReleased(GROUP, volume, trace.setup().equals("VOTE"));
        pair.mirror(pair.a, pair.b, volume, claim);

        for (MirrorTrace.Step step : trace.steps()) {
            perform(step.action(), step.appliance().equals("a") ? pair.a : pair.b, volume);
            try {
                until(() -> state().equals(step.state()));
                Invariants.holdsFor(Duration.ofMillis(300), "the state lasts", () -> state().equals(step.state()));
            } catch (AssertionError | ConditionTimeoutException e) {
                throw new AssertionError("expected " + step + ", but the state is " + state(), e);
            }
        }
    }

    private void perform(String action, Appliance it, Volume volume) throws Exception {
        Appliance peer = it.name.equals("a") ? pair.b : pair.a;
        switch (action) {
            case "write" -> write = CompletableFuture.supplyAsync(() -> writes(it), work -> new Thread(work).start());
            case "fail disk" -> {
                hasFailed = true;
                disk.failWrites();
            }
            case "repair disk" -> disk.repair();
            case "stop agent" -> it.mirror.close();
            case "start agent" -> it.restartAgent();
            case "kill daemon" -> it.killDaemons(volume);
            case "cut power" -> it.cutPower(volume);
            case "open" -> offer = it.openTarget(volume, claim, false);
            case "close" -> it.closeTarget(volume, false);
            case "connect" -> connect(it, peer, volume);
            case "refuse connect" ->
                assertThatThrownBy(() -> connect(it, peer, volume)).isInstanceOf(HostException.class);
            case "confirm" -> it.targetSynced(volume, claim, record(peer).session());
            case "release" ->
                it.act(() -> it.mirror.releaseWrites(GROUP, volume, record(it).session(), false, call()));
            case "promote" -> it.promote(volume, claim);
            case "take over" -> {
                claim = claim(2, it.name);
                it.promote(volume, claim);
            }
            case "demote" -> {
                PrimaryVolume primary = new PrimaryVolume(GROUP, volume, it.name, claim);
                it.act(() -> it.mirror.primary().revert(primary, Facts.of("served", "yes"), call()));
            }
            default -> throw new IllegalArgumentException(action);
        }
    }

    private void connect(Appliance primary, Appliance replica, Volume volume) throws HostException {
        Target target = Objects.requireNonNull(offer);
        primary.connect(volume, claim, target, false, replica.asReplica(volume, claim, target, () -> {}));
    }

    private static boolean writes(Appliance primary) {
        String device = "of=" + primary.mirror.disk(GROUP, "v1");
        return attempt("dd", "if=/dev/urandom", device, "bs=4K", "seek=" + PIECE * 256, "count=1", "conv=notrunc,fsync")
                .ok();
    }

    private String state() throws HostException, IOException {
        // Look at the write first, so that the rest is not older than it.
        String written = !write.isDone() ? "waiting" : write.join() ? "done" : "failed";
        MirrorRecord a = record(pair.a);
        MirrorRecord b = record(pair.b);
        // The page cache of b's device can hold a write that the disk has failed.
        boolean equal = hasFailed
                ? Arrays.equals(piece(pair.image("a")), piece(disk.platter()))
                : sums(pair.a, b.volume()).equals(sums(pair.b, b.volume()));
        String base = Stream.of(a, b)
                .filter(record -> record.role() == Role.SECONDARY)
                .flatMap(record -> record.target().flatMap(ExportName::base).stream())
                .map(name -> name.equals(ExportName.UNKNOWN_BASE) ? "unknown" : "session")
                .findFirst()
                .orElse("none");
        return String.join(
                " ", a.role() + "/" + a.sync(), b.role() + "/" + b.sync(), equal ? "equal" : "differ", written, base);
    }

    private static List<Long> sums(Appliance it, Volume volume) throws HostException {
        return it.mirror.sums(GROUP, volume, PIECE, 1, call());
    }

    private static byte[] piece(Path image) throws IOException {
        try (InputStream in = Files.newInputStream(image)) {
            in.skipNBytes((long) PIECE << 20);
            return in.readNBytes(4096);
        }
    }

    /** Reads the file, so that the record of a stopped agent stays as it is. */
    private static MirrorRecord record(Appliance it) throws HostException {
        return new RecordFile(GROUP, "v1", it.mirror.records().resolve(GROUP)).need();
    }
}
