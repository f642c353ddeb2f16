package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static sfo.it.scenario.FailingStorageIT.advice;
import static sfo.it.scenario.FailingStorageIT.awaitFault;
import static sfo.it.scenario.FailingStorageIT.awaitHealthy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.bench.ServedGroup;
import sfo.it.bench.SickSite;
import sfo.it.bench.SickSite.Injury;
import sfo.it.harness.Labs;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.Invariants;
import sfo.testing.LongTest;

/** A link, a server, the agent or the system disk of the active appliance fails, on real daemons. */
@Tag("I1")
@HostTest
@LongTest
@Timeout(500)
class FailingHostIT {
    @BeforeAll
    static void needsRealDaemons() throws Exception {
        Labs.assumePossible("nft", "nbdkit", "nbdfuse", "tgtd");
    }

    private static void atSwitch(ServedGroup site, String script) throws IOException {
        site.run(site.lab.atSwitch(List.of("sh", "-ec", script)));
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_CARRIER", "BLOCKED_PORT", "HUNG_AGENT"})
    void theStandbyTakesOverAndTheUndoFindsNoSplitBrain(Injury injury) throws Exception {
        try (SickSite sick = new SickSite(true, "")) {
            ServedGroup site = sick.site;
            sick.outage(injury);
            atSwitch(site, "ip link set p0a up; tc qdisc replace dev p0a root pfifo limit 1000");
            site.sh("a", "pkill -CONT -x java");
            site.awaitAllUp();
            site.awaitVote("b", "a");
            site.sfo.awaitDone("b", ServedGroup.LIMIT, "undo", "demo", "-y");
        }
    }

    @Test
    void aLinkFaultThatTheStandbySharesMovesNothing() throws Exception {
        try (SickSite sick = new SickSite(true, "")) {
            ServedGroup site = sick.site;
            long generation = site.generation("a");
            atSwitch(site, "ip link set p0b down; ip link set p0a down");
            awaitFault(site, "b", "link:fo0");
            Invariants.holdsFor(Duration.ofSeconds(12), "a keeps the group", () -> site.generation("a") == generation);
            atSwitch(site, "ip link set p0a up; ip link set p0b up");
            awaitHealthy(site, "b");
            assertThat(site.generation("a")).isEqualTo(generation);
        }
    }

    @Test
    void aPairMovesOverTheStorageNetworkByTheSuggestedCommand() throws Exception {
        try (SickSite sick = new SickSite(false, "");
                Workload client = sick.site.lab.writer(Duration.ofMillis(20))) {
            client.start();
            sick.inflict(Injury.NO_CARRIER);
            sick.site.sfo.await(
                    "b",
                    "the cluster misses a",
                    ServedGroup.LIMIT,
                    status -> status.path("members").findValuesAsText("state").contains("unreachable"));
            sick.site.must("b", advice(sick.site, "b") + " -y");
            sick.site.needNothingLost(client);
        }
    }

    @Test
    void replacesEveryKindOfHungServer() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b")) {
            site.serve("");
            site.must("a", "target create demo t --volume tank --size 16M");
            awaitHealthy(site, "a");
            String hung = site.sh("a", "for name in smbd ganesha.nfsd tgtd; do pgrep -o -x $name; done")
                    .strip()
                    .replace('\n', ' ');
            site.sh("a", "kill -STOP " + hung);
            awaitFault(site, "b", "server:smb");
            await().atMost(Duration.ofMinutes(3))
                    .until(() -> site.sh("a", "ps -o stat= -p '" + hung + "' | grep -v Z || true")
                            .isEmpty());
            awaitHealthy(site, "a");
            site.run(site.lab.atClient(List.of("smbclient", "-N", "//" + Lab.ADDRESS + "/s", "-c", "ls")));
        }
    }

    @Test
    void checkPredictsTheRefusalOfAFailoverFromAStoppedAgent() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b")) {
            site.serve("");
            site.lab.killAgent("a");
            site.sfo.await(
                    "b",
                    "a is silent",
                    ServedGroup.LIMIT,
                    status -> !Sfo.group(status).has("health"));
            for (String command : List.of("check demo --json", "failover demo -y --json")) {
                Exec.Output refused = site.type("b", command);
                assertThat(refused.exit()).isEqualTo(3);
                assertThat(refused.out() + refused.err()).contains("PEER-ALIVE");
            }
        }
    }

    @Test
    void failsOverAndResumesWhileTheRouterIsDown() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b");
                Workload client = served(site)) {
            atSwitch(site, "ip addr del 10.77.0.254/24 dev br0");
            site.lab.cutPower("a");
            site.sfo.await(
                    "b",
                    "a is silent",
                    ServedGroup.LIMIT,
                    status -> !Sfo.group(status).has("health"));
            site.must("b", "failover demo -y --accept-loss --override a-is-off");
            site.must("b", "resume demo --skip smb:s");
            site.needNothingLost(client);
        }
    }

    private static Workload served(ServedGroup site) throws IOException {
        site.serve("");
        Workload client = site.lab.writer(Duration.ofMillis(20));
        client.start();
        return client;
    }

    @Test
    void clientsWriteAndTheGroupMovesWhileTheSystemDiskIsFull() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b")) {
            Path data = site.lab.folder().resolve("a/data");
            site.lab.boot("a");
            site.sh(
                    "a",
                    "truncate -s 400M " + data + ".img; mkfs.ext4 -q -m0 " + data + ".img; mkdir -p " + data
                            + "; mount -o loop " + data + ".img " + data);
            site.lab.startAgent("a");
            site.lab.powerOn("b");
            site.create("", "");
            await().atMost(ServedGroup.LIMIT).until(() -> {
                site.sh("a", "cat /dev/zero >>" + data + "/log 2>/dev/null || true");
                return Sfo.group(site.sfo.status("a")).findValuesAsText("code").contains("DISK-UNWRITABLE")
                        && site.sh("a", "ls " + data).lines().noneMatch("reserve"::equals);
            });
            site.sh("a", "cat /dev/zero >>" + data + "/log 2>/dev/null || true; sleep 2");
            String sum = site.sh(
                    "a",
                    "head -c 100M /dev/urandom | tee " + SickSite.TANK + "/file | md5sum; sync -f " + SickSite.TANK);
            site.must("b", "move demo --to b -y");
            assertThat(site.sh("b", "md5sum <" + SickSite.TANK + "/file")).isEqualTo(sum);
        }
    }
}
