package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.until;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.Samples;
import sfo.ops.exec.Exec;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.DrbdStatus.Connection;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.drbd.rules.DrbdStatus.Replication;
import sfo.protocol.model.Fault;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

@HostTest
class DrbdHealthTest {
    private static DrbdStatus standby(Disk disk) {
        return new DrbdStatus(
                false,
                Connection.Connected,
                true,
                disk,
                Disk.UpToDate,
                Replication.Established,
                0,
                0,
                true,
                false,
                false,
                "");
    }

    @Test
    void aReattachedDiskStaysAtFaultUntilItIsResyncedAndReadsBack(@TempDir Path root) throws Exception {
        Volume volume = Samples.volume(
                        "tank",
                        64 << 20,
                        Volume.FileSystem.EXT4,
                        Map.of("a", "drbd:sfo-g1.tank", "b", "drbd:sfo-g1.tank"))
                .withManagedDrbd(
                        Optional.of(new ManagedDrbd("1", 100, Map.of("a", "/dev/zero", "b", "/dev/sdc"), false)));
        DrbdMirror mirror = new DrbdMirror(
                new DrbdFiles("a", Map::of, 0, false, root, root, root, root.resolve("driver")), "a", new Exec());
        mirror.close();
        var health = (DrbdHealth) mirror.health("g1", volume, (symptom, call) -> Optional.empty());
        long now = System.nanoTime();
        long later = now + Duration.ofHours(1).toNanos();

        assertThat(health.earlierErrors(standby(Disk.Diskless), now))
                .as("while it starts")
                .isEmpty();
        assertThat(health.earlierErrors(standby(Disk.Diskless), later)).isPresent();
        assertThat(health.earlierErrors(standby(Disk.Inconsistent), later).map(Fault::kind))
                .contains(Fault.Kind.MEDIA);
        assertThat(health.earlierErrors(standby(Disk.UpToDate), now)).isPresent();
        until(() -> health.earlierErrors(standby(Disk.UpToDate), later).isEmpty());
    }
}
