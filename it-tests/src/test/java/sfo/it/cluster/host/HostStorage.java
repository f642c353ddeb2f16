package sfo.it.cluster.host;

import java.nio.file.Path;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Wait;

/** Storage that an administrator provides on appliances in namespaces. */
public final class HostStorage {
    private HostStorage() {}

    /**
     * Creates a 64 MiB disk that all members share. The members must be powered on. Returns the disk's path, which is a
     * symbolic link like those in /dev/disk.
     */
    public static String sharedDisk(Cluster cluster) {
        Path disk = cluster.folder().resolve("lun");
        Shell.LOCAL.output("truncate", "-s", "64M", disk.toString());
        for (Node member : cluster.members()) {
            member.sh("ln %s %s/lun; ln -s %2$s/lun /srv/lun".formatted(disk, member.home()));
        }
        return "/srv/lun";
    }

    /** Starts zfs-fuse, which runs until the appliance loses power, and waits until it answers. */
    public static void startZfs(Node node) {
        node.sh("mkdir -p /run/zfs; zfs-fuse --no-kstat-mount --max-arc-size 16 --pidfile /run/zfs/pid");
        Wait.until("ZFS answers on " + node, () -> node.succeeds("zpool list"));
    }
}
