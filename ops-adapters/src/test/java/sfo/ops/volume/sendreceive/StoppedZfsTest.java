package sfo.ops.volume.sendreceive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.claim;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.config.load.Settings;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.StorageNetwork;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;

/** Reverts the promotion of a replicated dataset after a reboot, while every ZFS command fails. */
@HostTest
class StoppedZfsTest extends Sandbox {
    private static final String STOPPED = "The ZFS modules are not loaded.";
    private static final Volume VOLUME =
            Samples.volume("tank", 64 << 20, Volume.FileSystem.ZFS, Map.of("a", "zfs:pool/tank", "b", "zfs:pool/tank"));

    @ParameterizedTest
    @CsvSource({"SECONDARY, no, SECONDARY", "PRIMARY, no, SECONDARY", "PRIMARY, yes, IDLE"})
    void revertNeedsNoRunningZfs(Role recorded, String served, Role expected) throws HostException {
        assertThat(revert(recorded, served, STOPPED)).isEqualTo(expected);
    }

    @Test
    void revertFailsWhileTheDatasetIsMounted() {
        require("mount");
        sh("mount --mkdir -t tmpfs pool/tank g1/tank");
        assertThatThrownBy(() -> revert(Role.PRIMARY, "no", STOPPED)).hasMessageContaining(STOPPED);
    }

    @Test
    void revertFailsOnAnyOtherError() {
        assertThatThrownBy(() -> revert(Role.PRIMARY, "no", "I/O error")).hasMessageContaining("I/O error");
    }

    private Role revert(Role recorded, String served, String error) throws HostException {
        var replica = new MirrorRecord.Prior(Role.SECONDARY, claim(1, "a"), Sync.LOST, Instant.EPOCH, "earlier");
        new RecordFile("g1", "tank", dir.resolve("g1"))
                .save(MirrorRecord.fresh("g1", VOLUME)
                        .after(recorded == Role.PRIMARY ? Optional.of(replica) : Optional.empty())
                        .was(recorded, recorded == Role.PRIMARY ? Sync.SOLO : Sync.LOST, Instant.EPOCH, "earlier"));
        try (SnapshotMirror mirror = new SnapshotMirror(
                dir,
                new StorageNetwork("127.0.0.1", new Settings.Tls(dir, dir, dir), 0, false),
                () -> unchecked(SSLContext::getDefault),
                Duration.ofMinutes(1),
                new Exec(argv -> List.of("sh", "-c", "echo \"$0\" >&2; exit 1", error)))) {
            mirror.primary()
                    .revert(
                            new PrimaryVolume("g1", VOLUME, "b", claim(2, "b")),
                            Facts.of("role", "replica", "served", served),
                            call());
            return mirror.state("g1", VOLUME, call()).role();
        }
    }
}
