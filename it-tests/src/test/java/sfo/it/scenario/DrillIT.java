package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.bench.ServedGroup;
import sfo.it.harness.BitRot;
import sfo.it.harness.Labs;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Drills on the standby, while a client writes on the active appliance. */
@HostTest
@LongTest
@Timeout(500)
class DrillIT {
    private static String leftovers(ServedGroup site) throws IOException {
        return site.sh(
                "b",
                "{ cat /proc/self/mountinfo; ls /run/netns /srv/sfo; cat /proc/[0-9]*/cmdline | tr '\\0' '\\n' | grep -v grep; find "
                        + site.lab.folder().resolve("b/data")
                        + " -name '*.qcow2' -o -name 'overwritten.*'; } 2>/dev/null | grep -E 'drill[-s]' || :");
    }

    /** Starts a drill that stops while its servers run. */
    private static CompletableFuture<Exec.Output> stalledDrill(ServedGroup site) throws IOException {
        Path script =
                Files.writeString(site.lab.folder().resolve("slow"), "#!/bin/sh\ntouch /run/stalled\nexec sleep 600\n");
        site.sh("b", "rm -f /run/stalled; chmod +x " + script + "; mount --bind " + script + " $(command -v nfs-ls)");
        CompletableFuture<Exec.Output> drill = CompletableFuture.supplyAsync(() -> {
            try {
                return site.type("b", "drill demo");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        await().atMost(ServedGroup.LIMIT)
                .until(() -> drill.isDone() || site.sh("b", "ls /run").contains("stalled"));
        assertThat(leftovers(site)).isNotEmpty();
        site.sh("b", "umount -l $(command -v nfs-ls)");
        return drill;
    }

    @Test
    void findsFaultsLeavesNothingAndYieldsToAFailover() throws Exception {
        Labs.assumePossible("debugfs", "tgtd", "mkfs.xfs", "mkfs.btrfs");
        try (ServedGroup site = new ServedGroup("a", "b")) {
            site.lab.enableHttp();
            site.lab.separateEtc();
            site.serve("");
            site.must("a", "cdp create demo/disks --size 320M --fs xfs");
            site.must("a", "cdp create demo/more --size 256M --fs btrfs");
            site.sh("a", "umask 077; echo 0123456789abcdef >/run/secret");
            site.must(
                    "a", "target create demo vm --volume disks --size 16M --chap-user vm-1 --chap-secret /run/secret");
            site.must("a", "user add demo alice --password /run/secret");
            site.must("a", "share create demo private --smb --volume more");
            site.sh("a", "mkdir -m 700 /srv/sfo/demo/more/closed");
            site.must("a", "share create demo closed --smb --volume more --path closed");
            site.sh("a", "mkdir /srv/sfo/demo/tank/victim; sync");
            site.awaitReady("a", "b");
            assertThat(site.type("a", "drill demo").err()).contains("on b, run: sfo drill demo");
            try (Workload client = site.lab.writer(Duration.ofMillis(10))) {
                client.start();
                String link = Sfo.group(site.sfo.status("a"))
                        .path("mirrors")
                        .findValuesAsText("link")
                        .toString();
                String report = site.must("b", "drill demo");
                System.out.println(report);
                assertThat(report)
                        .contains(
                                "passed",
                                "Verify 1 iSCSI target",
                                "List the shares with smbclient",
                                "Read the LUNs with qemu-io")
                        .containsPattern("(?s)Not tested.*listing smb:closed:");
                assertThat(leftovers(site)).isEmpty();

                site.sh("b", "mount --bind /bin/false $(command -v smbd)");
                site.sfo.must("a", "group", "set", Lab.GROUP, "--drill", "* * * * *");
                await().atMost(ServedGroup.LIMIT)
                        .until(() -> site.must("b", "alert list --json").contains("DRILL_FAILED"));
                site.must("a", "group set demo --drill off");
                assertThat(site.must("b", "status")).contains("DRILL-FAILED", "SMB share");
                site.sh("b", "umount $(command -v smbd)");

                CompletableFuture<Exec.Output> killed = stalledDrill(site);
                site.lab.killAgent("b");
                assertThat(killed.get().ok()).isFalse();
                site.lab.startAgent("b");
                site.awaitAllUp();
                assertThat(leftovers(site)).isEmpty();
                site.awaitReady("a", "b");
                assertThat(Sfo.group(site.sfo.status("a"))
                                .path("mirrors")
                                .findValuesAsText("link")
                                .toString())
                        .as("the mirrors never broke")
                        .isEqualTo(link);

                // The directory's only block is destroyed on the replica alone.
                site.sh(
                        "b",
                        BitRot.of(
                                "replica=$(find " + site.lab.folder().resolve("b/data")
                                        + " -name 'tank*' -size +200M); block=$(debugfs -c -R 'bmap /victim 0' $replica)\n"
                                        + "size=$(dumpe2fs -h $replica | sed -n 's/^Block size: *//p'); test $block -gt 0; dd if=/dev/urandom of=$replica bs=$size seek=$block count=1 conv=notrunc,fsync"));
                Exec.Output corrupt = site.type("b", "drill demo");
                assertThat(corrupt.exit()).as("%s", corrupt).isEqualTo(4);
                assertThat(corrupt.out()).contains("the replica is damaged");
                site.must("a", "cdp resync demo/tank -y");
                site.awaitReady("a", "b");
                site.must("b", "drill demo");
                assertThat(site.must("b", "status")).doesNotContain("DRILL-FAILED");

                CompletableFuture<Exec.Output> preEmpted = stalledDrill(site);
                site.lab.cutPower("a");
                System.out.println(site.must("b", "failover demo"));
                assertThat(preEmpted.get().exit()).as("%s", preEmpted.get()).isEqualTo(7);
                assertThat(leftovers(site)).isEmpty();
                site.needNothingLost(client);
                site.sh(
                        "b",
                        "ip netns exec $(ls /run/netns | grep demo) smbclient -s /dev/null -U alice%0123456789abcdef -c ls //127.0.0.1/private");
            }
        }
    }
}
