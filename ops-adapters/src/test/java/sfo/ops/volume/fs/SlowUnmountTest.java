package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Native;
import sfo.testing.HostTest;
import sfo.testing.SimulatedDisk;

@HostTest
@Isolated
class SlowUnmountTest extends Sandbox {
    private final Path point = dir.resolve("mnt");

    @Test
    void anUnmountOutlastsItsLimitWhileTheDiskWrites() throws HostException {
        SimulatedDisk disk = simulatedDisk(128 << 20);
        mountWithUnwrittenData(disk, disk.attachFile(argv -> argv));

        Mounts.unmount(EXEC, point, call(4));

        assertThat(Mounts.at(point)).isEmpty();
    }

    @Test
    void waitsForALoopDeviceThatAnotherProcessIsUnmounting() throws Exception {
        SimulatedDisk disk = simulatedDisk(128 << 20);
        mountWithUnwrittenData(disk, disk.attachFile(argv -> argv));
        holdACopyUntilTheUnmount();

        Mounts.unmount(EXEC, point, call(4));

        assertThat(LoopDevices.over(disk.file())).isEmpty();
    }

    @Test
    void waitsForADiskThatAnotherProcessIsUnmounting() throws Exception {
        require("addpart");
        SimulatedDisk disk = simulatedDisk(128 << 20);
        String whole = sh("losetup --find --show --partscan $0", disk.attachFile(argv -> argv));
        atEnd(() -> run("losetup", "--detach", whole));
        run("addpart", whole, 1, 2048, 200_000);
        Path device = Path.of(whole + "p1");
        mountWithUnwrittenData(disk, device);
        holdACopyUntilTheUnmount();

        Mounts.unmount(EXEC, point, call(4));

        assertThat(Native.isUsed(device)).isFalse();
    }

    private void mountWithUnwrittenData(SimulatedDisk disk, Path source) {
        sh("mkfs.ext4 -q -b 4096 $0; mount --mkdir $0 $1", source, point);
        disk.setWriteRate(4 << 20);
        sh("head -c 32M /dev/urandom >$0/file", point);
    }

    private void holdACopyUntilTheUnmount() throws IOException {
        String script = "echo; while grep -qF $0 /proc/$PPID/mountinfo; do sleep 0.05; done";
        Process holder = spawn("unshare", "--mount", "sh", "-c", script, point);
        assertThat(holder.getInputStream().read()).isEqualTo('\n');
    }
}
