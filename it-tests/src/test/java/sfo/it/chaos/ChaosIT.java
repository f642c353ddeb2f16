package sfo.it.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Switch;
import sfo.it.harness.WallClock;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

@LongTest
@Timeout(900)
@Isolated("its clients keep the machine busy, which delays the heartbeats of other scenarios beyond their leases")
class ChaosIT extends Scenario {
    @BeforeAll
    static void needsLibfaketime() {
        WallClock.assumePossible();
    }

    @Test
    void survivesAFewEpisodes() throws Exception {
        Checker checker = Chaos.run(Engine.BUILTIN, Chaos.Fencing.LEASE, "ext4", Duration.ofMinutes(10), 1, 1, 3);

        assertThat(checker.violations()).isEmpty();
        assertThat(checker.all("episode")).hasSize(3).allMatch(Event::ok);
        for (String action : List.of("write", "read", "rename", "hold")) {
            assertThat(Report.succeeded(checker, action)).as(action).isPositive();
        }
        assertThat(checker.all("hold"))
                .filteredOn(Event::ok)
                .extracting(Event::key)
                .contains("smb", "nfs4");
        assertThat(checker.all("verify")).hasSize(4);
    }

    @Test
    void survivesTwoEpisodesOnDrbd() throws Exception {
        Checker checker = Chaos.run(Engine.DRBD, Chaos.Fencing.LEASE, "ext4", Duration.ofMinutes(10), 41, 4, 5);

        assertThat(checker.violations()).isEmpty();
        assertThat(checker.all("episode")).hasSize(2).allMatch(Event::ok);
        assertThat(Report.succeeded(checker, "write")).isPositive();
    }

    /** Negative controls: the test itself causes each kind of violation, and the checker must detect it. */
    @Test
    void everyCheckFailsOnASabotagedSite(@TempDir Path directory) throws Exception {
        create(Chaos.spec(Engine.BUILTIN, Chaos.Fencing.LEASE, "ext4"));
        try (Run run = new Run(cluster, directory)) {
            assertThat(run.prepare()).isTrue();
            Node active = run.appliance(Episode.Role.ACTIVE);
            Node standby = run.appliance(Episode.Role.STANDBY);

            // Keep replacing the lock file, so that the two clients lock different files and both succeed.
            active.sh("cd " + TANK + "/data/smb; for i in $(seq 150); do cp -p lock new; mv new lock; sleep 0.1; done");
            // Give the address a second owner. Use a new network namespace, because the agent's packet filter blocks
            // the address in the standby's own namespace.
            standby.sh("""
                    ip netns add second
                    ip link add link eth0 name second netns second type macvlan
                    ip -n second address add %s/24 dev second
                    ip -n second link set second up
                    sleep 2
                    ip netns del second
                    """.formatted(ADDRESS));
            active.sh("cd " + TANK + "/data/smb; dd if=/dev/zero of=data bs=1M count=1 conv=notrunc");
            active.sh("printf xx | dd conv=notrunc of=$(echo " + TANK + "/data/k1-nfs3-*/records)");
            // Block the clients' switch port. The clients then fail, but the agents see no fault.
            lan().drop(active, "p0client", Switch.ANY);
            Thread.sleep(1_000);
            run.awaitService(Duration.ofMillis(Checker.FALSE_HEALTH_MILLIS + 10_000), true, "the sabotage");
            assertThat(run.recover(Duration.ofSeconds(1))).isFalse();
            lan().heal(active);

            assertThat(run.check().violations())
                    .anyMatch(violation -> violation.detail().matches("smb \\d+: read .*"))
                    .anyMatch(violation -> violation.detail().startsWith("k1 "))
                    .extracting(Checker.Violation::check)
                    .contains(Checker.Check.values());
        }
    }
}
