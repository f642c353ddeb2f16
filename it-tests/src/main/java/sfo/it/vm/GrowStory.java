package sfo.it.vm;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;
import sfo.ops.exec.Exec;
import sfo.protocol.model.IscsiTarget;

/** Grows ext4 on DRBD and on the kernel's NBD client, and a LUN of LIO, under writing clients. Then moves the group. */
final class GrowStory extends VmStory {
    private static final String DRBD_ON_A_LOOP_DEVICE = """
            truncate -s 64M /run/drbd.img
            losetup /dev/loop7 /run/drbd.img
            sed -i s,/dev/ubdb,/dev/loop7, /etc/drbd.conf
            """;
    /** A read waits in the device's queue while the mirror restarts. From Linux 6.12, a resize waits for such reads. */
    private static final String READ_UNTIL_STOPPED = """
            export device=$(findmnt -no SOURCE /srv/sfo/demo/tank)
            setsid --fork flock /run/reading sh -c 'until [ -e /run/stop ]; do
                dd if=$device of=/dev/null iflag=direct bs=4k count=1 status=none; sleep 0.05
            done' >/run/read-errors 2>&1
            """;

    private static final String IQN = IscsiTarget.iqn(Lab.GROUP, "vm");

    GrowStory(VmLab lab) {
        super(lab, Scenario.grow);
    }

    @Override
    Report tell() throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            Path settings = lab.folder().resolve(appliance).resolve("sfo.conf");
            Files.writeString(settings, Files.readString(settings).replace("kernel-nbd = false", "kernel-nbd = true"));
        }
        serve();
        try (Workload nfs = lab.clients().get(0);
                Workload iscsi = lab.iscsiClient(IQN, 1)) {
            clients.addAll(List.of(nfs, iscsi));
            nfs.start();
            iscsi.start();
            goOn("a");
            Exec.Output tooSmall = lab.sfo("a", LIMIT, List.of("cdp", "grow", "db", "--size", "90M", "-y"));
            Hands.expect(tooSmall.err(), "BACKING-UNUSABLE");
            for (String appliance : Lab.APPLIANCES) {
                lab.must(appliance, "truncate -s 91M /run/drbd.img; losetup -c /dev/loop7");
            }
            Hands.expect(lab.must("a", "findmnt -no SOURCE /srv/sfo/demo/tank"), "/dev/nbd");
            sfo.must("a", "cdp", "grow", "db", "--size", "90M", "-y");
            lab.must("a", READ_UNTIL_STOPPED);
            sfo.must("a", "cdp", "grow", "tank", "--size", "128M", "-y");
            lab.must("a", "touch /run/stop; flock /run/reading true; cat /run/read-errors; test ! -s /run/read-errors");
            sfo.must("a", "target", "grow", Lab.GROUP, "vm", "--size", "32M", "-y");
            done("grown");
            needGrown("a");
            sfo.awaitDone("a", LIMIT, "move", Lab.GROUP, "--dry-run");
            sfo.must("a", "move", Lab.GROUP);
            done("moved");
            needGrown("b");
            return report(List.of());
        }
    }

    private void needGrown(String active) throws IOException {
        goOn(active);
        lab.must(active, """
                test $(df -m --output=size /srv/sfo/demo/db | tail -n 1) -gt 70
                test $(df -m --output=size /srv/sfo/demo/tank | tail -n 1) -gt 100
                """);
        Hands.expect(lab.atClient("iscsi-readcapacity16 -s iscsi://" + Lab.ADDRESS + "/" + IQN + "/1"), "33554432");
    }

    @Override
    void connectDrbd() throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            lab.must(appliance, DRBD_ON_A_LOOP_DEVICE);
        }
        super.connectDrbd();
    }

    @Override
    void define() throws IOException {
        onA("group set demo --kernel iscsi");
        onA("cdp create demo/tank --size 64M");
        onA("cdp create demo/db --size 60M --drbd " + VmLab.RESOURCE);
        onA("share create demo n --nfs --volume tank");
        onA("target create demo vm --volume db --size 16M");
    }

    @Override
    List<HeldLock> locks() {
        return List.of();
    }
}
