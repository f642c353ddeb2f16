package sfo.it.scenario;

import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.it.scenario.HostFiles.assertLetterServed;
import static sfo.it.scenario.HostFiles.writeLetter;

import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** Clients have filled the volume that holds the claim and the servers' state. */
@LongTest
@Execution(CONCURRENT)
class FullVolumeIT extends Scenario {
    private static final String FILL = """
            cd /srv/sfo/demo/tank/data
            set +e
            for bytes in 16M 1M 64K 4K 1K; do
                while name=$(mktemp -p . fill.XXXXXX) && fallocate -l $bytes $name; do :; done
                sync -f .
            done
            ! dd if=/dev/urandom of=fill.more bs=64k count=1 conv=fsync
            """;

    @ParameterizedTest
    @ValueSource(strings = {"--size 64M", "--size 300M --fs xfs", "--size 128M --fs btrfs"})
    void failsOverAndBackAndAcceptsWritesOnceThereIsRoom(String volume) {
        serve(realServers().volume(volume));
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --size 16M");
        writeLetter(a, "data");
        a.sh(FILL);
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        assertLetterServed(cluster);

        b.sh(FILL);
        cluster.failBack(b);
        assertLetterServed(cluster);

        a.sh("cd " + TANK + "/data; rm fill.*; sync -f .");
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrites(3);
        writer.assertNothingLost();
    }
}
