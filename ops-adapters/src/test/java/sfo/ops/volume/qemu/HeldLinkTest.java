package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.volume.RecordWriter;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.VolumeHealth.Symptom;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;
import sfo.testing.Invariants;

/** A link that holds writes until they are released (ADR 0011), on real daemons. */
@HostTest
@Order(1) // Starts first, because it spends most of its time waiting.
class HeldLinkTest extends Sandbox {
    private static final Claim FIRST = claim(1, "a");

    private final MirrorPair pair = new MirrorPair(this);
    private final Volume volume = MirrorPair.volume(FileSystem.EXT4);
    private RecordWriter client;

    @BeforeEach
    void serve() throws Exception {
        pair.useDefaultTick();
        pair.serve(volume, FIRST);
        pair.a.mirror.holdUntilReleased(GROUP, volume, true);
        assertThat(pair.a.state(volume).hold()).contains(Hold.STALE);
        pair.a.disconnect(volume);
        pair.mirror(pair.a, pair.b, volume, FIRST);
        assertThat(pair.a.state(volume).hold()).contains(Hold.ON);
        client = pair.startWriter();
    }

    private void release(String link, boolean discardable) throws Exception {
        pair.a.act(() -> pair.a.mirror.releaseWrites(GROUP, volume, link, discardable, call()));
    }

    @Test
    void acknowledgesNothingUntilItsOwnLinkIsReleased() throws Exception {
        pair.cut();
        pair.a.await(volume, Sync.BLOCKED);
        int acknowledged = client.acknowledged();
        release("an earlier link", false);
        Invariants.holdsFor(
                Timings.PRIMARY_TIMEOUT.plus(Timings.WRITE_HOLD),
                "no write is acknowledged",
                () -> client.acknowledged() == acknowledged);
        assertThat(pair.a.state(volume).hold()).contains(Hold.WAITING);

        release(pair.a.state(volume).link(), false);
        client.awaitWrites();
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.SOLO);

        pair.heal();
        pair.mirror(pair.a, pair.b, volume, FIRST);
        client.finish();
        pair.a.unmount(volume, FIRST);
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    @Test
    void discardableWritesDoNotCountAsDiverged() throws Exception {
        pair.cut();
        pair.a.await(volume, Sync.BLOCKED);
        release(pair.a.state(volume).link(), true);
        client.awaitWrites();
        pair.a.disconnect(volume);
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.LOST);
    }

    @Test
    void staysConnectedIfNoReleaseFollowsADisconnect() throws Exception {
        assertThatThrownBy(() -> pair.a.disconnect(volume)).hasMessageContaining("no majority");
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(pair.a.state(volume).hold()).contains(Hold.ON);
        client.awaitWrites();
    }

    @Test
    void heldWritesAreNoHangAndOutliveTheAgentAndAHungCoreDaemon() throws Exception {
        pair.cut();
        pair.a.await(volume, Sync.BLOCKED);
        pair.a.restartAgent();
        pair.a.await(volume, Sync.BLOCKED);
        VolumeHealth health = pair.a.mirror.health(GROUP, volume);
        VolumeParts side = pair.a.side();
        assertThat(health.diagnose(Symptom.HANGS, call())).isEmpty();

        pair.a.signalCore("STOP");
        assertThat(health.diagnose(Symptom.HANGS, call()).map(Fault::kind)).contains(Fault.Kind.DAEMON);
        health.killHung(call());
        assertThat(side.core.running()).isFalse();
        health.diagnose(Symptom.HANGS, call());
        health.killHung(call());
        assertThat(side.front.running()).isTrue();

        release(pair.a.state(volume).link(), false);
        pair.a.promote(volume, FIRST);
        client.awaitWrites();
    }
}
