package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.it.harness.Labs;
import sfo.testing.LongTest;

/** An administrator brings a disk with data, and gets it back whatever happens. */
@LongTest
class ExistingDataIT extends AdminScenario {
    private static final String OLD = "/srv/sfo/demo/old";
    private static final String POWER_CUT = "after-act:storage.primary.old";

    private void fill(String disk) throws Exception {
        shell("a", """
                mkfs.ext4 -q -L files %1$s; mkdir -p /srv/hand; mount %1$s /srv/hand
                echo kept >/srv/hand/letter; umount /srv/hand
                """.formatted(disk));
    }

    private String image() throws Exception {
        String image = lab.folder().resolve("a").resolve("old.img").toString();
        shell("a", "truncate -s 64M " + image);
        return image;
    }

    private void assertMountsByHand(String disk) throws Exception {
        assertThat(shell(
                        "a",
                        "mkdir -p /srv/hand; mount %s /srv/hand; cat /srv/hand/letter; umount /srv/hand"
                                .formatted(disk)))
                .isEqualTo("kept\n");
    }

    private void assertRefused(String command, String message) throws Exception {
        assertThat(expect(3, "a", command).out()).contains(message);
    }

    @Test
    void dataIsSharedFailsOverAndIsLeftOnTheDevice() throws Exception {
        String disk = disk(64);
        String used = disk(80);
        fill(disk);
        shell("b", "mkfs.ext4 -q " + used);
        String untouched = shell("a", "cksum " + disk + " " + used);
        String create = "cdp create demo/old --keep-data --backing a=" + disk;
        assertRefused("cdp create demo/old --size 64M --dry-run --backing a=" + disk, "--keep-data");
        expect(0, "a", "cdp create demo/old --size 64M --dry-run --wipe --backing a=" + disk);
        expect(2, "a", create + " --size 32M");
        expect(2, "a", create + " --fs xfs");
        assertRefused(create + " --backing b=" + disk(32), "needs 67108864");
        assertRefused(create + " --backing b=" + used, "--wipe");
        assertRefused(create + " --wipe --backing b=" + disk, "may be the same disk");
        shell("a", "echo 'LABEL=files /srv/hand ext4 defaults' >/srv/fstab; mount --bind /srv/fstab /etc/fstab");
        assertRefused(create + " --wipe --backing b=" + used, "/etc/fstab:1");
        shell("a", "umount /etc/fstab");
        expect(0, "a", create + " --wipe --size 64M --fs ext4 --dry-run --backing b=" + used);
        assertThat(shell("a", "cksum " + disk + " " + used)).isEqualTo(untouched);

        expect(0, "a", create + " --wipe --backing b=" + used);
        expect(0, "a", "share create demo o --nfs --volume old --path .");
        expect(0, "a", "share create demo p --smb --guest --volume old --path .");
        assertThat(nfsReads("o")).isTrue();
        awaitMirrors("a", "b");
        withoutA();
        mustFailover();
        assertThat(nfsReads("o")).isTrue();
        assertThat(smbReads("p")).isTrue();
        lab.powerOn("a");
        goHome();
        assertThat(smbReads("p")).isTrue();

        removeShares("n", "o", "p", "s");
        expect(0, "a", "cdp destroy demo/old");
        assertMountsByHand(disk);
    }

    @Test
    void anImageSurvivesARollbackCrashesAndDestruction() throws Exception {
        String image = image();
        fill(image);
        removeShares("n", "s");
        String create = "cdp create demo/old --keep-data --wipe --backing a=" + image;
        Path faults = Files.createDirectories(lab.folder().resolve("a").resolve("faults"));
        restartA("sfo.faults=" + faults);
        Files.writeString(faults.resolve("mounted-volume"), "apply before fail");
        assertThat(expect(4, "a", create).out()).contains("the existing data was kept");
        assertThat(data("a").resolve("mirror/mirror/demo/old.json")).doesNotExist();
        assertMountsByHand(image);

        for (String point : List.of("after-intent:storage.primary.old", "after-act:storage.mount.old", POWER_CUT)) {
            restartA("sfo.crash=" + point);
            assertThat(run("a", create).exit()).as(point).isNotZero();
            until("the crash at " + point, () -> !lab.agentRuns("a"));
            if (point.equals(POWER_CUT)) {
                lab.cutPower("a");
                lab.boot("a");
            }
            lab.startAgent("a");
            awaitReady();
            expect(0, "a", create);
            awaitMirrors("a", "b");
            assertThat(shell("a", "cat " + OLD + "/letter")).as(point).isEqualTo("kept\n");
            expect(0, "a", "cdp destroy demo/old");
            assertMountsByHand(image);
        }

        expect(0, "a", create);
        awaitMirrors("a", "b");
        sfo.awaitDone("a", LIMIT, "move", Lab.GROUP, "--to", "b", "--dry-run");
        expect(0, "a", "move demo --to b");
        assertThat(shell("b", "cat " + OLD + "/letter")).isEqualTo("kept\n");
        awaitMirrors("b", "a");
        expect(0, "b", "cdp destroy demo/old");
        until("a has released the image", () -> Files.notExists(data("a").resolve("mirror/mirror/demo/old.keep")));
        expect(0, "b", "cdp destroy demo/tank");
        expect(0, "b", "group destroy demo");
        assertMountsByHand(image);
    }

    @Test
    void aPoolIsRenamedAndMoves() throws Exception {
        Labs.assumePossible("zfs-fuse", "zpool", "zfs", "zdb");
        Labs.startZfs(lab, "a");
        Labs.startZfs(lab, "b");
        removeShares("n", "s");
        String disk = disk(96);
        shell("a", """
                zpool create -m /srv/hand mine %s; zfs create -o mountpoint=/srv/www mine/web
                echo kept >/srv/www/letter; until zpool export mine; do :; done
                """.formatted(disk));
        String create = "cdp create demo/old --keep-data --backing a=" + disk;
        assertThat(expect(0, "a", create + " --dry-run").out()).contains("Pool mine will be renamed to demo.old");
        assertThat(expect(0, "a", create).out()).contains("mine/web has moved from /srv/www");
        awaitMirrors("a", "b");
        sfo.awaitDone("a", LIMIT, "move", Lab.GROUP, "--to", "b", "--dry-run");
        expect(0, "a", "move demo --to b");
        assertThat(shell("b", "cat " + OLD + "/srv/www/letter")).isEqualTo("kept\n");
        expect(0, "b", "cdp destroy demo/old");
        assertThat(shell("b", "zpool list")).doesNotContain("demo.old");
    }

    /** Mounts do not propagate in the lab, so a server that kept running would keep a destroyed volume mounted. */
    private void removeShares(String... shares) throws Exception {
        for (String share : shares) {
            expect(0, "a", "share destroy demo " + share);
        }
    }

    private void restartA(String property) throws Exception {
        lab.killAgent("a");
        lab.startAgent("a", property);
        awaitReady();
    }

    private void awaitReady() throws Exception {
        awaitMirrors("a", "b");
        sfo.awaitDone("a", LIMIT, "cdp", "create", "demo/probe", "--size", "16M", "--dry-run");
    }
}
