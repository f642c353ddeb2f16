package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.testing.HostTest;
import sfo.testing.SimulatedDisk;

@HostTest
class SlowUnmountTest extends Sandbox {
    @Test
    void anUnmountOutlastsItsLimitWhileTheDiskWrites() throws HostException {
        SimulatedDisk disk = simulatedDisk(128 << 20);
        Path point = dir.resolve("mnt");
        sh("mkfs.ext4 -q -b 4096 $0; mount --mkdir -o loop $0 $1", disk.attachFile(argv -> argv), point);
        disk.setWriteRate(4 << 20);
        sh("head -c 32M /dev/urandom >$0/file", point);

        Mounts.unmount(EXEC, point, call(4));

        assertThat(Mounts.at(point)).isEmpty();
    }
}
