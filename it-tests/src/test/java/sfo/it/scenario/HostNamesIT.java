package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** Appliances that are named after their hosts, with upper-case letters and dots. */
@LongTest
class HostNamesIT extends Scenario {
    @Test
    void operatorFailsOverAndBackBetweenAppliancesWithHostNames() {
        serve(simulatedHosts().nodes("NAS01", "nas2.example.com"));
        assertThat(embedded().answering()).containsExactly(a);
        embedded().write("before the failover");

        embedded().failOver("--from", "NAS01");
        assertThat(b.sfo.status().claimant()).isEqualTo("nas2.example.com");
        embedded().assertServes(b, "before the failover");
        assertThat(b.sfo.must("backup list --of NAS01").out()).contains("NAS01");
        embedded().write("after the failover");

        cluster.failBack(b);
        embedded().awaitNormal();
        assertThat(b.sfo.status().claimant()).isEqualTo("NAS01");
        embedded().assertServes(a, "after the failover");
    }
}
