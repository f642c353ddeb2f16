package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.VolumeHealth.Symptom;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** When a storage daemon that does not respond is killed. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("mounts")
@HostTest
class StuckVolumeTest {
    @ParameterizedTest
    @EnumSource(names = {"PRIMARY", "SECONDARY"})
    void findsAndKillsOnlyAHungDaemon(Role role) throws Exception {
        MirrorRig rig = new MirrorRig();
        try {
            Volume volume = rig.a.volume(Volume.FileSystem.EXT4);
            rig.serving(volume, claim(1, "a"));
            rig.a.unmount(volume, claim(1, "a"));
            MirrorRig.Appliance appliance = role == Role.PRIMARY ? rig.a : rig.b;
            VolumeHealth health = appliance.mirror.health(GROUP, volume);
            assertThat(health.diagnose(Symptom.STUCK, call())).isEmpty();
            assertThat(health.diagnose(Symptom.STUCK, call()))
                    .as("an idle disk is not hung")
                    .isEmpty();

            StorageDaemon daemon = appliance.mirror.side(GROUP, volume.name()).coreDaemon;
            rig.exec.need(call(), "kill", "-STOP", String.valueOf(daemon.pid().orElseThrow()));
            assertThat(health.diagnose(Symptom.STUCK, call()))
                    .get()
                    .extracting(Fault::kind, Fault::hangs)
                    .containsExactly(Fault.Kind.DAEMON, true);

            health.killHung(call());
            assertThat(daemon.running()).isFalse();
        } finally {
            rig.end();
        }
    }

    @Test
    void waitsForASlowDaemonThatMayHoldTheOlderState() throws Exception {
        MirrorRig rig = new MirrorRig();
        try {
            Volume volume = rig.a.volume(Volume.FileSystem.EXT4);
            rig.serving(volume, claim(1, "a"));
            rig.a.unmount(volume, claim(1, "a"));
            rig.b.mirror.with(GROUP, volume.name(), side -> {
                side.save(side.needRecord().in(Sync.INCONSISTENT, Instant.now()));
                long pid = side.coreDaemon.pid().orElseThrow();
                rig.exec.need(
                        call(),
                        "sh",
                        "-c",
                        "kill -STOP $0; (sleep 2; kill -CONT $0) >/dev/null 2>&1 &",
                        String.valueOf(pid));

                Secondary.stopExport(side, call());

                assertThat(side.coreDaemon.running()).isTrue();
                assertThat(side.core.servesPrimary(call())).isFalse();
            });
        } finally {
            rig.end();
        }
    }
}
