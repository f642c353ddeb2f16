package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A sparse volume of 100 TiB, which is more than a file in the data directory can hold on ext4. */
@HostTest
@LongTest
class LargeVolumeIT extends Scenario {
    @Test
    void isGrownDrilledAndMoved() {
        serve(localServers().tools("mkfs.btrfs").withoutVolume());
        cluster.nodes().forEach(node -> node.sh("mkdir /run/large; mount -t tmpfs -o size=101T large /run/large"));
        // Create a smaller volume and grow it, because the initial sync also scans the holes of a sparse backing.
        cluster.createVolumeAndShares("--size 64G --fs btrfs --backing a=/run/large/disk --backing b=/run/large/disk");
        cluster.awaitReady(a);
        RunningClient writer = cluster.startWriter("records");
        a.sfo.must("cdp grow tank --size 100T -y");
        cluster.awaitReady(a);
        b.sfo.must("drill demo");
        a.sfo.whenReady("move demo --to b");
        writer.awaitWrite();
        writer.assertNothingLost();
        assertThat(Long.parseLong(b.sh("df -BT --output=size " + TANK + " | tr -dc 0-9")))
                .isGreaterThanOrEqualTo(100);
    }
}
