package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.volume.RecordWriter;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.model.Volume.LinkLoss;
import sfo.protocol.model.Volume.Mode;
import sfo.testing.HostTest;
import sfo.testing.SimulatedDisk;

/**
 * Every acknowledged write survives when both appliances lose power (invariant I4). The replica's disk loses unflushed
 * writes.
 */
@HostTest
class LostWriteTest extends Sandbox {
    private static final Claim FIRST = claim(1, "a");

    private final SimulatedDisk disk = simulatedDisk(MirrorPair.LARGE);
    private final Map<String, String> backing = Map.of("b", disk.attachDevice(argv -> argv));
    private final MirrorPair pair = new MirrorPair(this);

    /**
     * Cuts the power of the primary and then of the replica. Returns the acknowledged records that the replica lacks.
     */
    private List<Integer> lost(Volume volume) throws Exception {
        RecordWriter client = pair.startWriter();
        client.awaitWrites(100);
        pair.a.kill(volume);
        int acknowledged = client.finish();
        disk.cutPower();
        pair.b.kill(volume);
        pair.a.unmount(volume, FIRST);
        attempt("mount", "--mkdir", "-o", "loop", disk.platter(), dir.resolve("recovered"));
        return RecordWriter.missing(dir.resolve("recovered/data/records"), acknowledged);
    }

    @Test
    void aSynchronousMirrorLosesNoAcknowledgedWrite() throws Exception {
        Volume volume = MirrorPair.volume(FileSystem.EXT4).on(backing);
        pair.serve(volume, FIRST);
        assertThat(lost(volume)).isEmpty();
    }

    /** Negative control: shows that this setup can detect lost writes. */
    @Test
    void anAsynchronousMirrorLosesSome() throws Exception {
        Volume volume = MirrorPair.volume(FileSystem.EXT4, Mode.ASYNCHRONOUS, LinkLoss.SOLO)
                .on(backing);
        pair.serve(volume, FIRST);
        assertThat(lost(volume)).isNotEmpty();
    }

    /** Negative control: the writes reach the replica, but its export does not flush them. */
    @Test
    void aSynchronousMirrorToAnExportThatDoesNotFlushLosesSome() throws Exception {
        Volume volume = MirrorPair.volume(FileSystem.EXT4).on(backing);
        pair.serve(volume, FIRST);
        Target target = pair.b.get(() -> {
            pair.b.mirror.closeTarget(GROUP, volume, false, call());
            Target made = pair.b.mirror.openTarget(GROUP, volume, FIRST, false, call());
            VolumeParts.locked(pair.b.mirror, GROUP, "v1", side -> {
                // Use stopExport, which kills a hung daemon: appliance a is trying to reconnect, and that can make QEMU
                // hang.
                side.host.stopExport(call());
                side.host.startCore(volume, call());
                side.core.exportTcp(made.host(), made.port(), made.export(), "a", false, call());
            });
            return made;
        });
        pair.a.connect(volume, FIRST, target, false, pair.b.asReplica(volume, FIRST, target, () -> {}));
        pair.a.await(volume, Sync.REPLICATING);
        assertThat(lost(volume)).isNotEmpty();
    }
}
