package sfo.it.scenario;

import java.nio.file.Path;
import sfo.it.harness.Labs;
import sfo.testing.LongTest;

/** Replicated by snapshots: a dataset of a pool of each appliance's own ZFS. */
@LongTest
class SnapshotsOnZfsIT extends SnapshotStories {
    @Override
    String[] tools() {
        return new String[] {"zfs-fuse", "zpool", "zfs"};
    }

    @Override
    void makePool(String appliance, String disk) throws Exception {
        Labs.startZfs(lab(), appliance);
        inside(appliance, "zpool", "create", "-o", "cachefile=none", "-m", POOL, "pool", disk);
    }

    @Override
    void findPool(String appliance, String disk) throws Exception {
        Labs.startZfs(lab(), appliance);
        String folder = String.valueOf(Path.of(disk).getParent());
        inside(appliance, "zpool", "import", "-f", "-o", "cachefile=none", "-d", folder, "pool");
    }

    @Override
    String volume() {
        return "--zfs pool/tank";
    }

    @Override
    String kept(String appliance, String file) throws Exception {
        String mountAll = "zfs list -H -o name -r pool | grep kept | xargs -n 1 zfs mount";
        inside(appliance, "sh", "-c", mountAll);
        return inside(appliance, "sh", "-c", "cat " + POOL + "/tank.kept-1-a-*/" + file);
    }

    @Override
    String beside(String appliance) throws Exception {
        String others = "ls " + POOL + "; zfs list -H -o name -r pool | grep -vx -e pool -e pool/tank || true";
        return inside(appliance, "sh", "-c", others);
    }

    @Override
    String scrub() {
        return "zpool scrub pool";
    }
}
