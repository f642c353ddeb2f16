package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;
import sfo.ops.api.Call;
import sfo.testing.LongTest;

/** Clients have left no byte of the volume on which the claim and the servers' state lie. */
@ParameterizedClass
@ValueSource(strings = {"--size 64M", "--size 300M --fs xfs", "--size 128M --fs btrfs"})
@LongTest
@SuppressWarnings("NullAway.Init")
class FullVolumeIT extends LabStories {
    private static final String FILL = """
            cd /srv/sfo/demo/tank/data
            for bytes in 16M 1M 64K 4K 1K; do
                while name=$(mktemp -p . fill.XXXXXX) && fallocate -l $bytes $name; do :; done
                sync -f .
            done
            ! dd if=/dev/urandom of=fill.more bs=64k count=1 conv=fsync
            """;

    @Parameter
    String volume;

    @Override
    String volume() {
        return volume;
    }

    @Test
    void itIsTakenOverAndGivenBackAndTakesWritesOnceThereIsRoom() throws Exception {
        onA("target create demo vm --volume tank --size 16M");
        inside("a", "sh", "-c", "echo kept >/srv/sfo/demo/tank/data/letter; " + FILL);
        withoutA();
        mustFailover();
        assertClientsRead();
        inside("b", "sh", "-c", FILL);
        lab.powerOn("a");
        goHome();
        assertClientsRead();
        inside("a", "sh", "-c", "cd /srv/sfo/demo/tank/data; rm fill.*; sync -f .");
        Workload client = client("records");
        awaitMore(client, 3);
        assertNothingLost(client);
    }

    private void assertClientsRead() throws Exception {
        for (List<String> argv : List.of(
                List.of("nfs-cat", "nfs://" + Lab.ADDRESS + "/n/letter"),
                List.of("smbclient", "-s", "/dev/null", "-EN", "//" + Lab.ADDRESS + "/s", "-c", "get letter -"))) {
            assertThat(exec.need(Call.within(LIMIT), lab.atClient(argv), "")).isEqualTo("kept\n");
        }
    }
}
