package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.claim;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.ops.Sandbox;
import sfo.ops.volume.RecordWriter;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;

/** Invariant I4 on real daemons: every write that fsync acknowledged is on the replica. */
@HostTest
class MirrorTest extends Sandbox {
    private static final Claim FIRST = claim(1, "a");
    private static final Claim SECOND = claim(2, "b");

    private final MirrorPair pair = new MirrorPair(this);

    @ParameterizedTest
    // ZFS is excluded, because it needs a running daemon. LostPoolWriteTest covers it.
    @EnumSource(value = FileSystem.class, mode = EnumSource.Mode.EXCLUDE, names = "ZFS")
    void aKilledPrimaryLosesNoAcknowledgedWrite(FileSystem type) throws Exception {
        Volume volume = MirrorPair.volume(type);
        pair.serve(volume, FIRST);
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        RecordWriter client = pair.startWriter();
        client.awaitWrites(50);

        pair.a.kill(volume);
        until("the client sees the kill", () -> !client.error().isEmpty());
        int acknowledged = client.finish();
        pair.a.unmount(volume, FIRST);
        pair.b.promote(volume, SECOND);
        pair.b.mount(volume, SECOND);

        assertThat(RecordWriter.missing(pair.b.point().resolve("data/records"), acknowledged))
                .isEmpty();
    }
}
