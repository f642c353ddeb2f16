package sfo.it.vm;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;
import sfo.protocol.model.Volume;

/** A LUN that both appliances reach: {@code b} takes it from {@code a}, which lives, writes all the time, and is not asked. */
final class LunStory {
    /** The third one has the target. */
    static final List<String> MACHINES = List.of("a", "b", "c");

    private static final String TARGET = "iqn.2026-01.test:tank";
    /** The kernel's own target, as its configuration file system wants it, with reservations that outlive its power. */
    private static final String SERVE = """
            set -e
            modprobe -a target_core_mod target_core_iblock iscsi_target_mod
            mkdir -p /var/target/pr /etc/target/pr
            mountpoint -q /sys/kernel/config || mount -t configfs none /sys/kernel/config
            cd /sys/kernel/config/target
            mkdir -p core/iblock_0/tank iscsi/%1$s/tpgt_1/lun/lun_0 iscsi/%1$s/tpgt_1/np/10.78.0.13:3260
            echo udev_path=/dev/ubdb >core/iblock_0/tank/control
            echo tank >core/iblock_0/tank/wwn/vpd_unit_serial
            echo 1 >core/iblock_0/tank/enable
            ln -s "$PWD/core/iblock_0/tank" iscsi/%1$s/tpgt_1/lun/lun_0/tank
            echo 0 >iscsi/%1$s/tpgt_1/attrib/authentication
            for appliance in a b; do
                acl=iscsi/%1$s/tpgt_1/acls/iqn.2026-01.test:$appliance
                mkdir -p $acl/lun_0
                ln -s "$PWD/iscsi/%1$s/tpgt_1/lun/lun_0" $acl/lun_0/tank
            done
            echo 1 >iscsi/%1$s/tpgt_1/enable
            """.formatted(TARGET);

    /** What an initiator's host starts at its boot: names of disks are made by udev. */
    private static final String INITIATE = """
            set -e
            modprobe -a iscsi_tcp sd_mod
            mkdir -p /run/lock/iscsi
            echo "InitiatorName=iqn.2026-01.test:$(hostname)" >/etc/iscsi/initiatorname.iscsi
            iscsid
            /lib/systemd/systemd-udevd --daemon
            """;

    private final VmLab lab;
    private final Hands hands;

    LunStory(VmLab lab) {
        this.lab = lab;
        this.hands = new Hands(lab, Volume.SHARED + Volume.LUN + "10.78.0.13:3260-iscsi-" + TARGET + "-lun-0");
    }

    Report tell() throws IOException {
        lab.boot(MACHINES);
        hands.done("boot");
        lab.typed("c", SERVE);
        for (String appliance : Lab.APPLIANCES) {
            lab.typed(appliance, INITIATE);
        }
        Hands.expect(hands.ask("b", 1, "create", "guard"), "unguarded: no");
        return lab.hasZfs() ? ofAPool() : ofAFileSystem();
    }

    /** Here {@code a} loses its power: ZFS waits for ever for a disk that was taken from it. */
    private Report ofAPool() throws IOException {
        Hands.expect(hands.ask("a", 1, "create", "promote", "format", "import"), "import: PRIMARY");
        List<String> acknowledged = new ArrayList<>(lab.typedUntilCut("a", Hands.writing("a", 1_000_000), 50));
        Hands.expect(hands.ask("b", 2, "promote", "import"), "import: PRIMARY");
        acknowledged.addAll(hands.written("b"));
        hands.done("b took it from a, which has no power");
        lab.boot(List.of("a"));
        lab.typed("a", INITIATE);
        Hands.expect(hands.ask("b", 2, "export", "release"), "release: IDLE CLEAN");
        Hands.expect(hands.ask("a", 3, "promote", "import"), "import: PRIMARY");
        hands.done("a serves again");
        List<String> lost = new ArrayList<>(hands.missing("a", acknowledged));
        Hands.expect(
                lab.typed("a", "dd if=/dev/urandom of=" + VolumeHand.MOUNT + "/full bs=128k; zpool sync"),
                "No space left");
        withMultihost();
        lost.addAll(hands.missing("b", acknowledged));
        return new Report(Scenario.lun, acknowledged.size(), lost, List.of(), hands.millis());
    }

    /** Both of its refusals; the first past the reservation, which would silence {@code a}. In the end {@code b} serves. */
    private void withMultihost() throws IOException {
        lab.must("a", "zpool set multihost=on g1.tank");
        lab.must(
                "b",
                "iscsiadm -m discovery -t st -p 10.78.0.13 --login; until [ -e /dev/disk/by-path/*lun-0 ]; do sleep 0.2; done");
        Hands.expect(hands.ask("b", 4, "import"), "ZFS considers the host that last used it alive");
        lab.cutPower("a");
        lab.must("b", "mv /etc/hostid /run/hostid");
        Hands.expect(hands.ask("b", 4, "promote", "import"), "zgenhostid, then try again");
        hands.done("multihost refuses, and it is said why");
        lab.must("b", "mv /run/hostid /etc/hostid");
        Hands.expect(hands.ask("b", 4, "import"), "import: PRIMARY");
        hands.done("b took it, full and with multihost");
    }

    private Report ofAFileSystem() throws IOException {
        Hands.expect(hands.ask("a", 1, "create", "promote", "format", "serve"), "serve: PRIMARY REPLICATING");
        hands.done("a serves");

        hands.startWriter("a", "a", 1_000_000);
        Hands.expect(hands.ask("b", 2, "serve"), "serve: PRIMARY REPLICATING");
        hands.done("b took it while a wrote");
        String said = hands.awaitWriter("a");
        Hands.expect(said, "a20\n");
        List<String> acknowledged = new ArrayList<>(
                said.lines().filter(line -> line.matches("a\\d+")).toList());
        List<String> lost = new ArrayList<>(hands.missing("b", acknowledged));
        acknowledged.addAll(hands.written("b"));
        expectRefused();
        Hands.expect(hands.ask("a", 1, "state"), "is reserved by claim 2");
        hands.done("a writes nothing there");

        Hands.expect(hands.ask("b", 2, "state", "release"), "release: IDLE CLEAN");
        Hands.expect(lab.typed("b", "iscsiadm -m session 2>&1; :"), "No active sessions");
        expectRefused();
        Hands.expect(hands.ask("a", 1, "release"), "release: IDLE CLEAN");
        Hands.expect(hands.ask("a", 3, "serve"), "serve: PRIMARY REPLICATING");
        hands.done("a serves again");
        lost.addAll(hands.missing("a", acknowledged));
        return new Report(Scenario.lun, acknowledged.size(), lost, List.of(), hands.millis());
    }

    /** What {@code a} writes, which has it mounted yet. The first write may be told of an earlier one's failure, and not be sent. */
    private void expectRefused() throws IOException {
        String refused = lab.typed(
                "a",
                "dmesg -C; for i in 1 2; do dd if=/dev/zero of=/dev/sda count=1 seek=2000 oflag=direct && echo written; done; dmesg | tail -n 20");
        Hands.expect(refused.contains("written") ? "written" : refused, "reservation conflict");
    }
}
