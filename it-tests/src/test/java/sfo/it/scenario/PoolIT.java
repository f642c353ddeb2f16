package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.host.HostStorage;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A ZFS pool on the built-in mirror. Each appliance runs its own zfs-fuse. */
@HostTest
@LongTest
class PoolIT extends Scenario {
    @Test
    void aPoolMovesWithItsDatasetsAndCheckReportsAStoppedZfs() {
        create(localServers().withoutVolume().tools("zfs-fuse", "zpool", "zfs", "zdb"));
        cluster.nodes().forEach(PoolIT::boot);
        cluster.serve();
        a.sfo.must("cdp create demo/tank --size 128M --fs zfs");
        a.sfo.must("share create demo s --smb --guest --volume tank --path data");
        cluster.awaitMirrors(a, b);
        assertThat(b.sh("zpool list -H -o name")).doesNotContain("demo.tank");
        a.sh("zfs create -o compression=gzip demo.tank/home");
        a.sh("dd if=/dev/zero of=" + TANK + "/home/zeros bs=64k count=16 conv=fsync");
        var before = b.dump();
        RunningClient writer = cluster.startWriter(cluster.real().smbWriter());
        writer.awaitWrites(5);
        assertThat(a.sfo.expect(5, "cdp grow tank --size 256M -y").out()).contains("next imported");

        a.cutPower();
        b.sfo.must("failover demo");
        writer.awaitWrites(3);
        assertThat(b.sh("zfs get -Hpo value available demo.tank").strip())
                .asLong()
                .isGreaterThan(128L << 20);
        assertThat(b.sh("stat -c %s " + TANK + "/home/zeros")).isEqualTo("1048576\n");
        assertThat(b.sh("zfs get -Ho value compression demo.tank/home")).isEqualTo("gzip\n");
        b.sh("zfs create demo.tank/made-on-b");

        boot(a);
        cluster.failBack(b);
        writer.awaitWrites(3);
        writer.assertNothingLost();
        assertThat(a.sh("zfs list -H -o name,mounted -r demo.tank"))
                .isEqualTo("demo.tank\tyes\ndemo.tank/home\tyes\ndemo.tank/made-on-b\tyes\n");
        assertThat(b.sh("zpool list -H -o name")).doesNotContain("demo.tank");
        assertThat(HostDump.differences(before, b.dump())).isEmpty();

        b.sh("kill -KILL $(cat /run/zfs/pid)");
        assertThat(b.sfo.check().out()).contains("ADAPTER-LACKS", "a working ZFS", "service zfs-fuse start");
    }

    private static void boot(Node node) {
        node.boot();
        HostStorage.startZfs(node);
    }
}
