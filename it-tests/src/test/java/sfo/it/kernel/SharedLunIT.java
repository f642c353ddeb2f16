package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.machine.MachineNode;
import sfo.protocol.model.Volume;
import sfo.testing.LongTest;

/** The shared-disk adapter without agents, on a LUN that a third machine serves to both appliances. */
@LongTest
class SharedLunIT extends Scenario {
    private static final String TARGET = "iqn.2026-01.test:tank";

    /** LIO, with reservations that survive a power cut. */
    private static final String START_TARGET = """
            modprobe -a target_core_mod target_core_iblock iscsi_target_mod
            mkdir -p /var/target/pr /etc/target/pr
            mountpoint -q /sys/kernel/config || mount -t configfs none /sys/kernel/config
            cd /sys/kernel/config/target
            store=$PWD/core/iblock_0/tank portal=$PWD/iscsi/$0/tpgt_1
            mkdir -p $store $portal/lun/lun_0 $portal/np/10.78.0.13:3260
            echo udev_path=$1 >$store/control
            echo tank >$store/wwn/vpd_unit_serial
            echo 1 >$store/enable
            ln -s $store $portal/lun/lun_0/tank
            echo 0 >$portal/attrib/authentication
            for appliance in a b; do
                acl=$portal/acls/iqn.2026-01.test:$appliance
                mkdir -p $acl/lun_0
                ln -s $portal/lun/lun_0 $acl/lun_0/tank
            done
            echo 1 >$portal/enable
            """;

    /** udev creates the LUN's name in /dev/disk/by-path. */
    private static final String START_INITIATOR = """
            modprobe -a iscsi_tcp sd_mod
            mkdir -p /run/lock/iscsi
            echo "InitiatorName=iqn.2026-01.test:$(hostname)" >/etc/iscsi/initiatorname.iscsi
            iscsid
            /lib/systemd/systemd-udevd --daemon
            """;

    private final VolumeAdapters lun =
            new VolumeAdapters(Volume.SHARED + Volume.LUN + "10.78.0.13:3260-iscsi-" + TARGET + "-lun-0");
    private final LocalRecords records = new LocalRecords(VolumeDriver.MOUNT);

    @Test
    void aTakeoverLosesNoFlushedWrite() {
        create(Machines.withoutDisks().nodes("a", "b", "c").tools("iscsiadm", "sg_persist"));
        Node storage = cluster.node("c");
        Disk disk = storage.addDisk("lun", Machines.ZFS.isPresent() ? 320 : 64);
        Stream.of(a, b).forEach(member -> MachineNode.of(member).atBoot(START_INITIATOR));
        Machines.boot(cluster);
        storage.output("sh", "-ec", START_TARGET, TARGET, disk.device());
        assertThat(lun.must(b, 1, "create", "guard")).contains("unguarded: no");
        if (Machines.ZFS.isPresent()) {
            takeOverAPool();
            takeOverAFullPoolWithMultihost();
        } else {
            preemptARunningWriter();
        }
    }

    private void preemptARunningWriter() {
        assertThat(lun.must(a, 1, "create", "promote", "format", "serve")).contains("serve: PRIMARY REPLICATING");
        records.startWriter(a, Integer.MAX_VALUE);
        assertThat(lun.must(b, 2, "serve")).contains("serve: PRIMARY REPLICATING");
        records.awaitWriter(a);
        records.writeAndVerify(b);
        assertCannotWrite(a);
        assertThat(lun.must(a, 1, "state")).contains("is reserved by claim 2");

        assertThat(lun.must(b, 2, "state", "release")).contains("release: IDLE CLEAN");
        assertThat(b.exec("iscsiadm", "-m", "session").err()).contains("No active sessions");
        assertCannotWrite(a);
        assertThat(lun.must(a, 1, "release")).contains("release: IDLE CLEAN");
        assertThat(lun.must(a, 3, "serve")).contains("serve: PRIMARY REPLICATING");
        records.writeAndVerify(a);
    }

    /** Tries two writes, because the first may only report an earlier failure without being sent. */
    private static void assertCannotWrite(Node node) {
        String write = "dd if=/dev/zero of=/dev/sda count=1 seek=2000 oflag=direct";
        node.output("dmesg", "-C");
        assertThat(node.succeeds(write + " || " + write)).as("a write succeeds").isFalse();
        assertThat(node.output("dmesg")).contains("reservation conflict");
    }

    /**
     * Cuts the old primary's power before the takeover, because its ZFS would wait forever after losing access to the
     * disk.
     */
    private void takeOverAPool() {
        assertThat(lun.must(a, 1, "create", "promote", "format", "import")).contains("import: PRIMARY");
        records.cutPowerWhileWriting(a);
        assertThat(lun.must(b, 2, "promote", "import")).contains("import: PRIMARY");
        records.writeAndVerify(b);
        a.boot();
        assertThat(lun.must(b, 2, "export", "release")).contains("release: IDLE CLEAN");
        assertThat(lun.must(a, 3, "promote", "import")).contains("import: PRIMARY");
        records.writeAndVerify(a);
    }

    /**
     * The first import on b runs without a SCSI reservation, because a reservation would block a's multihost heartbeat.
     */
    private void takeOverAFullPoolWithMultihost() {
        String filler = VolumeDriver.MOUNT + "/filler";
        assertThat(a.exec("dd", "if=/dev/urandom", "of=" + filler, "bs=128k").err())
                .contains("No space left");
        a.sh("zpool sync; zpool set multihost=on g1.tank");
        b.sh("iscsiadm -m discovery -t st -p 10.78.0.13 --login");
        until("b sees the LUN", () -> b.succeeds("test -e /dev/disk/by-path/*lun-0"));
        assertThat(lun.refused(b, 4, "import")).contains("ZFS considers the host that last used it alive");
        a.cutPower();
        b.sh("mv /etc/hostid /run");
        assertThat(lun.refused(b, 4, "promote", "import")).contains("zgenhostid");
        b.sh("mv /run/hostid /etc");
        assertThat(lun.must(b, 4, "import")).contains("import: PRIMARY");
        records.verify(b);
    }
}
