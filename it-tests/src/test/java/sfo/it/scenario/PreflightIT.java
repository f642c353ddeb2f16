package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.HostFiles.LETTER;
import static sfo.it.scenario.HostFiles.occupyVolume;
import static sfo.it.scenario.HostFiles.writeLetter;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.testing.LongTest;

/** A planned operation is refused before it stops anything if a resource that is served now would not start again. */
@LongTest
class PreflightIT extends Scenario {
    @Test
    void refusesWhatWouldNotStartAgain() {
        serve(localServers());
        writeLetter(a, "data");
        writeLetter(a, "data/inner");
        a.sfo.must("share create demo inner --nfs --path data/inner --client 10.77.0.0/24 --option Enable_NLM=true");
        a.sfo.whenReady("move demo");
        cluster.awaitMirrors(b, a);

        lan().sh("ip addr add " + ADDRESS + "/32 dev br0");
        assertRefused("START-BLOCKED");
        b.sfo.expect(4, "group set demo -y -m 02:77:00:00:01:00");
        b.sfo.expect(3, "group set demo --no-gateway --dry-run");
        lan().sh("ip addr del " + ADDRESS + "/32 dev br0");

        lan().sh("ip addr del 10.77.0.254/24 dev br0");
        assertRefused("GATEWAY-SILENT");
        assertFailsAndKeepsServing("group set demo -y --route 10.99.0.0/24=10.77.0.253");
        lan().sh("ip addr add 10.77.0.254/24 dev br0");

        refusedWhile(a, "mount -o remount,size=3M /run", "mount -o remount,size=1G /run");
        refusedWhile(a, "mkdir -p " + TANK + "; mount -t tmpfs none " + TANK, "umount " + TANK);
        refusedWhile(a, "mount --bind /dev/null /usr/lib/*/libsmbconf.so.0", "umount /usr/lib/*/libsmbconf.so.0");
        refusedWhile(a, "mount -t tmpfs none /usr/lib/*/ganesha", "umount /usr/lib/*/ganesha");
        refusedWhile(b, "cd " + TANK + "; ! cat /dev/zero >fill; sync -f .", "cd " + TANK + "; rm fill; sync -f .");
        b.sh("mount --bind /dev/null /usr/sbin/smbd");
        assertFailsAndKeepsServing("group set demo --durability relaxed");
        b.sh("umount /usr/sbin/smbd; cd " + TANK + "; mv data/inner data/moved");
        assertRefused("WOULD-GO-OFFLINE");

        String pid = occupyVolume(b);
        assertRefused("MOUNT-BUSY");
        b.sfo.refused("MOUNT-BUSY", "group destroy demo -y");
        b.sfo.must("undo demo --force --dry-run");
        a.sfo.must("maintenance on b --force");
        assertThat(b.sfo.history().toString()).contains("sleep (process " + pid + ")");
        assertThat(StockClients.of(cluster).smbRead("s", "letter")).isEqualTo(LETTER);
    }

    @Test
    void everyOperationReportsTheSameFindingsOfTheStandby() {
        serve(localServers());
        String addUser =
                "cp /etc/passwd /run/passwd; echo scanner:x:%d:65534::/:/bin/false >>/run/passwd; mount --bind /run/passwd /etc/passwd";
        a.sh(addUser.formatted(1501));
        a.sfo.must(
                "share create demo scans --smb --guest --path scans --create-directories --option",
                "force user=scanner");
        b.sfo.awaitCheck(check -> check.blockers().contains("ACCOUNT-MISSING"));
        assertThat(a.sfo.check().blockers()).containsExactly("ACCOUNT-MISSING");
        List.of("move demo --dry-run", "move demo", "maintenance on a")
                .forEach(command -> a.sfo.refused("ACCOUNT-MISSING", command));

        b.sh(addUser.formatted(1502));
        b.sh("echo '/dev/none " + TANK + " ext4 defaults 0 0' >/run/fstab; mount --bind /run/fstab /etc/fstab");
        a.sfo.refused("STARTED-AT-BOOT", "move demo");
        b.sh("umount /etc/fstab");

        // The standby gets a version of NFS-Ganesha with another record format.
        b.sh(
                "printf '#!/bin/sh\\necho NFS-Ganesha Release = V9.14\\n' >/run/new; chmod +x /run/new; mount --bind /run/new $(which ganesha.nfsd)");
        b.sfo.awaitCheck(check -> check.codes().containsAll(List.of("ACCOUNT-DIFFERS", "NFS-RECORDS-DIFFER")));
        assertThat(a.sfo.must("move demo --dry-run").codes()).contains("ACCOUNT-DIFFERS", "NFS-RECORDS-DIFFER");
        b.sh("umount $(which ganesha.nfsd)");
        assertThat(a.sfo.must("move demo").codes()).contains("ACCOUNT-DIFFERS");
    }

    @Test
    void theServersNeedNoNameServer() {
        serve(localServers());
        // Queries from the failover address get no answer, and the host's name is not in /etc/hosts.
        lan().sh("nft 'table inet dns { chain in { type filter hook input priority 0; th dport 53 drop; }; }'");
        b.sh("""
                echo 127.0.0.1 localhost >/run/hosts; mount --bind /run/hosts /etc/hosts
                printf 'nameserver 10.77.0.254\\noptions timeout:30\\n' >/run/resolv; mount --bind /run/resolv /etc/resolv.conf
                """);
        a.sfo.must("move demo");
        client().sh("smbclient -N //" + ADDRESS + "/s -c ls");
        assertThat(b.sfo.status().codes()).isEmpty();
    }

    private void assertFailsAndKeepsServing(String command) {
        assertThat(b.sfo.attempt(command).exit()).as(command).isIn(3, 4);
        assertThat(StockClients.of(cluster).smbRead("s", "letter")).isEqualTo(LETTER);
    }

    private void refusedWhile(Node node, String damage, String repair) {
        node.sh(damage);
        assertRefused("START-BLOCKED");
        node.sh(repair);
    }

    private void assertRefused(String code) {
        List.of("move demo --dry-run", "move demo", "undo demo --dry-run", "undo demo", "maintenance on b")
                .forEach(command -> b.sfo.refused(code, command));
    }
}
