package sfo.it.release;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.client.StockClients;
import sfo.it.scenario.HostFiles;
import sfo.ops.api.HostException;
import sfo.testing.KernelSupport;

/**
 * The disks of a pair with real servers, and a disk with its off-site copies. The ext4 volume {@code tank} has a LUN and
 * is copied by rsync. The btrfs volume {@code docs} is sent as a stream.
 */
final class SiteFixture {
    /** Each volume has a sync service of the same name. */
    private static final List<String> VOLUMES = List.of("tank", "docs");

    static final String VAULT = "/srv/vault";
    static final String SNAPSHOT_LIST = "snapshots.json";

    /** The version of the data in the snapshot {@code monday}. From 0.4.0 on, it is also the first state of each off-site copy. */
    static final int MONDAY = 1;

    /** The version in the off-site copies, and in tank's snapshot {@code before-restore-1}. */
    static final int COPIED = 2;

    static final int LATEST = 3;

    private static final String PASSWORD = "fixture-password";

    /** Drops the free blocks, which the mirror does not discard, and the zeros. */
    private static final String SHRINK = """
            for image in vault.img ?/data/mirror/volumes/demo/*.img; do
                mount --mkdir -o loop $image trimmed; fstrim trimmed; umount trimmed
            done
            find vault.img ?/data -size +8M -exec fallocate --dig-holes {} ';'
            """;

    private SiteFixture() {}

    static ClusterSpec spec() throws IOException {
        KernelSupport.assume(Files.readString(Path.of("/proc/filesystems")).contains("btrfs"), "btrfs");
        return ClusterSpec.needing(Need.REAL_SERVERS, Need.LOCAL_AGENTS)
                .tools("rsync", "btrfs")
                .beforeStart(HostFiles::separateEtc);
    }

    static void record(Cluster cluster, Path archive) throws IOException, HostException {
        Node a = cluster.home();
        a.sh("cd " + cluster.folder() + "; truncate -s 64M vault.img; mkfs.btrfs -q --mixed vault.img");
        mountVault(cluster);
        a.sh("mkdir %s/tank %<s/docs; umask 077; echo %s >/run/password".formatted(VAULT, PASSWORD));
        a.sfo.must("cdp create demo/docs --size 256M --fs btrfs");
        a.sfo.must("user add demo alice --password /run/password");
        a.sfo.must("share create demo docs --smb --volume docs --path data --durability strict");
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --size 16M --volume tank");
        a.sfo.must("group set demo --durability client -y");
        String sync = "auto create demo %s --volume %<s --sync --secrets --at @monthly --to %s/%1$s";
        a.sfo.must(sync.formatted("tank", VAULT) + " --delete --keep-deleted 7");
        a.sfo.must(sync.formatted("docs", "btrfs://" + VAULT) + " --keep 2");

        write(cluster, MONDAY);
        onEachVolume(a, "snapshot create %s monday");
        onEachVolume(a, "auto run %s");
        write(cluster, COPIED);
        onEachVolume(a, "auto run %s");
        // An enabled service would catch up on its missed runs in the middle of a test.
        onEachVolume(a, "auto disable %s");
        a.sfo.must("snapshot restore tank monday -y");
        write(cluster, LATEST);

        a.sfo.must("backup now");
        cluster.awaitReady(a);
        Fixtures.writeReport(cluster.folder(), a);
        Files.writeString(
                cluster.folder().resolve(SNAPSHOT_LIST),
                a.sfo.must("snapshot list").out());
        a.sh("sync -f /srv/sfo/demo/*; umount " + VAULT);
        cluster.nodes().forEach(Node::killAgent);
        cluster.nodes().forEach(Node::cutPower);
        Shell.LOCAL.output("unshare", "--mount", "--wd", cluster.folder().toString(), "sh", "-ec", SHRINK);
        Fixtures.pack(cluster.folder(), archive, List.of(SNAPSHOT_LIST, "vault.img", "a/data", "b/data"));
    }

    static void mountVault(Cluster cluster) {
        cluster.home().output("mount", "--mkdir", "-o", "loop", cluster.folder() + "/vault.img", VAULT);
    }

    static void onEachVolume(Node node, String command) {
        VOLUMES.forEach(volume -> node.sfo.must(command.formatted(volume)));
    }

    private static void write(Cluster cluster, int version) {
        cluster.home().sh("cd /srv/sfo/demo; printf " + version + " | tee tank/data/file docs/data/file");
        assertThat(StockClients.of(cluster).lunIo("vm", 1, "write -P " + version + " 1M 4k"))
                .isTrue();
    }

    /** Reads a version of the data by NFS, by iSCSI, and by SMB with the user's password. */
    static void assertServes(Cluster cluster, int version) {
        StockClients clients = StockClients.of(cluster);
        assertThat(clients.nfsRead("n", "file")).isEqualTo("" + version);
        assertThat(clients.lunIo("vm", 1, "read -P " + version + " 1M 4k")).isTrue();
        var smb = clients.smb("docs", "get file -", "-E", "-Ualice%" + PASSWORD);
        assertThat(smb.out()).as("%s", smb).isEqualTo("" + version);
    }
}
