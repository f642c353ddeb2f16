package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.Growth;
import sfo.ops.volume.RecordWriter;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;
import sfo.testing.Invariants;

/** A growth that fails after it has ended the mirror's link, on real daemons. */
@HostTest
class FailedGrowthTest extends Sandbox {
    private final MirrorPair pair = new MirrorPair(this);

    private final CountDownLatch unlinked = new CountDownLatch(1);

    private final class RefusingReplica implements Growth.Replica {
        @Override
        public void confirm() {}

        @Override
        public Target reopen(String link) throws HostException {
            unlinked.countDown();
            throw new HostException("refused");
        }
    }

    @Test
    void continuesStandaloneOnlyAfterTheLinksTimeout() throws Exception {
        Volume volume = MirrorPair.volume(Volume.FileSystem.EXT4);
        Volume larger = volume.withBytes(2 * volume.bytes());
        pair.serve(volume, claim(1, "a"));
        RecordWriter client = pair.startWriter();
        DeviceGrowth growth = pair.a.mirror.growth(GROUP, volume);
        growth.prepare(GROUP, larger, volume.bytes(), call());

        CompletableFuture<Void> refused = CompletableFuture.runAsync(
                () -> assertThatThrownBy(
                                () -> pair.a.act(() -> growth.resize(GROUP, larger, new RefusingReplica(), call())))
                        .hasMessageContaining("refused"),
                task -> new Thread(task).start());
        unlinked.await();
        int before = client.acknowledged();
        // The wait begins at the refusal, so only a part of it is observed.
        Invariants.holdsFor(
                Timings.PRIMARY_TIMEOUT.dividedBy(2), "writes wait", () -> client.acknowledged() <= before + 1);
        refused.join();
        client.awaitWrites();
        assertThat(pair.a.state(larger).sync()).isEqualTo(Sync.SOLO);
    }
}
