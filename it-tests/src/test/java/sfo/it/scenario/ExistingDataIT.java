package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.it.scenario.HostFiles.LETTER;
import static sfo.it.scenario.HostFiles.loopDevice;

import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.it.cluster.host.HostStorage;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/**
 * An administrator creates a volume on a disk with existing data, which must survive whatever happens. The servers keep
 * running while the volume is removed.
 */
@LongTest
class ExistingDataIT extends Scenario {
    private static final String OLD = "/srv/sfo/demo/old";
    private static final String CREATE = "cdp create demo/old -y --keep-data --backing a=";
    private static final String POWER_CUT = "after-act:storage.primary.old";

    @Test
    void dataIsSharedFailsOverAndIsLeftOnTheDevice() {
        reuse(localServers());
        String disk = loopDevice(cluster, 64);
        String used = loopDevice(cluster, 80);
        fill(disk);
        b.sh("mkfs.ext4 -q " + used);
        String untouched = a.output("cksum", disk, used);
        String create = CREATE + disk;
        assertRefused("cdp create demo/old --size 64M --dry-run --backing a=" + disk, "--keep-data");
        a.sfo.must("cdp create demo/old --size 64M --dry-run --wipe --backing a=" + disk);
        a.sfo.expect(2, create + " --size 32M");
        a.sfo.expect(2, create + " --fs xfs");
        assertRefused(create + " --backing b=" + loopDevice(cluster, 32), "needs 67108864");
        assertRefused(create + " --backing b=" + used, "--wipe");
        assertRefused(create + " --wipe --backing b=" + disk, "may be the same disk");
        a.sh("echo 'LABEL=files /srv/hand ext4 defaults' >/srv/fstab; mount --bind /srv/fstab /etc/fstab");
        assertRefused(create + " --wipe --backing b=" + used, "/etc/fstab:1");
        a.sh("umount /etc/fstab");
        a.sfo.must(create + " --wipe --size 64M --fs ext4 --dry-run --backing b=" + used);
        assertThat(a.output("cksum", disk, used)).isEqualTo(untouched);

        a.sfo.must(create + " --wipe --backing b=" + used);
        a.sfo.must("share create demo o --nfs --volume old --path . --client 10.77.0.0/24");
        a.sfo.must("share create demo p --smb --guest --volume old --path .");
        StockClients clients = StockClients.of(cluster);
        assertThat(clients.nfsRead("o", "letter")).isEqualTo(LETTER);
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        assertThat(clients.nfsRead("o", "letter")).isEqualTo(LETTER);
        assertThat(clients.smbRead("p", "letter")).isEqualTo(LETTER);
        cluster.failBack(b);
        assertThat(clients.smbRead("p", "letter")).isEqualTo(LETTER);

        a.sfo.must("share destroy demo o -y");
        a.sfo.must("share destroy demo p -y");
        a.sfo.must("cdp destroy demo/old -y");
        assertMountsByHand(disk);
    }

    @Test
    @Execution(CONCURRENT)
    void imageSurvivesARollbackCrashesAndDestruction() {
        serve(localServers().stepFaults());
        String image = a.home() + "/old.img";
        a.sh("truncate -s 64M " + image);
        fill(image);
        String create = CREATE + image + " --wipe";
        a.failStep("mounted-volume", "apply before fail");
        assertThat(a.sfo.expect(4, create).out()).contains("the existing data was kept");
        assertThat(a.data().resolve("mirror/mirror/demo/old.json")).doesNotExist();
        assertMountsByHand(image);

        for (String point : List.of("after-intent:storage.primary.old", "after-act:storage.mount.old", POWER_CUT)) {
            a.killAgent();
            startAndAwaitReady("sfo.crash=" + point);
            a.sfo.expect(6, create);
            a.awaitAgentExit();
            if (point.equals(POWER_CUT)) {
                a.cutPower();
            }
            startAndAwaitReady();
            a.sfo.must(create);
            cluster.awaitMirrors(a, b);
            assertThat(a.sh("cat " + OLD + "/letter")).as(point).isEqualTo(LETTER);
            a.sfo.must("cdp destroy demo/old -y");
            assertMountsByHand(image);
        }

        a.sfo.must(create);
        moveAndDestroy("letter");
        until("a has released the image", () -> Files.notExists(a.data().resolve("mirror/mirror/demo/old.keep")));
        b.sfo.must("share destroy demo n -y");
        b.sfo.must("share destroy demo s -y");
        b.sfo.must("cdp destroy demo/tank -y");
        b.sfo.must("group destroy demo -y");
        assertMountsByHand(image);
    }

    @Test
    void poolIsRenamedAndMoves() {
        assumeThat(Exec.find("zfs-fuse")).isPresent();
        reuse(localServers());
        cluster.nodes().forEach(HostStorage::startZfs);
        String disk = loopDevice(cluster, 96);
        a.sh("""
                zpool create -m /srv/hand mine %s; zfs create -o mountpoint=/srv/www mine/web
                echo kept >/srv/www/letter; until zpool export mine; do :; done
                """.formatted(disk));
        assertThat(a.sfo.must(CREATE + disk + " --dry-run").out()).contains("Pool mine will be renamed to demo.old");
        assertThat(a.sfo.must(CREATE + disk).out()).contains("mine/web has moved from /srv/www");
        moveAndDestroy("srv/www/letter");
        assertThat(b.sh("zpool list")).doesNotContain("demo.old");
    }

    private void moveAndDestroy(String letter) {
        cluster.awaitMirrors(a, b);
        a.sfo.whenReady("move demo --to b");
        assertThat(b.sh("cat " + OLD + "/" + letter)).isEqualTo(LETTER);
        cluster.awaitMirrors(b, a);
        b.sfo.must("cdp destroy demo/old -y");
    }

    private void startAndAwaitReady(String... properties) {
        a.start(properties);
        cluster.awaitAllUp();
        cluster.awaitMirrors(a, b);
        a.sfo.awaitDryRun("cdp create demo/probe --size 16M");
    }

    private void fill(String disk) {
        a.sh("mkfs.ext4 -q -L files " + disk);
        whileMounted(disk, "echo kept >/srv/hand/letter");
    }

    private void assertMountsByHand(String disk) {
        assertThat(whileMounted(disk, "cat /srv/hand/letter")).isEqualTo(LETTER);
    }

    private String whileMounted(String disk, String script) {
        return a.sh("mkdir -p /srv/hand; mount %s /srv/hand; %s; umount /srv/hand".formatted(disk, script));
    }

    private void assertRefused(String command, String message) {
        assertThat(a.sfo.expect(3, command).out()).contains(message);
    }
}
