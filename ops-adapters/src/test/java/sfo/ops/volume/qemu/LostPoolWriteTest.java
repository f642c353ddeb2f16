package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import sfo.ops.Sandbox;
import sfo.ops.volume.RecordWriter;
import sfo.ops.volume.fs.PoolImport;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.model.Volume.LinkLoss;
import sfo.protocol.model.Volume.Mode;
import sfo.protocol.plan.Resource.ImportedPool;
import sfo.testing.HostTest;
import sfo.testing.LongTest;
import sfo.testing.SimulatedDisk;

/**
 * A pool keeps every acknowledged write when both appliances lose power (invariant I4). The replica's disk loses
 * unflushed writes.
 */
@LongTest
@HostTest
@Isolated
class LostPoolWriteTest extends Sandbox {
    private static final Claim FIRST = claim(1, "a");

    private final SimulatedDisk disk = simulatedDisk(MirrorPair.LARGE);
    private final Map<String, String> backing = Map.of("b", disk.attachDevice(argv -> argv));
    private final MirrorPair pair = new MirrorPair(this);

    /**
     * Cuts the power of the primary and then of the replica. Returns the acknowledged records that the replica lacks.
     */
    private List<Integer> lost(Mode mode) throws Exception {
        Volume volume = MirrorPair.volume(FileSystem.ZFS, mode, LinkLoss.SOLO).on(backing);
        PoolImport pools = pair.a.withZfs();
        pair.b.withZfs();
        PoolImport onPlatter = new PoolImport(pair.b.zfs(), (group, name) -> disk.platter());
        pair.b.mirror.create(GROUP, volume, call());
        pair.a.format(volume, FIRST);
        Path point = dir.resolve("a/mounts/v1");
        pools.apply(new ImportedPool(GROUP, volume, point.toString(), FIRST), call());
        pair.mirror(pair.a, pair.b, volume, FIRST);

        RecordWriter client = RecordWriter.appendingTo(this, point.resolve("data/records"));
        client.awaitWrites(100);
        pair.a.zfsDaemon().kill();
        pair.a.kill(volume);
        int acknowledged = client.finish();
        disk.cutPower();
        pair.b.kill(volume);

        Path found = dir.resolve("b/mounts/v1");
        onPlatter.apply(new ImportedPool(GROUP, volume, found.toString(), claim(2, "b")), call());
        return RecordWriter.missing(found.resolve("data/records"), acknowledged);
    }

    @Test
    void aSynchronousMirrorLosesNoAcknowledgedWrite() throws Exception {
        assertThat(lost(Mode.SYNCHRONOUS)).isEmpty();
    }

    /** Negative control: shows that this setup can detect lost writes. */
    @Test
    void anAsynchronousMirrorLosesSome() throws Exception {
        assertThat(lost(Mode.ASYNCHRONOUS)).isNotEmpty();
    }
}
