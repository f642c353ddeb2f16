package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.ops.Sandbox;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.VolumeHealth.Symptom;
import sfo.ops.volume.qemu.commands.Records;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;

/** Tests the conditions under which an unresponsive storage daemon is killed. */
@HostTest
class StuckVolumeTest extends Sandbox {
    private final MirrorPair pair = new MirrorPair(this);
    private final Volume volume = MirrorPair.volume(FileSystem.EXT4);

    @BeforeEach
    void serve() throws Exception {
        pair.serve(volume, claim(1, "a"));
        pair.a.unmount(volume, claim(1, "a"));
    }

    @ParameterizedTest
    @EnumSource(names = {"PRIMARY", "SECONDARY"})
    void findsAndKillsOnlyAHungDaemon(Role role) throws Exception {
        MirrorPair.Appliance appliance = role == Role.PRIMARY ? pair.a : pair.b;
        VolumeHealth health = appliance.mirror.health(GROUP, volume);
        assertThat(health.diagnose(Symptom.STUCK, call())).isEmpty();
        assertThat(health.diagnose(Symptom.STUCK, call()))
                .as("an idle disk is not hung")
                .isEmpty();

        StorageDaemon daemon = appliance.side().core;
        run("kill", "-STOP", daemon.pid().orElseThrow());
        assertThat(health.diagnose(Symptom.STUCK, call()))
                .get()
                .extracting(Fault::kind, Fault::hangs)
                .containsExactly(Fault.Kind.DAEMON, true);

        health.killHung(call());
        assertThat(daemon.running()).isFalse();
    }

    @Test
    void waitsForASlowDaemonThatMayHoldTheOlderState() throws Exception {
        VolumeParts.locked(pair.b.mirror, GROUP, volume.name(), side -> {
            side.find(Records.class).save(side.file.need().in(Sync.INCONSISTENT, Instant.now()));
            long pid = side.core.pid().orElseThrow();
            run("sh", "-c", "kill -STOP $0; (sleep 2; kill -CONT $0) >/dev/null 2>&1 &", pid);

            side.host.stopExport(call());

            assertThat(side.core.running()).isTrue();
            assertThat(side.core.servesPrimary(call())).isFalse();
        });
    }
}
