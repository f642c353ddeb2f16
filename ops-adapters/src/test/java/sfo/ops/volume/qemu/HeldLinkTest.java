package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.volume.Appender;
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

/** A link that holds writes until they are released (ADR 0011), on real daemons. */
@HostTest
class HeldLinkTest {
    private static final Claim FIRST = claim(1, "a");
    private static final Duration LIMIT = Duration.ofSeconds(40);

    private MirrorRig rig;
    private Volume volume;
    private Appender client;

    @BeforeEach
    void serve() throws Exception {
        rig = new MirrorRig();
        volume = rig.a.volume(FileSystem.EXT4);
        rig.lookAsAtWork();
        rig.serving(volume, FIRST);
        rig.a.mirror.holdUntilReleased(GROUP, volume, true);
        assertThat(rig.a.state(volume).hold()).contains(Hold.STALE);
        disconnect();
        rig.mirror(rig.a, rig.b, volume, FIRST);
        assertThat(rig.a.state(volume).hold()).contains(Hold.ON);
        client = new Appender(rig.a.point().resolve("data/records"));
        rig.atEnd(client::finish);
        awaitWrites();
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
    }

    private void awaitWrites() {
        int before = client.acknowledged();
        await().atMost(LIMIT).until(() -> client.acknowledged() > before + 20);
    }

    private void disconnect() throws Exception {
        rig.a.in(() -> {
            rig.a.mirror.disconnect(GROUP, volume, call());
            return 0;
        });
    }

    private void release(String link, boolean discardable) throws Exception {
        rig.a.in(() -> {
            rig.a.mirror.releaseWrites(GROUP, volume, link, discardable, call());
            return 0;
        });
    }

    @Test
    void acknowledgesNothingUntilItsOwnLinkIsReleased() throws Exception {
        rig.cut();
        rig.a.await(volume, Sync.BLOCKED);
        int acknowledged = client.acknowledged();
        release("an earlier link", false);
        await().during(Timings.PRIMARY_TIMEOUT.plus(Timings.WRITE_HOLD))
                .atMost(LIMIT)
                .until(() -> client.acknowledged() == acknowledged);
        assertThat(rig.a.state(volume).hold()).contains(Hold.WAITING);

        release(rig.a.state(volume).link(), false);
        awaitWrites();
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.SOLO);

        rig.heal();
        rig.mirror(rig.a, rig.b, volume, FIRST);
        client.finish();
        rig.a.unmount(volume, FIRST);
        assertThat(rig.mismatch()).isEqualTo(-1);
    }

    @Test
    void discardableWritesDoNotCountAsDiverged() throws Exception {
        rig.cut();
        rig.a.await(volume, Sync.BLOCKED);
        release(rig.a.state(volume).link(), true);
        awaitWrites();
        disconnect();
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.LOST);
    }

    @Test
    void staysConnectedIfNoReleaseFollowsADisconnect() throws Exception {
        assertThatThrownBy(this::disconnect).hasMessageContaining("no majority");
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(rig.a.state(volume).hold()).contains(Hold.ON);
        awaitWrites();
    }

    @Test
    void heldWritesAreNoHangAndOutliveTheAgentAndAHungCoreDaemon() throws Exception {
        rig.cut();
        rig.a.await(volume, Sync.BLOCKED);
        rig.a.restartAgent();
        rig.a.await(volume, Sync.BLOCKED);
        VolumeHealth health = rig.a.mirror.health(GROUP, volume);
        QemuVolume side = rig.a.mirror.side(GROUP, volume.name());
        assertThat(health.diagnose(Symptom.HANGS, call())).isEmpty();

        rig.exec.need(
                call(), "kill", "-STOP", String.valueOf(side.coreDaemon.pid().orElseThrow()));
        assertThat(health.diagnose(Symptom.HANGS, call()).map(Fault::kind)).contains(Fault.Kind.DAEMON);
        health.killHung(call());
        assertThat(side.coreDaemon.running()).isFalse();
        health.diagnose(Symptom.HANGS, call());
        health.killHung(call());
        assertThat(side.front.running()).isTrue();

        release(rig.a.state(volume).link(), false);
        rig.a.promote(volume, FIRST);
        awaitWrites();
    }
}
