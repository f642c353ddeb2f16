package sfo.it.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.lab.Lab;
import sfo.it.harness.Labs;
import sfo.it.harness.WallClock;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

@LongTest
@Timeout(900)
class ChaosIT {
    @BeforeAll
    static void needsALab() throws Exception {
        Labs.assumePossible("nbdkit", "nbdfuse", "tcpdump", "tgtd", "gcc");
        WallClock.assumePossible();
    }

    @Test
    void survivesAFewEpisodes() throws Exception {
        Checker checker = Chaos.run(Engine.BUILTIN, Duration.ofMinutes(10), 1, 1, 3);

        assertThat(checker.violations()).isEmpty();
        assertThat(checker.all("episode")).hasSize(3).allMatch(Event::ok);
        for (String action : List.of("write", "read", "rename", "hold")) {
            assertThat(Report.succeeded(checker, action)).as(action).isPositive();
        }
    }

    /** The negative controls: each is something that the product must never do, done behind its back. */
    @Test
    void everyCheckFailsOnASabotagedSite(@TempDir Path directory) throws Exception {
        try (ChaosSite site = new ChaosSite(Engine.BUILTIN)) {
            site.serve(Optional.empty());
            try (Run run = new Run(site, directory)) {
                assertThat(run.prepare()).isTrue();
                String active = run.appliance(Episode.Role.ACTIVE);
                String standby = run.appliance(Episode.Role.STANDBY);

                // The two clients lock different files if the file is replaced between their requests.
                site.group.sh(
                        active,
                        "cd " + ChaosSite.VOLUME
                                + "/data/smb; for i in $(seq 150); do cp -p lock new; mv new lock; sleep 0.1; done");
                // The address gate would silence the address in the standby's own network namespace.
                site.group.sh(standby, """
                        ip netns add second
                        ip link add link eth0 name second netns second type macvlan
                        ip -n second address add %s/24 dev second
                        ip -n second link set second up
                        sleep 2
                        ip netns del second
                        """.formatted(Lab.ADDRESS));
                site.group.sh(
                        active,
                        "cd " + ChaosSite.VOLUME + "/data/smb; dd if=/dev/zero of=data bs=1M count=1 conv=notrunc");
                // The agents see no fault while the clients' own port is blocked.
                site.drop(active, "p0client", "*");
                Thread.sleep(1_000);
                run.awaitService(Duration.ofMillis(Checker.FALSE_HEALTH_MILLIS + 10_000), true, "the sabotage");
                assertThat(run.recover(Duration.ofSeconds(1))).isFalse();
                site.repair(active);

                assertThat(run.check().violations())
                        .extracting(Checker.Violation::check)
                        .contains(Checker.Check.values());
            }
        }
    }
}
