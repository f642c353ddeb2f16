package sfo.it.release;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.host.HostStorage;
import sfo.ops.api.HostException;

/**
 * The disks of a pair with ZFS, and a pool with its off-site copies. The volume {@code tank} is a mirrored pool with a
 * child dataset. The volume {@code docs} is a dataset in each member's own pool, and is replicated by snapshots. The
 * versions of the data are those of {@link SiteFixture}.
 */
final class ZfsFixture {
    static final String COPIES = "--from zfs:///back/tank --from zfs:///back/docs";

    private static final String FILES = "tank/data/file tank/home/file docs/data/file";

    private ZfsFixture() {}

    static ClusterSpec spec() {
        return ClusterSpec.needing(Need.REAL_SERVERS, Need.LOCAL_AGENTS).tools("zfs-fuse", "rsync");
    }

    static void record(Cluster cluster, Path archive) throws IOException, HostException {
        Node a = cluster.home();
        bootWithEmptyPools(cluster);
        a.sh(createPool("back", cluster.folder().resolve("vault"), "none"));
        cluster.start();
        cluster.createGroup();
        a.sfo.must("cdp create demo/tank --size 128M --fs zfs");
        a.sh("zfs create demo.tank/home");
        a.sfo.must("cdp create demo/docs --zfs own/docs");
        SiteFixture.onEachVolume(a, "auto create demo %s --volume %<s --sync --at @monthly --to zfs:///back/%<s");

        write(a, SiteFixture.MONDAY);
        SiteFixture.onEachVolume(a, "snapshot create %s monday");
        write(a, SiteFixture.COPIED);
        SiteFixture.onEachVolume(a, "auto run %s");
        SiteFixture.onEachVolume(a, "auto disable %s");
        write(a, SiteFixture.LATEST);

        a.sfo.must("backup now");
        awaitReplicas(cluster);
        Fixtures.writeReport(cluster.folder(), a);
        a.sh("zpool export back");
        cluster.nodes().forEach(Node::killAgent);
        cluster.nodes().forEach(Node::cutPower);
        Fixtures.pack(cluster.folder(), archive, List.of("vault", "a/data", "a/own", "b/data", "b/own"));
    }

    /** A replica by snapshots always lags, so the standby never becomes ready for a failover without loss. */
    static void awaitReplicas(Cluster cluster) {
        cluster.awaitAllUp();
        cluster.home().sfo.awaitServing();
        cluster.home().sfo.awaitDryRun(reply -> reply.exit() == 0, "move demo --to b");
    }

    static void bootWithEmptyPools(Cluster cluster) {
        for (Node node : cluster.nodes()) {
            boot(node).sh(createPool("own", node.home().resolve("own"), "/srv/own"));
        }
    }

    static void bootWithRecordedPools(Cluster cluster) {
        for (Node node : cluster.nodes()) {
            boot(node).sh(importPool("own", node.home().resolve("own")));
            // The dataset names a mount point in the data directory, which was elsewhere during the recording.
            node.sh("old=$(zfs get -Ho value mountpoint own/docs); zfs set mountpoint=%s/${old#*/%s/data/} own/docs"
                    .formatted(node.data(), node));
        }
    }

    static void importVault(Cluster cluster) {
        cluster.home().sh(importPool("back", cluster.folder().resolve("vault")));
    }

    private static Node boot(Node node) {
        node.boot();
        HostStorage.startZfs(node);
        return node;
    }

    private static String createPool(String name, Path directory, String mountPoint) {
        return "mkdir %s; truncate -s 96M %<s/pool; zpool create -o cachefile=none -m %s %s %1$s/pool"
                .formatted(directory, mountPoint, name);
    }

    private static String importPool(String name, Path directory) {
        return "zpool import -f -o cachefile=none -d " + directory + " " + name;
    }

    /** Changing a property makes zfs-fuse commit, which a flush does not always do. */
    private static void write(Node active, int version) {
        active.sh(
                "cd /srv/sfo/demo; printf %d | tee %s; sync %<s; zfs set test:version=%1$d demo.tank; zfs set test:version=%1$d own"
                        .formatted(version, FILES));
    }

    static void assertHas(Node active, int version) {
        assertThat(active.sh("cd /srv/sfo/demo; cat " + FILES)).isEqualTo(("" + version).repeat(3));
    }
}
