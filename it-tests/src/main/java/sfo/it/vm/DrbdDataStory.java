package sfo.it.vm;

import java.io.IOException;
import java.util.List;
import sfo.agent.lab.Sfo;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;
import sfo.protocol.model.ReasonCode;

/** How data gets onto managed DRBD, and the copies and repairs that keep it. */
final class DrbdDataStory extends EngineStory {
    /** The agent dies after it has written DRBD's metadata, when it creates the layer. */
    private static final String CRASH = """
            mv /usr/sbin/dmsetup /usr/sbin/dmsetup.real
            printf '#!/bin/sh\\nmv /usr/sbin/dmsetup.real /usr/sbin/dmsetup; kill -9 $(pidof java); exit 1\\n' >/usr/sbin/dmsetup
            chmod 755 /usr/sbin/dmsetup
            """;

    /** dmsetup is killed once, with its parent, right after it has suspended the layer. */
    private static final String KILLED_WHILE_SUSPENDED = """
            mv /usr/sbin/dmsetup /usr/sbin/dmsetup.real
            cat >/usr/sbin/dmsetup <<'EOF'
            #!/bin/sh
            dmsetup.real "$@" || exit
            case " $* " in *" suspend "*) mv /usr/sbin/dmsetup.real /usr/sbin/dmsetup; kill -9 $PPID $$ ;; esac
            EOF
            chmod 755 /usr/sbin/dmsetup
            """;

    DrbdDataStory(VmLab lab) {
        super(lab, Scenario.drbd_data, 64, 64, 40);
    }

    @Override
    Report tell() throws IOException {
        lab.configure("kernel-nbd = false", "kernel-nbd = false, default-engine = drbd, resync-limit = 30M", members());
        createGroup("");
        convert();
        keepData();
        copyAndRepair();
        changeWhileDown();
        replaceServedDisk();
        interruptResync();
        return recordsReport();
    }

    private void convert() throws IOException {
        String old = "/srv/sfo/demo/old";
        must("a", "cdp create demo/old --engine builtin --size 38M" + on(2));
        lab.must("a", "echo converted >" + old + "/file");
        sfo.awaitMirrors("a", "b", LIMIT);
        must("a", "cdp convert old --dry-run");
        crash("cdp convert old -y");
        until("a", "cdp convert old -y");
        awaitReady("a", "b");
        until("a", "move demo -y");
        lab.must("b", "grep -q converted " + old + "/file; findmnt -no SOURCE " + old + " | grep -q drbd");
        until("b", "move demo -y");
        until("a", "cdp destroy old -y");
        done("converted");
    }

    private void crash(String command) throws IOException {
        lab.must("a", CRASH);
        lab.sfo("a", LIMIT, List.of(command.split(" ")));
        lab.must("a", "test ! -e /usr/sbin/dmsetup.real");
        lab.startAgent("a");
        awaitServedBy("a");
    }

    private void keepData() throws IOException {
        String create = "cdp create demo/tank --keep-data -y" + on(0);
        String sum = "sha256sum </dev/mapper/disk0";
        String before = lab.must(
                "a", "mkdir /run/old; echo kept >/run/old/file; mkfs.ext4 -q -d /run/old /dev/mapper/disk0; " + sum);
        refused("a", create, ReasonCode.BACKING_UNUSABLE);
        Hands.expect(lab.must("a", sum), before);
        lab.must("a", "e2fsck -fp /dev/mapper/disk0 && resize2fs /dev/mapper/disk0 63M");
        crash(create);
        sfo.await("a", "both agents are up", LIMIT, Sfo::allUp);
        until("a", create);
        lab.must("a", "grep -q kept " + TANK + "/file; findmnt -no SOURCE " + TANK + " | grep -q drbd");
        write("a");
        awaitReady("a", "b");
        done("kept");
    }

