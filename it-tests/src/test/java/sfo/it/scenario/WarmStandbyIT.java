package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** What a standby prepares for a takeover, and when it gives that up. */
@LongTest
class WarmStandbyIT extends Scenario {
    private static final String PROCESSES = "pgrep -x 'sfo-prepared|flock|rpcbind|dbus-daemon' || :";

    @Test
    void theStandbyPreparesEveryServerAndLeavesNothingBehind() {
        serve(realServers());
        var unprepared = b.dump();
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size 16M");
        cluster.awaitPrepared(b, 3);
        assertThat(b.dump()).isEqualTo(unprepared);
        assertThat(b.sh("nsenter --net --target $(pgrep -x sfo-prepared) ip -brief link | grep -v DOWN"))
                .startsWith("lo ")
                .hasLineCount(1);
        assertThat(preparedKibibytes()).isBetween(1L, 60L << 10);

        b.killAgent();
        until("the prepared processes have ended", () -> b.sh(PROCESSES).isBlank());
        b.start();
        cluster.awaitPrepared(b, 3);

        a.sfo.must("maintenance on b");
        until("maintenance has ended the preparation", () -> b.sh(PROCESSES).isBlank());
        a.sfo.must("maintenance off b");
        cluster.awaitReady(a);

        RunningClient writer = cluster.startWriter("records");
        assertUsesPreparation(b, () -> cluster.failOverTo(b));
        writer.awaitWrites(20);
        a.start();
        assertUsesPreparation(a, () -> cluster.failBack(b));
        writer.awaitWrites(20);
        writer.assertNothingLost();
    }

    private long preparedKibibytes() {
        return b.sh("ps -o rss= -p $(pgrep -d, --nslist net --ns $(pgrep -x sfo-prepared))")
                .lines()
                .mapToLong(line -> Long.parseLong(line.strip()))
                .sum();
    }

    private void assertUsesPreparation(Node standby, Runnable takeover) {
        cluster.awaitPrepared(standby, 3);
        String parked = standby.sh("cat /run/sfo-*/servers/demo/*/begun");
        takeover.run();
        assertThat(standby.sh("for name in tgtd ganesha.nfsd smbd; do pgrep -ox $name; done"))
                .isEqualTo(parked);
    }
}
