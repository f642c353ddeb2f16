package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.testing.LongTest;

/** Data that is not the volume's own is never overwritten, and replicas are trusted no more than they deserve. */
@LongTest
class DiskSafetyIT extends AdminScenario {
    @Test
    void disksAreCheckedAtCreationAndAfterEveryBoot() throws Exception {
        String first = disk(64);
        String second = disk(80);
        String foreign = disk(80);
        shell("b", "mkfs.ext4 -q %s; mkfs.ext4 -q %s; ln -s %1$s /srv/disk".formatted(second, foreign));
        String untouched = shell("b", "sha256sum " + second + " " + foreign);

        String create = "cdp create demo/v --size 64M --backing b=/srv/disk";
        assertThat(expect(3, "a", create).codes()).containsExactly("BACKING-UNUSABLE");
        expect(3, "a", create + " --wipe --backing a=/dev/sfo-test-typo");
        assertThat(Path.of("/dev/sfo-test-typo")).doesNotExist();
        assertThat(shell("b", "sha256sum " + second + " " + foreign)).isEqualTo(untouched);

        expect(4, "a", "cdp create demo/v --size 16M --fs xfs"); // too small for mkfs.xfs
        assertThat(image("a").resolveSibling("v.img")).doesNotExist();
        assertThat(image("b").resolveSibling("v.img")).doesNotExist();

        expect(0, "a", create + " --wipe --backing a=" + first);
        expect(3, "a", "cdp create demo/w --size 64M --wipe --backing b=" + second);
        shell("a", "echo kept >/srv/sfo/demo/v/data/letter; sync -f /srv/sfo/demo/v");
        awaitMirrors("a", "b");

        lab.cutPower("b");
        lab.boot("b");
        shell("b", "ln -sf " + foreign + " /srv/disk");
        lab.startAgent("b");
        // Heartbeats can pause until b has rejoined the cluster, and a then forgets what b has reported.
        sfo.await(
                "b",
                "b has rejoined",
                LIMIT,
                status -> status.path("members").findValuesAsText("state").equals(List.of("up", "up")));
        awaitReason("a", "MIRROR-FAILED");
        assertThat(expect(3, "b", "check demo").codes()).contains("MIRROR-UNFIT");
        expect(3, "a", "cdp resync demo/v");
        expect(3, "a", "group replace demo b b");
        assertThat(untouched).contains(shell("b", "sha256sum " + foreign));

        expect(0, "a", "group replace demo b b --backing v=" + second);
        awaitMirrors("a", "b");
        expect(0, "a", "group replace demo b b --wipe --backing v=" + foreign);
        // The end of one link cuts the group's other links. This write waits until the status shows that.
        shell("a", "echo >/srv/sfo/demo/tank/data/probe; sync -f /srv/sfo/demo/tank");
        awaitMirrors("a", "b");
        sfo.awaitDone("b", LIMIT, "check", "demo");

        shell("b", "truncate -s +32M " + image("b"));
        withoutA();
        mustFailover();
        assertThat(shell("b", "cat /srv/sfo/demo/v/data/letter")).isEqualTo("kept\n");
        lab.powerOn("a");
        goHome();
    }

    @Test
    void asynchronousReplicaNeedsConsentAndIsCheckedAndTheOldCopyIsKept() throws Exception {
        assertThat(expect(0, "a", "cdp create demo/fast --size 64M --mode async")
                        .codes())
                .contains("MIRROR-ASYNC");
        awaitMirrors("a", "b");
        assertThat(expect(3, "a", "check demo").codes()).contains("MIRROR-ASYNC");
        assertThat(expect(3, "b", "check demo").codes()).contains("MIRROR-ASYNC");
        shell(
                "a",
                "echo kept >/srv/sfo/demo/fast/data/letter; fsfreeze -f /srv/sfo/demo/fast; fsfreeze -u /srv/sfo/demo/fast");
        fail("a", "b");
        assertThat(expect(3, "b", "failover demo").codes()).contains("MIRROR-ASYNC");
        assertThat(expect(0, "b", "failover demo --accept-loss").out()).contains("storage.check.fast");
        lab.powerOn("a");
        goHome();
        assertThat(shell("a", "debugfs -R 'cat data/letter' " + image("a").resolveSibling("fast.kept-*")))
                .isEqualTo("kept\n");
    }
}
