package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.harness.Pair.GROUP;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.harness.Pair;
import sfo.testing.LongTest;

/** Appliances that are named after their hosts, with upper-case letters and dots. */
@Timeout(240)
@LongTest
class HostNamesIT {
    private static final String HOME = "NAS01";
    private static final String STANDBY = "nas2.example.com";

    @TempDir
    Path directory;

    @Test
    void operatorFailsOverAndBackBetweenAppliancesWithHostNames() {
        try (Pair pair = Pair.off(directory, HOME, STANDBY)) {
            pair.serve();
            assertThat(pair.onTheWire()).containsExactly(HOME);
            pair.write("records", "before the failover");

            pair.cutPower(pair.a);
            pair.b.must("failover", GROUP, "--from", HOME);
            assertThat(pair.holder(pair.b)).isEqualTo(STANDBY);
            assertThat(pair.onTheWire()).containsExactly(STANDBY);
            assertThat(pair.read("records")).isEqualTo("before the failover");
            assertThat(pair.b.must("backup", "list", "--of", HOME).out()).contains(HOME);
            pair.write("records", "after the failover");

            pair.a.start();
            pair.until("the home is ready", pair::mayGoHome);
            pair.b.must("undo", GROUP);
            pair.until("the home serves again", pair::isNormal);
            assertThat(pair.holder(pair.b)).isEqualTo(HOME);
            assertThat(pair.onTheWire()).containsExactly(HOME);
            assertThat(pair.read("records")).isEqualTo("after the failover");
        }
    }
}
