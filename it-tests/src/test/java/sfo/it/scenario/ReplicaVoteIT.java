package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.bench.ServedGroup;
import sfo.it.harness.Labs;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.Invariants;
import sfo.testing.LongTest;

/** The replica vote of a pair with a witness, on real daemons. */
@Tag("I4")
@HostTest
@LongTest
@Timeout(500)
class ReplicaVoteIT {
    private static final String TANK = "/srv/sfo/demo/tank/";
    private static final String ON = "group set demo --auto-failover on";

    /** Longer than any timeout after which a primary continues alone under the timing rule. */
    private static final Duration WATCHED = Duration.ofSeconds(16);

    @BeforeAll
    static void needsRealDaemons() throws Exception {
        Labs.assumePossible("nft", "fence_dummy");
    }

    private static void serveAutomatically(ServedGroup site, String options) throws IOException {
        site.serve(options);
        site.must("a", ON);
        site.awaitVote("a", "b");
    }

    private static void write(ServedGroup site, String appliance, String file) throws IOException {
        site.sh(appliance, "echo " + file + " | dd of=" + TANK + file + " conv=fsync status=none; sync -f " + TANK);
    }

    private static void awaitReason(ServedGroup site, String appliance, String code) throws IOException {
        site.sfo.await(
                appliance,
                code,
                ServedGroup.LIMIT,
                status -> Sfo.group(status)
                        .path("reasons")
                        .findValuesAsText("code")
                        .contains(code));
    }

    private static void restartWithoutA(ServedGroup site) throws IOException {
        site.lab.powerOn("w");
        site.lab.powerOn("b");
    }

    @Test
    void aCurrentReplicaIsServedAfterTheSiteLostPower() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b", "w")) {
            serveAutomatically(site, "--lease 8");
            write(site, "a", "kept");
            site.lab.isolate("a");
            for (String appliance : List.of("w", "b", "a")) {
                site.lab.cutPower(appliance);
            }
            site.lab.join();
            restartWithoutA(site);

