package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.RottingFiles;
import sfo.it.cluster.Scenario;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/** A block rots on one of the disks below DRBD. No resync may replace the good copy with it. */
@LongTest
@Tag("I4")
class RotIT extends Scenario {
    private static final String CHECKSUMMED = Machines.ZFS.isPresent() ? "zfs" : "btrfs";

    private RottingFiles serveOn(String fs) {
        serve(Machines.withDisks(320).engine(Engine.DRBD).volume("--size 304M --fs " + fs));
        return new RottingFiles(cluster);
    }

    private void assertRepaired(RottingFiles files, String file, Node active, Node damaged) {
        cluster.awaitReady(active);
        cluster.members().forEach(member -> assertThat(files.damagedOn(member)).isEmpty());
        assertThat(files.isReadable(active, file)).isTrue();
        until(
                "the status names the disk and the file",
                () -> damaged.sfo.text("status").contains(file));
        assertThat(damaged.sfo.text("status"))
                .contains("BLOCKS-REPAIRED", damaged.disk().device() + " of " + damaged);
        assertThat(damaged.sfo.history().toString()).contains("block-repair", file);
    }

    @Test
    void everyResyncRepairsItsSourceFirst() {
        RottingFiles files = serveOn(CHECKSUMMED);

        // The crashed primary's activity log names the block, and the survivor's copy of it is bad.
        String first = files.write(a);
        files.rot(b, first);
        cluster.failOverTo(b);
        cluster.failBack(b);
        assertRepaired(files, first, a, b);

        String second = files.write(a);
        files.rot(a, second);
        cluster.members().forEach(Node::cutPower);
        cluster.start();
        assertRepaired(files, second, a, a);

        String third = files.write(a);
        files.rot(a, third);
        a.sfo.must("cdp resync " + Cluster.VOLUME + " -y");
        assertRepaired(files, third, a, a);
    }

    @Test
    void whatAClientOrAScrubMeetsIsRepaired() {
        RottingFiles files = serveOn(CHECKSUMMED);
        String read = files.write(a);
        files.rot(b, read);
        a.sfo.whenReady("move demo -y");
        until("the file can be read", () -> files.isReadable(b, read));
        assertRepaired(files, read, b, b);

        files.rot(a, files.write(b));
        String scrubbed = files.write(b);
        files.rot(b, scrubbed);
        b.sfo.must("auto create demo scrub --scrub --at @monthly");
        b.sfo.whenReady("auto run demo scrub");
        assertRepaired(files, scrubbed, b, b);
        assertThat(b.sfo.text("status")).contains(a.disk().device() + " of a");
    }

    @Test
    void aResyncSavesTheBlockThatNoChecksumCovers() {
        RottingFiles files = serveOn("xfs");
        String file = files.write(a);
        // A file that has changed lately explains a difference.
        cluster.members().forEach(member -> member.setClock(Duration.ofMinutes(10)));
        files.rot(b, file);
        cluster.failOverTo(b);
        cluster.start();
        cluster.awaitReady(b);

        b.sfo.awaitReason("BLOCKS-OVERWRITTEN");
        assertThat(b.sfo.text("status")).contains(file);
        b.sh("cd " + b.data() + "/drbd/demo/tank.overwritten/*; line=$(grep -n " + file + " index | cut -d: -f1)\n"
                + "dd if=blocks of=" + file + " bs=4096 skip=$((line - 1)) count=1 conv=notrunc,fsync");
        assertThat(files.isReadable(b, file)).isTrue();
    }
}
