package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.it.scenario.HostFiles.LETTER;
import static sfo.it.scenario.HostFiles.backingFile;
import static sfo.it.scenario.HostFiles.loopDevice;
import static sfo.it.scenario.HostFiles.writeLetter;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** Foreign data is never overwritten, and a replica that may be behind is not used without consent. */
@LongTest
@Execution(CONCURRENT)
class DiskSafetyIT extends Scenario {
    @Test
    void disksAreCheckedAtCreationAndAfterEveryBoot() {
        serve(localServers());
        String first = loopDevice(cluster, 64);
        String second = loopDevice(cluster, 80);
        String foreign = loopDevice(cluster, 80);
        b.sh("mkfs.ext4 -q %s; mkfs.ext4 -q %s; ln -s %1$s /srv/disk".formatted(second, foreign));
        String untouched = b.output("cksum", second, foreign);
        String create = "cdp create demo/v --size 64M --backing b=/srv/disk";
        assertThat(a.sfo.expect(3, create).codes()).containsExactly("BACKING-UNUSABLE");
        a.sfo.expect(3, create + " --wipe --backing a=/dev/sfo-test-typo");
        assertThat(Path.of("/dev/sfo-test-typo")).doesNotExist();
        assertThat(b.output("cksum", second, foreign)).isEqualTo(untouched);
        // The creation fails, because 16 MiB is too small for mkfs.xfs.
        a.sfo.expect(4, "cdp create demo/v --size 16M --fs xfs");
        assertThat(backingFile(a).resolveSibling("v.img")).doesNotExist();
        assertThat(backingFile(b).resolveSibling("v.img")).doesNotExist();

        a.sfo.must(create + " --wipe --backing a=" + first);
        a.sfo.expect(3, "cdp create demo/w --size 64M --wipe --backing b=" + second);
        writeLetter(a, "/srv/sfo/demo/v/data");
        cluster.awaitMirrors(a, b);

        b.cutPower();
        b.boot();
        b.sh("ln -sf " + foreign + " /srv/disk");
        cluster.start();
        a.sfo.awaitReason("MIRROR-FAILED");
        b.sfo.refused("MIRROR-UNFIT", "check demo");
        a.sfo.expect(3, "cdp resync demo/v -y");
        a.sfo.expect(3, "group replace demo b b -y");
        assertThat(untouched).contains(b.output("cksum", foreign));

        a.sfo.must("group replace demo b b -y --backing v=" + second);
        cluster.awaitMirrors(a, b);
        a.sfo.must("group replace demo b b -y --wipe --backing v=" + foreign);
        // Ending one mirror link also cuts the group's other links. This write blocks until the status shows the cut.
        writeLetter(a, "data");
        cluster.awaitReady(a);
        b.sh("truncate -s +32M " + backingFile(b));
        b.sfo.awaitCheck();
        cluster.failOverTo(b);
        assertThat(b.sh("cat /srv/sfo/demo/v/data/letter")).isEqualTo(LETTER);
        cluster.failBack(b);
    }

    @Test
    void asynchronousReplicaNeedsConsentAndIsCheckedAndTheOldCopyIsKept() {
        serve(localServers());
        assertThat(a.sfo.must("cdp create demo/fast --size 64M --mode async").codes())
                .contains("MIRROR-ASYNC");
        cluster.awaitMirrors(a, b);
        a.sfo.refused("MIRROR-ASYNC", "check demo");
        b.sfo.refused("MIRROR-ASYNC", "check demo");
        a.sh("cd /srv/sfo/demo/fast; echo kept >data/letter; fsfreeze -f .; fsfreeze -u .");

        a.cutPower();
        b.sfo.awaitDryRun("failover demo --accept-loss");
        b.sfo.refused("MIRROR-ASYNC", "failover demo");
        assertThat(b.sfo.must("failover demo --accept-loss").out()).contains("storage.check.fast");
        cluster.start();
        cluster.awaitMirrors(b, a);
        b.sfo.whenReady("undo demo");
        cluster.awaitMirrors(a, b);
        Path oldCopy = backingFile(a).resolveSibling("fast.kept-*");
        assertThat(a.sh("debugfs -R 'cat data/letter' " + oldCopy)).isEqualTo(LETTER);
    }
}
