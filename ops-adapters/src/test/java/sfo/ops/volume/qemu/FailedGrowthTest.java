package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.volume.Growth;
import sfo.ops.volume.RecordWriter;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** A growth that fails after it has ended the mirror's link, on real daemons. */
@HostTest
class FailedGrowthTest extends Sandbox {
    private final MirrorPair pair = new MirrorPair(this);

    private static final class RefusingReplica implements Growth.Replica {
        @Override
        public void confirm() {}

        @Override
        public Target reopen(String link) throws HostException {
            throw new HostException("refused");
        }
    }

    @Test
    void continuesStandaloneOnlyAfterTheWriteHold() throws Exception {
        Volume volume = MirrorPair.volume(Volume.FileSystem.EXT4);
        Volume larger = volume.withBytes(2 * volume.bytes());
        pair.serve(volume, claim(1, "a"));
        pair.a.mirror.holdAfterLinkLoss(GROUP, volume, true);
        RecordWriter client = pair.startWriter();
        QemuGrowth growth = new QemuGrowth(pair.a.mirror);
        growth.prepare(GROUP, larger, volume.bytes(), call());

        long start = System.nanoTime();
        assertThatThrownBy(() -> pair.a.act(() -> growth.resize(GROUP, larger, new RefusingReplica(), call())))
                .hasMessageContaining("refused");
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Timings.WRITE_HOLD);
        client.awaitWrites();
        assertThat(pair.a.state(larger).sync()).isEqualTo(Sync.SOLO);
    }
}
