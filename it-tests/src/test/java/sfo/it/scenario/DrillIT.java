package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.it.harness.BitRot;
import sfo.it.harness.Reply;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Drills on the standby, while a client writes on the active appliance. */
@HostTest
@LongTest
class DrillIT extends Scenario {
    @BeforeEach
    void serveEveryKindOfResource() throws IOException {
        create(localServers().tools("debugfs", "tgtd", "mkfs.xfs", "mkfs.btrfs"));
        cluster.real().lab.enableHttp();
        HostFiles.separateEtc(cluster);
        cluster.serve();
        a.sfo.must("cdp create demo/disks --size 320M --fs xfs");
        a.sfo.must("cdp create demo/more --size 256M --fs btrfs");
        a.sh("umask 077; echo 0123456789abcdef >/run/secret; mkdir /srv/sfo/demo/more/closed");
        a.sfo.must("target create demo vm --volume disks --size 16M --chap-user vm-1 --chap-secret /run/secret");
        a.sfo.must("user add demo alice --password /run/secret");
        a.sfo.must("share create demo private --smb --volume more");
        a.sfo.must("share create demo closed --smb --volume more --path closed");
        a.sh("mkdir " + TANK + "/victim; sync -f /srv/sfo/demo/*");
        cluster.awaitReady(a);
    }

    @Test
    void findsFaultsLeavesNothingAndYieldsToAFailover() {
        assertThat(a.sfo.run("drill demo").out()).contains("on b, run: sfo drill demo");
        RunningClient writer = cluster.startWriter("records");
        List<String> links = a.sfo.status().group().findValuesAsText("link");
        assertThat(b.sfo.text("drill demo"))
                .contains(
                        "passed",
                        "Verify 1 iSCSI target",
                        "List the shares with smbclient",
                        "Read the LUNs with qemu-io")
                .containsPattern("(?s)Not tested.*listing smb:closed:");
        assertThat(leftovers()).isEmpty();

        b.sh("mount --bind /bin/false $(command -v smbd)");
        a.sfo.must("group set demo --drill", "* * * * *");
        until("a scheduled drill fails", () -> b.sfo.must("alert list").out().contains("DRILL_FAILED"));
        a.sfo.must("group set demo --drill off");
        assertThat(b.sfo.text("status")).contains("DRILL-FAILED", "SMB share");
        b.sh("umount $(command -v smbd)");

        CompletableFuture<Reply> killed = stalledDrill();
        b.killAgent();
        assertThat(killed.join().exit()).isNotZero();
        cluster.start();
        assertThat(leftovers()).isEmpty();
        cluster.awaitReady(a);
        assertThat(a.sfo.status().group().findValuesAsText("link"))
                .as("the mirrors never broke")
                .isEqualTo(links);

        // Overwrite the directory's only block on the replica, and leave the primary intact.
        b.sh(BitRot.of("""
                replica=%s/mirror/volumes/demo/tank.img
                block=$(debugfs -c -R 'bmap /victim 0' $replica); test $block -gt 0
                size=$(dumpe2fs -h $replica | sed -n 's/^Block size: *//p')
                dd if=/dev/urandom of=$replica bs=$size seek=$block count=1 conv=notrunc,fsync
                """.formatted(b.data())));
        assertThat(b.sfo.expect(4, "drill demo").out()).contains("the replica is damaged");
        a.sfo.must("cdp resync demo/tank -y");
        cluster.awaitReady(a);
        b.sfo.must("drill demo");
        assertThat(b.sfo.text("status")).doesNotContain("DRILL-FAILED");

        CompletableFuture<Reply> preEmpted = stalledDrill();
        a.cutPower();
        b.sfo.must("failover demo");
        assertThat(preEmpted.join()).returns(7, Reply::exit);
        assertThat(leftovers()).isEmpty();
        writer.awaitWrite();
        writer.assertNothingLost();
        assertThat(StockClients.of(cluster).smbError("private", "ls", "-Ualice%0123456789abcdef"))
                .isEmpty();
    }

    private String leftovers() {
        return b.sh("""
                set +e
                { cat /proc/self/mountinfo; ls /run/netns /srv/sfo; cat /proc/[0-9]*/cmdline | tr '\\0' '\\n'
                  find %s -name '*.qcow2' -o -name 'overwritten.*'; } | grep -E 'drill[-s]' || :
                """.formatted(b.data()));
    }

    /** Starts a drill, and makes it hang after it has started its servers. */
    private CompletableFuture<Reply> stalledDrill() {
        b.sh("""
                printf '#!/bin/sh\\ntouch /run/stalled; exec sleep 600\\n' >/run/slow; chmod +x /run/slow
                rm -f /run/stalled; mount --bind /run/slow $(command -v nfs-ls)
                """);
        CompletableFuture<Reply> drill = b.sfo.begin("drill demo");
        until("the drill stalls", () -> drill.isDone() || b.succeeds("test -e /run/stalled"));
        assertThat(leftovers()).isNotEmpty();
        b.sh("umount -l $(command -v nfs-ls)");
        return drill;
    }
}
