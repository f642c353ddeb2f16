package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** {@code sfo snapshot} on embedded hosts. */
@LongTest
class SnapshotCommandsIT extends Scenario {
    private List<String> names() {
        return b.sfo.must("snapshot list demo").json().findValuesAsText("name");
    }

    @Test
    void retentionSparesAMountedSnapshotAndItsRestoreReachesTheReplica() {
        serve(simulatedHosts().volume("--size 256M --fs btrfs"));
        embedded().write("old");
        a.sfo.must("auto create demo nightly --snap --volume tank --at @monthly --keep 1");
        a.sfo.must("auto run nightly");
        String first = names().get(0);
        b.sfo.must("snapshot mount tank", first);
        embedded().write("new");
        a.sfo.must("auto run nightly");
        assertThat(names()).hasSize(2).contains(first);
        b.sfo.refused("SNAPSHOT-IN-USE", "snapshot destroy tank -y", first);

        for (String wrong : List.of(
                "--path ../x",
                "--path /etc",
                "--path ./.sfo/claim",
                "--path data/none",
                "--lun vm/1",
                "--path data --lun vm/1",
                "--to data",
                "--to .")) {
            b.sfo.expect(2, "snapshot restore tank -y " + wrong, first);
        }
        b.sfo.expect(2, "snapshot create tank sfo-1");
        b.sfo.expect(2, "snapshot restore tank", first);
        b.sfo.must("snapshot restore tank --dry-run", first);
        embedded().assertServes(a, "new");
        b.sfo.must("snapshot restore tank -y", first);
        b.sfo.must("snapshot unmount tank", first);
        a.sfo.must("auto run nightly");
        assertThat(names()).hasSize(2).contains("before-restore-1").doesNotContain(first);
        cluster.failOverTo(b);
        embedded().assertServes(b, "old");
    }
}