    private void copyAndRepair() throws IOException {
        must("a", "auto create demo snap --snap --keep 2 --volume tank --at @monthly");
        must("a", "auto create demo scrub --scrub --volume tank --at @monthly");
        until("a", "auto run demo snap");
        lab.must(
                "a",
                "image=$(ls " + lab.folder().resolve("a/data/drbd/demo") + "/demo.tank@*)\n"
                        + "e2fsck -fn $image; debugfs -R 'cat file' $image | grep -q kept");
        lab.must("a", KILLED_WHILE_SUSPENDED);
        lab.sfo("a", LIMIT, List.of("auto", "run", "demo", "snap"));
        lab.must("a", "test ! -e /usr/sbin/dmsetup.real");
        write("a");
        done("snapshot");
        String block = "dd if=/dev/mapper/disk0 bs=1M skip=50 count=1 iflag=direct status=none | sha256sum";
        lab.must("b", "dd if=/dev/urandom of=/dev/mapper/disk0 bs=1M seek=50 count=1 oflag=direct status=none");
        must("a", "auto run demo scrub");
        Hands.expect(lab.must("b", block), lab.must("a", block));
        awaitReady("a", "b");
        done("scrub");
    }

    /** A write between the boot and the agent's start, which DRBD does not track. */
    private void changeWhileDown() throws IOException {
        String block = "dd if=/dev/mapper/disk0 bs=1M skip=52 count=1 iflag=direct status=none | sha256sum";
        must("a", "cdp disable tank -y");
        lab.cutPower("b");
        powerOn("b", "dd if=/dev/urandom of=/dev/mapper/disk0 bs=1M seek=52 count=1 oflag=direct status=none");
        sfo.await(
                "b",
                "the replica is outdated",
                LIMIT,
                status -> Sfo.group(status).findValuesAsText("sync").contains("OUTDATED"));
        refused("b", "check demo", ReasonCode.BACKING_CHANGED);
        Hands.expect(lab.must("b", "mount -t ext4 -o ro /dev/mapper/disk0 /mnt 2>&1 || true"), "busy");
        sfo.await("a", "both agents are up", LIMIT, Sfo::allUp);
        must("a", "cdp enable tank");
        awaitReady("a", "b");
        Hands.expect(lab.must("b", block), lab.must("a", block));
        done("changed while down");
    }

    private void replaceServedDisk() throws IOException {
        String replace = "group replace demo a a --backing tank=/dev/mapper/disk1 -y";
        refused("a", replace, ReasonCode.BACKING_UNUSABLE);
        failDisk("a", 0);
        write("a");
        awaitReason("a", ReasonCode.DISK_DETACHED);
        awaitReason("b", ReasonCode.DISK_DETACHED);
        must("a", replace);
        write("a");
        lab.must("a", "timeout 100 sh -c 'until drbdadm dstate sfo-demo.tank | grep -q ^UpToDate; do sleep 0.3; done'");
        awaitReady("a", "b");
        done("disk replaced");
    }

    /** The standby returns to its state before the resync, which lacks only the filler. */
    private void interruptResync() throws IOException {
        write("a");
        must("a", "cdp disable tank -y");
        lab.must(
                "a",
                "dd if=/dev/urandom of=" + TANK + "/filler bs=1M count=40 conv=fsync status=none\n"
                        + "tc qdisc add dev eth1 root tbf rate 8mbit burst 64k latency 50ms");
        must("a", "cdp enable tank");
        lab.must(
                "b",
                "timeout 60 sh -c 'until dmsetup status | grep -q \"older.* snapshot [0-9]\\{4,\\}/\"; do sleep 0.2; done'");
        lab.cutPower("a");
        refused("b", "failover demo -y --reason test", ReasonCode.MIRROR_BEHIND);
        until("b", "failover demo -y --accept-loss --reason test");
        write("b");
        lab.must("b", "test ! -e " + TANK + "/filler");
        powerOn("a");
        until("b", "undo demo -y --accept-loss");
        write("a");
        awaitReady("a", "b");
        must("b", "drill demo");
        done("interrupted resync");
    }
}
