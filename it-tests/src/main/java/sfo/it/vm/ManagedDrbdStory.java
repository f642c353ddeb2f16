package sfo.it.vm;

import java.io.IOException;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;

/** The life of a volume created with {@code --engine drbd}, under a writing client. */
final class ManagedDrbdStory extends VmStory {
    private static final String CREATE =
            "cdp create demo/tank --engine drbd --backing a=/dev/ubdb --backing b=/dev/ubdb --size 40M";
    private static final String RESOURCE = "sfo-demo.tank";
    /** The host name differs from the appliance name, and another resource has the first minor and port. */
    private static final String HOST = """
            hostname node-$(hostname)
            cat >/etc/drbd.conf <<EOF
            global { usage-count no; }
            include "drbd.d/*.res";
            resource other { device minor 100; disk /dev/loop6; meta-disk internal;
              on node-a { address 10.78.0.11:10809; } on node-b { address 10.78.0.12:10809; } }
            EOF
            """;

    ManagedDrbdStory(VmLab lab) {
        super(lab, Scenario.managed);
    }

    @Override
    void connectDrbd() throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            lab.must(appliance, HOST);
        }
    }

    @Override
    void define() throws IOException {
        lab.must("b", "mkfs.ext4 -q /dev/ubdb");
        Hands.expect(lab.sfo("a", LIMIT, List.of(CREATE.split(" "))).err(), "is not empty (ext4)");
        Hands.expect(
                sfo.must(
                        "a",
                        "cdp create demo/tank --size 40M --backing a=/dev/ubdb --backing b=/dev/ubdb --wipe --dry-run"
                                .split(" ")),
                "--engine drbd");
        Hands.expect(sfo.must("a", (CREATE.replace(" --size 40M", "") + " --wipe --dry-run").split(" ")), "63 MiB");
        Hands.expect(sfo.must("a", (CREATE + " --wipe").split(" ")), "10810");
        done("created");
        onA("share create demo n --nfs --volume tank");
    }

    @Override
    Report tell() throws IOException {
        serve();
        Report report;
        try (Workload nfs = lab.clients().get(0)) {
            clients.add(nfs);
            nfs.start();
            goOn("a");
            sfo.must("a", "cdp", "grow", "tank", "--size", "60M", "-y");
            done("grown");
            needSecretHidden();
            sfo.awaitDone("a", LIMIT, "backup", "now");
            lab.cutPower("a");
            sfo.awaitDone("b", LIMIT, "failover", Lab.GROUP, "--reason", "a lost its power");
            goOn("b");
            lab.boot(List.of("a"));
            lab.must("a", HOST);
            lab.startAgent("a");
            sfo.awaitMirrors("b", "a", LIMIT);
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--reason", "a is back");
            goOn("a");
            lab.must(
                    "b",
                    "kill -9 $(pidof java); drbdsetup down " + RESOURCE + "; rm -r /etc/drbd.d/sfo-* "
                            + lab.folder().resolve("b/data/drbd"));
            lab.startAgent("b");
            sfo.awaitDone("a", LIMIT, "group", "replace", Lab.GROUP, "b", "b", "--wipe", "-y");
            sfo.awaitMirrors("a", "b", LIMIT);
            done("rebuilt");
            renumberStandby();
            sfo.awaitDone("a", LIMIT, "move", Lab.GROUP);
            goOn("b");
            lab.must("b", "test $(df -m --output=size /srv/sfo/demo/tank | tail -n 1) -gt 45");
            report = report(List.of());
        }
        sfo.must("b", "share", "destroy", Lab.GROUP, "n", "-y");
        sfo.must("b", "cdp", "destroy", "tank", "-y");
        needRemoved(lab, "/dev/ubdb", "grep drbd");
        done("destroyed");
        failCreation(lab, "b", "/dev/ubdb");
        Hands.expect(lab.must("a", "drbdadm sh-resources"), "other");
        return report;
    }

    /** Both kernels still have the former address when the agents restart. */
    private void renumberStandby() throws IOException {
        lab.must("b", "ip addr del 10.78.0.12/24 dev eth1; ip addr add 10.78.0.22/24 dev eth1");
        lab.configure("10.78.0.12", "10.78.0.22", Lab.APPLIANCES);
        for (String appliance : Lab.APPLIANCES) {
            // The guest has cached the host's file.
            lab.must(appliance, "kill -9 $(pidof java); echo 3 >/proc/sys/vm/drop_caches");
            lab.startAgent(appliance);
        }
        sfo.awaitMirrors("a", "b", LIMIT);
        Hands.expect(lab.must("a", "drbdsetup show " + RESOURCE + " | grep address"), "10.78.0.22");
        // The hand-written resource still names the former address.
        lab.must("b", "ip addr add 10.78.0.12/24 dev eth1");
        done("renumbered");
    }

    /** The creation fails at its last step, and leaves both devices empty. */
    static void failCreation(VmLab lab, String active, String device) throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            lab.must(appliance, "ln -sf /bin/false /usr/sbin/mkfs.ext4");
        }
        String create = CREATE.replace("/dev/ubdb", device) + " --wipe";
        Hands.expect(lab.sfo(active, LIMIT, List.of(create.split(" "))).err(), "was not created");
        needRemoved(lab, device, "cat");
    }

    /** @param filter selects the signatures that must be gone */
    static void needRemoved(VmLab lab, String device, String filter) throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            lab.must(
                    appliance,
                    "cd " + lab.folder().resolve(appliance) + "; device=" + device + "; filter='" + filter + "'\n"
                            + """
                    timeout 30 sh -c 'while ls data/drbd/demo | grep -q secret; do sleep 0.2; done'
                    test -z "$(ls /etc/drbd.d | grep sfo-)$(ls /sys/block | grep 'drbd10.')"
                    test -z "$(wipefs $device | $filter)"
                    """);
        }
    }

    private void needSecretHidden() throws IOException {
        lab.must("a", "cd " + lab.folder().resolve("a/data") + "\n" + """
                secret=$(ls drbd/demo/*.secret)
                file=$(ls $(sed -n 's/^include "\\(.*\\)";/\\1/p' /etc/drbd.d/sfo-demo.tank.res))
                test "$(stat -c %a $secret $file | sort -u)" = 600
                test "$(grep -rlFf $secret drbd . /run/home/agent.log /etc/drbd.d | grep -cv '[.]secret$')" = 0
                """);
    }

    @Override
    List<HeldLock> locks() {
        return List.of();
    }
}
