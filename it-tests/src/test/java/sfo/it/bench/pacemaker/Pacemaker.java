package sfo.it.bench.pacemaker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.nio.file.Files;
import java.time.Duration;
import java.util.stream.Stream;
import sfo.it.bench.Benchmark;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.it.cluster.machine.FenceDevices;
import sfo.it.cluster.machine.MachineCluster;
import sfo.ops.exec.Exec;
import sfo.protocol.model.IscsiTarget;

/**
 * Pacemaker, corosync with a quorum device, fencing, DRBD and the stock resource agents.
 *
 * @param profile {@code stock} or {@code tuned}; see {@code member.sh}
 */
record Pacemaker(Cluster cluster, String profile) implements Contender {
    private static final String FORMAT = """
            drbdadm new-current-uuid --clear-bitmap r0
            drbdadm primary r0
            mkfs.ext4 -q -b 4096 -E nodiscard,assume_storage_prezeroed=1 /dev/drbd0
            mount /dev/drbd0 /srv/tank
            (cd /srv/tank; mkdir -p -m 777 exports/export docs tickle nfs/sm nfs/sm.bak; truncate -s %dM lun)
            umount /srv/tank
            drbdadm secondary r0
            grep -q 'oos:0$' /proc/drbd
            """.formatted(LUN_MEBIBYTES);

    static void requireInstalled() {
        if (Stream.of("pacemakerd", "crm", "corosync-qdevice", "corosync-qnetd", "iptables-legacy", "fuser")
                .anyMatch(program -> Exec.find(program).isEmpty())) {
            throw new IllegalStateException(
                    "--pacemaker needs more packages; run: apt-get install pacemaker crmsh resource-agents corosync-qdevice corosync-qnetd iptables psmisc");
        }
    }

    @Override
    public void setUp() {
        Stream.of("member.sh", "resources.sh", "fence.sh", "nfs-server.sh").forEach(this::copyToMachines);
        FenceDevices.installSwitches(cluster);
        cluster.closeAtEnd(this::keepLogs);
        Node witness = cluster.node(Cluster.WITNESS);
        witness.boot();
        witness.spawn("mkdir -p /run/corosync-qnetd; exec corosync-qnetd -f -s off");
        ((MachineCluster) cluster).boot();
        for (Node member : cluster.members()) {
            rejoin(member);
            member.sh("drbdadm create-md --force r0; drbdadm up r0");
        }
        Node a = cluster.home();
        Wait.until("both members are online", this::status, status -> status.contains("Online: [ a b ]"));
        // If the first sync is skipped during the peer's handshake, DRBD does not mirror the next writes.
        cluster.members().forEach(member -> member.sh("drbdadm wait-connect r0"));
        a.sh(FORMAT);
        a.sh("bash %s %s %s %s >/run/resources; crm configure load update /run/resources"
                .formatted(
                        cluster.folder().resolve("resources.sh"),
                        profile,
                        Cluster.ADDRESS,
                        IscsiTarget.iqn(Cluster.GROUP, "vm")));
        Node active = awaitReady();
        if (!active.equals(a)) {
            move(active, a);
        }
    }

    private void copyToMachines(String script) {
        Unchecked.run(() -> {
            try (InputStream text = Pacemaker.class.getResourceAsStream(script)) {
                Files.write(cluster.folder().resolve(script), text.readAllBytes());
            }
        });
    }

    private void keepLogs() {
        cluster.members().stream()
                .filter(Node::hasPower)
                .forEach(member -> Comparison.keepLog(
                        profile + "-" + member,
                        member.exec("sh", "-c", "cat /var/log/*.log /var/log/*/*.log; dmesg")
                                .out()));
    }

    @Override
    public void rejoin(Node member) {
        member.sh("bash %s/member.sh %s %s %1$s"
                .formatted(cluster.folder(), profile, member.disk().device()));
    }

    private String status() {
        // Each query takes processor time from the resource agents.
        Benchmark.sleep(Duration.ofSeconds(2));
        return cluster.home()
                .exec("crm_mon", "--one-shot", "--inactive", "--include=bans")
                .out();
    }

    @Override
    public Node awaitReady() {
        Wait.until(
                "every resource runs",
                this::status,
                status -> status.contains("Unpromoted: [")
                        && Stream.of("Stopped", "Starting", "FAILED", "drbd-fence")
                                .noneMatch(status::contains));
        cluster.home().sh("crm_resource --wait");
        return cluster.node(cluster.home()
                .sh("crm_resource --quiet --locate --resource unblock")
                .strip());
    }

    @Override
    public void move(Node from, Node to) {
        from.sh("crm_resource --move --resource base --node " + to);
        to.sh("until ip -brief address | grep -q " + Cluster.ADDRESS + "; do sleep 3; done");
        from.sh("crm_resource --wait; crm_resource --clear --resource base");
        assertThat(awaitReady()).as("the member that serves after the move").isEqualTo(to);
    }

    @Override
    public void failBack(Node from, Node to) {
        move(from, to);
    }
}
