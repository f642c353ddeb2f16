package sfo.ops.restore;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.server.GroupServers;
import sfo.ops.share.GroupHostLab;

/** A real file system, a group's namespace and the guards of one agent. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("group hosts")
@ResourceLock("mounts")
@SuppressWarnings("NullAway.Init")
abstract class MountedVolumeRig {
    @TempDir
    Path dir;

    Path tank;
    GroupHostLab lab;
    GroupServers servers;
    RestoreGuards guards;

    @BeforeEach
    void mount() throws Exception {
        GroupHostLab.assumeHost("mkfs.ext4");
        lab = new GroupHostLab("rst");
        tank = dir.resolve("tank");
        shell("truncate -s 128M disk; mkfs.ext4 -q -m 0 disk; mount --mkdir -o loop disk tank");
        servers = new GroupServers(lab.exec, dir.resolve("run"));
        startAgent();
    }

    final void startAgent() {
        guards = new RestoreGuards(lab.exec, servers, dir.resolve("run/restore"), (group, volume) -> tank);
    }

    @AfterEach
    void unmount() throws Exception {
        if (lab != null) {
            guards.close();
            lab.close();
            shell("! mountpoint -q tank || umount --lazy tank");
        }
    }

    final String shell(String script) throws HostException {
        return lab.exec.need(call(), "sh", "-ec", "cd \"$0\"; " + script, dir.toString());
    }

    static Call call() {
        return GroupHostLab.call(60);
    }
}