            site.awaitServedBy("b");
            assertThat(site.sh("b", "cat " + TANK + "kept")).isEqualToIgnoringNewLines("kept");
        }
    }

    @Test
    void aReplicaThatMissedAWriteIsNeverServedUnasked() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b", "w")) {
            serveAutomatically(site, "--lease 4");
            long generation = site.generation("b");
            site.lab.cutPower("b");
            write(site, "a", "alone");
            site.lab.cutPower("a");
            site.lab.cutPower("w");
            restartWithoutA(site);

            awaitReason(site, "b", "AUTO-FAILOVER-STOPPED");
            Exec.Output refused = site.type("b", "failover demo --json");
            assertThat(refused.exit()).isEqualTo(3);
            assertThat(refused.out() + refused.err()).contains("MIRROR-BEHIND");
            assertThat(site.generation("b")).isEqualTo(generation);
            site.must("b", "failover demo --accept-loss");
            assertThat(site.sh("b", "ls " + TANK)).doesNotContain("alone");
        }
    }

    @Test
    void anIsolatedApplianceRejoinsAsTheStandby() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b", "w")) {
            serveAutomatically(site, "--lease 4");
            try (Workload client = site.lab.writer(Duration.ofMillis(20))) {
                client.start();
                site.lab.isolate("a");
                site.awaitServedBy("b");
                long generation = site.generation("b");
                Invariants.holdsFor(WATCHED, "b keeps the group", () -> site.generation("b") == generation);
                site.lab.join();

                site.awaitAllUp();
                site.awaitVote("b", "a");
                assertThat(site.must("a", "cdp show demo --json")).doesNotContain("kept-");
                site.must("b", "undo demo -y");
                site.awaitVote("a", "b");
                site.needNothingLost(client);
            }
        }
    }

    @Test
    void aSlowFenceDeviceDoesNotStopTheFailover() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b", "w")) {
            site.withDummyFences(", delay = 15");
            serveAutomatically(site, "");
            try (Workload client = site.lab.writer(Duration.ofMillis(20))) {
                client.start();
                site.lab.cutPower("a");
                site.awaitServedBy("b");
                site.needNothingLost(client);
            }
        }
    }

    @Test
    void writesWaitForTheAgentAndForAMajorityOrAnOverride() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b", "w")) {
            site.withDummyFences();
            serveAutomatically(site, "");
            Path done = site.lab.folder().resolve("a/written");
            site.lab.killAgent("a");
            site.lab.cutPower("b");
            site.lab.cutPower("w");
            site.sh("a", "(echo x | dd of=" + TANK + "held conv=fsync && touch " + done + ") >/dev/null 2>&1 &");
            Invariants.holdsFor(WATCHED, "the write waits without an agent", () -> Files.notExists(done));

            site.lab.startAgent("a");
            awaitReason(site, "a", "WRITES-HELD");
            assertThat(site.type("a", "resume demo").exit()).isEqualTo(3);
            assertThat(done).doesNotExist();

            site.must("a", "resume demo --override both-are-off");
            await().atMost(ServedGroup.LIMIT).until(() -> Files.exists(done));
            awaitReason(site, "a", "OVERRIDDEN");
        }
    }

    @Test
    void everydayChangesKeepTheVoteWorking() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b", "w")) {
            serveAutomatically(site, "--lease 4");
            try (Workload client = site.lab.writer(Duration.ofMillis(20))) {
                client.start();
                for (String change : List.of(
                        "cdp create demo/more --size 300M --fs xfs",
                        "cdp grow demo/more --size 340M -y",
                        "cdp resync demo/tank -y")) {
                    site.must("a", change);
                    site.awaitVote("a", "b");
                }
                site.must("a", "move demo --to b -y");
                site.awaitVote("b", "a");
                site.lab.cutPower("a");
                write(site, "b", "alone");
                site.sh("b", "dd if=/dev/zero of=/srv/sfo/demo/more/alone count=1 conv=fsync status=none");
                site.lab.powerOn("a");
                site.awaitAllUp();
                site.awaitVote("b", "a");

                site.must("b", "group set demo --auto-failover off");
                site.must("b", "group set demo --lease off -y");
                site.sfo.await(
                        "b",
                        "no link holds writes",
                        ServedGroup.LIMIT,
                        status -> Sfo.group(status).findValuesAsText("hold").equals(List.of("OFF", "OFF")));
                site.awaitReady("b", "a");
                site.needNothingLost(client);
            }
        }
    }

    @Test
    void theLastApplianceServesAfterAnOverrideAndTheVotersReturnWithoutLoss() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b", "w")) {
            serveAutomatically(site, "--lease 4");
            long generation = site.generation("a");
            try (Workload client = site.lab.writer(Duration.ofMillis(20))) {
                client.start();
                site.lab.cutPower("w");
                for (String member : List.of("a", "b")) {
                    awaitReason(site, member, "NO-MAJORITY");
                    assertThat(site.type(member, "check demo").exit()).isEqualTo(3);
                }
                Exec.Output plan = site.type("a", "maintenance on b --dry-run --json");
                assertThat(plan.out() + plan.err()).contains("MAINTENANCE-OUTAGE");

                site.lab.cutPower("b");
                awaitReason(site, "a", "WRITES-HELD");
                site.must("a", "resume demo --override both-are-off -y");
                site.awaitWrite(client);
                Invariants.holdsFor(
                        WATCHED,
                        "a renews its lease alone",
                        () -> Sfo.group(site.sfo.status("a"))
                                .path("waiting")
                                .asText()
                                .isEmpty());

                site.lab.powerOn("w");
                site.lab.powerOn("b");
                site.awaitAllUp();
                site.awaitVote("a", "b");
                assertThat(site.generation("b")).isEqualTo(generation);
                site.lab.isolate("a");
                site.awaitServedBy("b");
                site.needNothingLost(client);
            }
        }
    }

    @Test
    void theLastApplianceCanGiveUpTheLease() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b", "w")) {
            site.serve("--lease 4");
            site.awaitVote("a", "b");
            try (Workload client = site.lab.writer(Duration.ofMillis(20))) {
                client.start();
                site.lab.cutPower("w");
                site.lab.cutPower("b");
                awaitReason(site, "a", "MEMBER-SILENT");
                assertThat(site.type("a", "group set demo --lease off -y").exit())
                        .isEqualTo(3);
                site.must("a", "group set demo --lease off --override both-are-off -y");
                site.needNothingLost(client);
            }
        }
    }

    @Test
    void disablingTheMirrorReleasesWritesThatThePolicyBlocks() throws Exception {
        try (ServedGroup site = new ServedGroup("a", "b")) {
            site.powerOn();
            site.create("", "--on-link-loss block");
            try (Workload client = site.lab.writer(Duration.ofMillis(20))) {
                client.start();
                site.lab.cutPower("b");
                awaitReason(site, "a", "NOT-SERVED");
                site.must("a", "cdp disable demo/tank -y");
                site.awaitWrite(client);
                site.lab.powerOn("b");
                site.must("a", "cdp enable demo/tank -y");
                site.awaitAllUp();
                site.awaitReady("a", "b");
                site.must("a", "move demo --to b -y");
                site.needNothingLost(client);
            }
        }
    }
}
