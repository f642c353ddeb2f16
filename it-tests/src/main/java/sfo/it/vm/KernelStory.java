package sfo.it.vm;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;
import sfo.it.vm.VmTestbed.Scenario;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;
import sfo.protocol.model.IscsiTarget;

/**
 * The same story of a group with forty shares, four disks and every auto-service, served by the kernel's NFS server and by LIO;
 * its survivor has both for itself too, and a client with a lock.
 */
final class KernelStory extends VmStory {
    private static final String IQN = IscsiTarget.iqn(Lab.GROUP, "vm");
    private static final String DATA = "/srv/sfo/demo/tank/data";
    private static final List<String> SERVICES = List.of("snap", "sync", "tier");
    private static final Duration SCRUB_LIMIT = Duration.ofMinutes(6);
    /** By NFS, and as many by SMB. */
    private static final int SHARES = 20;

    /** Who served when clients wrote last. */
    private String last = "";

    KernelStory(VmLab lab) {
        super(lab, Scenario.kernel);
    }

    @Override
    void define() throws IOException {
        copiesOn("a");
        onA("group set demo --kernel nfs");
        onA("group set demo --kernel iscsi");
        onA("cdp create demo/tank --size 300M --fs btrfs --drbd " + VmLab.RESOURCE);
        onA("share create demo n --nfs --volume tank");
        lab.must("a", each("""
                mkdir -m 777 DATA/s$i
                echo "/old/s$i *(rw)" >>/run/exports
                printf '[s%s]\\npath = /old/s%s\\nread only = no\\nguest ok = yes\\n' $i $i >>/run/smb.conf
                """.replace("DATA", DATA)));
        onA("share import demo /run/exports /run/smb.conf --root /old=tank:data -y");
        onA("target create demo vm --volume tank" + " --size 16M".repeat(4));
        for (String service : List.of(
                "snap --snap --keep 2",
                "scrub --scrub",
                "sync --sync --path data/s1 --to /run/copies",
                "tier --tier --path data --older-than 30 --to /run/copies")) {
            onA("auto create demo " + service + " --volume tank --at @monthly");
        }
        bServesItsOwn();
    }

    /** With the number of an export, the port, and at first the name of the target that the group has. */
    private void bServesItsOwn() throws IOException {
        lab.must("b", """
                modprobe -a nfsd iscsi_target_mod
                mount -t configfs none /sys/kernel/config
                mkdir -p /sys/kernel/config/target/iscsi/iqn.2024-07.internal.example:b/tpgt_1/np/0.0.0.0:3260
                mount -t nfsd none /proc/fs/nfsd
                mount --mkdir -t rpc_pipefs none /run/rpc_pipefs
                mount --mkdir -t tmpfs none /run/own
                mount --mkdir -t tmpfs none /run/own/n
                exportfs -o rw,fsid=0 '*:/run/own'
                exportfs -o rw,fsid=1 '*:/run/own/n'
                { rpcbind && nfsdcld -p /run/rpc_pipefs && rpc.mountd; } >/dev/null 2>&1
                rpc.nfsd --lease-time 10 --grace-time 10 2""");
        String same = "/sys/kernel/config/target/iscsi/" + IQN;
        sfo.awaitDone("a", LIMIT, "backup", "now");
        lab.must("b", "mkdir -p " + same + "/tpgt_2");
        Exec.Output check = lab.sfo("b", LIMIT, List.of("check", Lab.GROUP, "--json"));
        Hands.expect(check.out() + check.err(), IQN + " already exists in this host");
        lab.must("b", "rmdir " + same + "/tpgt_2 " + same);
    }

    @Override
    List<HeldLock> locks() {
        return List.of(super.locks().get(0), new HeldLock(lab, "own", "10.77.0.12:/n"));
    }

    @Override
    List<Workload> workloads() throws IOException {
        List<Workload> all = new ArrayList<>(super.workloads());
        for (int disk = 1; disk <= 4; disk++) {
            all.add(lab.iscsiClient(IQN, disk));
        }
        return all;
    }

    /** Through every share each protocol reads what the other one wrote at the former holder, and writes something new. */
    @Override
    void servedBy(String holder) throws IOException {
        super.servedBy(holder);
        String next = last + holder;
        lab.atClient("cd " + lab.folder() + "; at=" + Lab.ADDRESS + " last=" + (last.isEmpty() ? next : last) + " next="
                + next + "\n" + each("""
                echo $next$i >letter
                nfs-cp letter nfs://$at/old/s$i/nfs-$next
                got=$(smbclient -s /dev/null -EN //$at/s$i -c "put letter smb-$next; get nfs-$last -" 2>/dev/null)
                got="$got $(nfs-cat nfs://$at/old/s$i/smb-$last)"
                [ "$got" = "$last$i $last$i" ] || { echo "share s$i has $got; expected $last$i twice" >&2; exit 1; }
                """));
        last = next;
    }

    /** Each runs, and knows where it did before. */
    @Override
    void mirroredBy(String holder) throws IOException {
        copiesOn(holder);
        if (holder.equals("b")) {
            scrub(holder);
        }
        for (String service : SERVICES) {
            sfo.awaitDone(holder, LIMIT, "auto", "run", Lab.GROUP, service);
            List<String> runs = Json.MAPPER
                    .readTree(sfo.must(holder, "auto", "show", Lab.GROUP, service, "--json"))
                    .path("runs")
                    .findValuesAsText("appliance");
            // the latest first; one that was refused for a moment may be there twice
            Hands.expect(
                    new StringBuilder(String.join("", runs).replaceAll("(.)\\1+", "$1"))
                            .reverse()
                            .toString(),
                    last);
        }
        done("auto-services run (" + last.length() + ")");
    }

    /** A scrub can outlast an ordinary command's limit, and repeating the command would start it again. */
    private void scrub(String appliance) throws IOException {
        Exec.Output output = lab.sfo(appliance, SCRUB_LIMIT, List.of("auto", "run", Lab.GROUP, "scrub"));
        if (!output.ok()) {
            throw new IOException("the scrub failed on " + appliance + ": " + output);
        }
        done("scrub");
    }

    /** On its own disk, which keeps the attributes that Samba gives files. */
    private void copiesOn(String appliance) throws IOException {
        Path copies = lab.folder().resolve(appliance).resolve("data/copies");
        lab.must(appliance, "mkdir -p " + copies + "; ln -sfn " + copies + " /run/copies");
    }

    private static String each(String script) {
        return "for i in $(seq " + SHARES + "); do\n" + script + "done";
    }
}
