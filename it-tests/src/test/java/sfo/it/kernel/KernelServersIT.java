package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.machine.MachineNode;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/**
 * Forty shares, four LUNs and every job fail over and back with the kernel's NFS server and LIO. The standby runs both
 * servers for itself too, and is a client of the group.
 */
@LongTest
class KernelServersIT extends Scenario {
    private static final String EACH_SHARE = "for i in $(seq 20); do\n";

    /** Starts the standby's own servers, with the same export number and ports as the group. */
    private static final String START_OWN_SERVERS = """
            modprobe -a nfsd iscsi_target_mod
            mount -t configfs none /sys/kernel/config
            mkdir -p /sys/kernel/config/target/iscsi/iqn.2024-07.internal.example:b/tpgt_1/np/0.0.0.0:3260
            mount -t nfsd none /proc/fs/nfsd
            mount --mkdir -t rpc_pipefs none /run/rpc_pipefs
            mount --mkdir -t tmpfs none /run/own
            mount --mkdir -t tmpfs none /run/own/n
            exportfs -o rw,fsid=0 '*:/run/own'
            exportfs -o rw,fsid=1 '*:/run/own/n'
            { rpcbind; nfsdcld -p /run/rpc_pipefs; rpc.mountd; } >/dev/null 2>&1
            rpc.nfsd 2
            """;

    /** The appliances that have served, the latest first. */
    private final List<String> servers = new ArrayList<>();

    private final List<RunningClient> writers = new ArrayList<>();

    @Test
    void everythingFailsOverAndBack() {
        serve(ManualDrbd.onDisks(320).tools("exportfs", "setfacl"));
        defineResources();
        b.sh(START_OWN_SERVERS);
        checkReportsATakenTargetName();
        KernelClient client = KernelClient.boot(cluster, 1);
        HeldLock groupLock = new HeldLock(client, ADDRESS);
        HeldLock standbyLock = new HeldLock(client, b.address());
        NfsMounts onStandby = new NfsMounts(b, "nolock");
        onStandby.assertAclsAreEnforced(a);
        writers.add(cluster.startWriter("records"));
        for (int lun = 1; lun <= 4; lun++) {
            writers.add(cluster.startWriter(cluster.real().iscsiWriter("vm", lun, false)));
        }
        Consumer<Node> verify = active -> {
            onStandby.reconnect();
            groupLock.assertHeld();
            standbyLock.assertHeldWhileIdle();
            onStandby.writeAndVerify();
            writers.forEach(RunningClient::awaitWrite);
            servers.add(0, active.name());
            useEveryShare();
            cluster.awaitReady(active);
            runAutoServices(active);
        };
        verify.accept(a);
        assertThat(b.sfo.must("clients demo").json().findValuesAsText("protocol"))
                .contains("NFS", "iSCSI");
        var standbyBefore = b.dump();

        cluster.failOverTo(b);
        a.start();
        groupLock.assertHeldWhileIdle();
        verify.accept(b);
        b.sfo.must("auto run demo scrub");

        cluster.failBack(b);
        verify.accept(a);
        groupLock.release();
        standbyLock.release();
        writers.forEach(RunningClient::assertNothingLost);
        assertThat(HostDump.differences(standbyBefore, b.dump())).isEmpty();
    }

    private void defineResources() {
        a.sfo.must("group set demo --kernel nfs");
        a.sfo.must("group set demo --kernel iscsi");
        a.sfo.must("cdp create demo/tank --size 300M --fs btrfs --drbd r0");
        a.sfo.must("share create demo n --nfs --volume tank --path data --client 10.77.0.0/24");
        a.sh("cd " + TANK + "/data\n" + EACH_SHARE + """
                    mkdir -m 777 s$i
                    echo "/old/s$i *(rw)" >>/run/exports
                    printf '[s%s]\\npath = /old/s%s\\nread only = no\\nguest ok = yes\\n' $i $i >>/run/smb.conf
                done
                """);
        a.sfo.must("share import demo /run/exports /run/smb.conf --root /old=tank:data -y --accept-exposure");
        a.sfo.must("target create demo vm --everyone --volume tank" + " --size 16M".repeat(4));
        for (Node member : cluster.members()) {
            // Put the destinations on the data disk, because /run cannot store the attributes that Samba gives files.
            // A job accepts a member's own disk only if it has the same mount point as the other member's.
            String mounts = "cd " + member.data()
                    + "; for d in copies archive; do mkdir -p $d /run/$d; mount --bind $d /run/$d; done";
            member.sh(mounts);
            MachineNode.of(member).atBoot(mounts);
        }
        for (String service : List.of(
                "snap --snap --keep 2",
                "scrub --scrub",
                "sync --sync --path data/s1 --to /run/copies",
                "tier --tier --path data --older-than 30 --to /run/archive")) {
            a.sfo.must("auto create demo " + service + " --volume tank --at @monthly");
        }
        cluster.awaitReady(a);
    }

    private void checkReportsATakenTargetName() {
        String name = IscsiTarget.iqn(GROUP, "vm");
        String target = "/sys/kernel/config/target/iscsi/" + name;
        b.output("mkdir", "-p", target + "/tpgt_2");
        assertThat(b.sfo.check().out()).contains("targetcli /iscsi delete " + name);
        b.output("rmdir", target + "/tpgt_2", target);
    }

    /**
     * On every share, writes a file over NFS and another over SMB. Each protocol also reads the file that the other
     * protocol wrote before the last takeover.
     */
    private void useEveryShare() {
        String variables = "cd %s; at=%s next=%d last=%d%n"
                .formatted(cluster.folder(), ADDRESS, servers.size(), Math.max(1, servers.size() - 1));
        client().sh(variables + EACH_SHARE + """
                    echo $next-$i >letter
                    nfs-cp letter nfs://$at/old/s$i/nfs-$next
                    got=$(smbclient -s /dev/null -EN //$at/s$i -c "put letter smb-$next; get nfs-$last -")
                    got="$got $(nfs-cat nfs://$at/old/s$i/smb-$last)"
                    [ "$got" = "$last-$i $last-$i" ] || { echo "share s$i has $got; expected $last-$i twice" >&2; exit 1; }
                done
                """);
    }

    private void runAutoServices(Node active) {
        for (String service : List.of("snap", "sync", "tier")) {
            active.sfo.must("auto run demo " + service);
            assertThat(active.sfo
                            .must("auto show demo " + service)
                            .json()
                            .path("runs")
                            .findValuesAsText("appliance"))
                    .as("where %s has run", service)
                    .isEqualTo(servers);
        }
    }
}
