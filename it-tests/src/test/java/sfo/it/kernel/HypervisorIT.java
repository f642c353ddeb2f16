package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Protocol;
import sfo.it.cluster.client.VirtualMachine;
import sfo.it.cluster.installed.ManualPage;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/** QEMU guests write through a power cut, a failover and an undo, set up as the manual's page on Proxmox VE says. */
@Tag("I4")
@LongTest
class HypervisorIT extends Scenario {
    private static final String SECOND_ADDRESS = "10.78.0.100";
    private static final String SHARE =
            "share create demo pve --nfs --path pve --create-directories --client 10.77.0.0/24(rw,no_root_squash)";
    private static final String IMAGE = TANK + "/pve/vm.raw";
    private static final String MULTIPATH = """
            defaults {
                find_multipaths yes
                no_path_retry queue
            }
            """;

    @Test
    void guestsOnNfsAndOnTwoIscsiPaths() {
        serve(realServers()
                .tools(VirtualMachine.QEMU, "multipathd", "as")
                .group("--fo1-nic a=eth1 --fo1-nic b=eth1 --fo1-address " + SECOND_ADDRESS + "/24"));
        a.sfo.must(SHARE);
        a.sfo.must("target create demo vm --volume tank --size 16M --client 10.77.0.0/24 --client 10.78.0.0/24");
        KernelClient node = KernelClient.boot(cluster, 1);
        String image = node.mount(Protocol.NFS4, "pve", "hard").path() + "/vm.raw";
        node.sh("truncate -s 16M " + image);
        VirtualMachine onNfs = new VirtualMachine(node, cluster.folder().resolve("nfs-guest"), image);
        VirtualMachine onLun = new VirtualMachine(node, cluster.folder().resolve("iscsi-guest"), logIn(node));
        List<VirtualMachine> guests = List.of(onNfs, onLun);

        node.sh("ip link set eth1 down");
        awaitPaths(node, 1);
        onLun.awaitWrite();
        node.sh("ip link set eth1 up");
        awaitPaths(node, 2);

        // The outage lasts until multipathd has given up both paths, and must queue the guest's write.
        cluster.awaitReady(a);
        a.cutPower();
        awaitPaths(node, 0);
        b.sfo.whenReady("failover demo");
        guests.forEach(VirtualMachine::awaitWrite);
        awaitPaths(node, 2);

        cluster.failBack(b);
        guests.forEach(VirtualMachine::awaitWrite);
        awaitPaths(node, 2);
        onNfs.assertNothingLost(a, IMAGE);
        onLun.assertNothingLost(a, TANK + "/luns/vm-1");
    }

    @Test
    void aGuestOnAMemberThatMountsItsOwnShare() {
        serve(Machines.withDisks(64).tools(VirtualMachine.QEMU, "as"));
        a.sfo.must("cdp create demo/tank --engine drbd"
                + Machines.backings(cluster, a.disk().device()));
        a.sfo.must(SHARE);
        b.sh("mkdir /run/pve; mount -t nfs -o vers=4.2,hard " + ADDRESS
                + ":/pve /run/pve; truncate -s 16M /run/pve/vm.raw");
        VirtualMachine guest = new VirtualMachine(b, cluster.folder().resolve("guest"), "/run/pve/vm.raw");
        cluster.awaitReady(a);

        cluster.failOverTo(b);
        guest.awaitWrite();
        cluster.failBack(b);
        guest.awaitWrite();
        guest.assertNothingLost(a, IMAGE);
    }

    /** Returns the multipath device. */
    private static String logIn(KernelClient node) {
        assertThat(ManualPage.read("shares/proxmox.md").text()).contains(MULTIPATH);
        node.output("sh", "-ec", "printf %s \"$0\" >/etc/multipath.conf", MULTIPATH);
        node.sh("""
                ip link set eth1 up
                modprobe -a iscsi_tcp sd_mod dm-multipath dm-service-time
                /lib/systemd/systemd-udevd --daemon >/dev/null 2>&1
                multipathd
                iscsid
                for portal in %s %s; do iscsiadm -m discovery -t sendtargets -p $portal -o new; done
                iscsiadm -m node -T %s --login
                """.formatted(ADDRESS, SECOND_ADDRESS, IscsiTarget.iqn("demo", "vm")));
        awaitPaths(node, 2);
        return "/dev/" + node.sh("multipathd show maps raw format %d").strip();
    }

    private static void awaitPaths(KernelClient node, int working) {
        Wait.until(
                working + " paths work",
                () -> node.sh("multipathd show paths raw format '%d %t %T'"),
                paths -> paths.lines().count() == 2
                        && paths.lines()
                                        .filter(path -> path.contains(" active"))
                                        .count()
                                == working);
    }
}
