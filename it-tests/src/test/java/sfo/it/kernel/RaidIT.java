package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Unchecked;
import sfo.testing.LongTest;

/** Executes the manual's page "RAID and encryption", and fails disks below the volumes. */
@LongTest
class RaidIT extends Scenario {
    private static final Path PAGE = Path.of("../agent/docs/storage/raid.md");
    private static final String DEGRADED = "RAID-DEGRADED";

    private final LocalRecords records = new LocalRecords(TANK);

    @Test
    void drbdOnLuksOnMd() {
        prepare("mdadm", "cryptsetup");
        cluster.members()
                .forEach(member -> follow(member, "mdadm --create", "cryptsetup luksFormat", "cryptsetup open"));
        a.sfo.must(command("sfo volume create").substring("sfo ".length()).replace("g1/", "demo/"));
        records.writeAndVerify(a);
        cluster.awaitReady(a);

        cluster.members().forEach(member -> member.sh("mdadm /dev/md0 --fail " + disk(member, 1)));
        for (Node member : cluster.members()) {
            member.sfo.awaitReason(DEGRADED);
            until(
                    "the alert is raised",
                    () -> member.sfo.must("alert list").out().contains("RAID_DEGRADED"));
            assertThat(member.sh("curl -fsS http://127.0.0.1:7802/metrics"))
                    .containsPattern("(?m)^sfo_raid_degraded.*tank.* 1");
        }
        assertThat(a.sfo.status().state()).isEqualTo("DEGRADED");
        assertThat(b.sfo.check().codes()).filteredOn(DEGRADED::equals).hasSize(2);
        records.writeAndVerify(a);
        cluster.members().forEach(member -> follow(member, "mdadm /dev/md0 --remove", "mdadm /dev/md0 --add"));
        assertThat(a.sfo.awaitState("NORMAL").generation()).as("no handover").isOne();

        b.cutPower();
        b.start();
        records.writeAndVerify(a);
        b.sfo.awaitCheck(check -> !check.blockers().isEmpty());
        follow(b, "mdadm --assemble", "cryptsetup open");
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        records.writeAndVerify(b);
    }

    @Test
    void aBackingFileOnLvmRaid() {
        prepare("lvm");
        String lvm =
                "lvm %s --config 'activation { udev_sync = 0 udev_rules = 0 monitoring = 0 } backup { archive = 0 backup = 0 }'";
        for (Node member : cluster.members()) {
            member.sh(lvm.formatted("vgcreate vg " + disk(member, 0) + " " + disk(member, 1)));
            member.sh(lvm.formatted("lvcreate -y -Zn --type raid1 -m1 -L 64M -n data vg"));
            member.sh("mkfs.ext4 -q /dev/mapper/vg-data; mount --mkdir /dev/mapper/vg-data /srv/raid");
        }
        a.sfo.must("cdp create demo/tank --engine builtin --size 32M" + Machines.backings(cluster, "/srv/raid/tank"));
        cluster.awaitReady(a);
        a.sfo.awaitState("NORMAL");

        a.sh("""
                dmsetup wipe_table --force --noudevsync vg-data_rimage_1
                """);
        records.writeAndVerify(a);
        assertThat(a.sfo.awaitReason(DEGRADED).serves()).isTrue();
        assertThat(b.sfo.status().codes()).doesNotContain(DEGRADED);
    }

    private void prepare(String... tools) {
        serve(Machines.withoutDisks().tools(tools).beforeStart(created -> {
            created.members().forEach(member -> List.of("sdb", "sdc").forEach(name -> member.addDisk(name, 96)));
            created.members().forEach(member -> member.addSettings("sfo.http.listen = \"127.0.0.1:7802\""));
            Machines.atBoot(
                    created,
                    "modprobe -a raid1 dm-raid dm-crypt; mkdir -p /run/cryptsetup; echo secret >/run/tank.key");
        }));
    }

    private static String disk(Node member, int index) {
        return member.disks().stream()
                .map(disk -> disk.device())
                .sorted()
                .toList()
                .get(index);
    }

    /** Runs commands of the page on the member's own disks. The machines have neither udev nor time for a strong key. */
    private static void follow(Node member, String... beginnings) {
        for (String beginning : beginnings) {
            member.sh("DM_DISABLE_UDEV=1 MDADM_NO_UDEV=1 "
                    + command(beginning)
                            .replace("/dev/sdb", disk(member, 0))
                            .replace("/dev/sdc", disk(member, 1))
                            .replace("/root/", "/run/")
                            .replace("luksFormat", "luksFormat --pbkdf pbkdf2 --pbkdf-force-iterations 1000"));
        }
    }

    private static String command(String beginning) {
        return Unchecked.get(() -> Files.readAllLines(PAGE)).stream()
                .filter(line -> line.startsWith("a# " + beginning))
                .findFirst()
                .orElseThrow()
                .substring("a# ".length());
    }
}
