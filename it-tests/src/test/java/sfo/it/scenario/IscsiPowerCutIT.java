package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Fault;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.StockClients;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Open iSCSI sessions across a power cut, on disks that lose unflushed writes. */
@Tag("I4")
@HostTest
@LongTest
class IscsiPowerCutIT extends Scenario {
    @Test
    void lunsKeepTheirIdentityAndAcknowledgedWritesThroughAFailoverAndAnUndo() {
        serve(localServers().tools("tgtd", "iscsi-inq").disks(192).withoutVolume());
        a.sfo.must("cdp create demo/tank --size 192M --backing a=%s --backing b=%s"
                .formatted(a.disk().device(), b.disk().device()));
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size 32M --size 32M");
        cluster.awaitMirrors(a, b);
        var before = b.dump();
        String identity = identity();
        assertThat(identity).isNotBlank();
        List<RunningClient> writers = List.of(
                cluster.startWriter(cluster.real().iscsiWriter("vm", 1, true)),
                cluster.startWriter(cluster.real().iscsiWriter("vm", 2, false)));
        writers.forEach(writer -> writer.awaitWrites(100));

        a.cutPower();
        b.sfo.must("failover demo");
        writers.forEach(writer -> writer.awaitWrites(50));
        assertThat(identity()).isEqualTo(identity);

        cluster.failBack(b);
        writers.forEach(writer -> writer.awaitWrites(50));
        assertThat(identity()).isEqualTo(identity);
        assertThat(HostDump.differences(before, b.dump())).isEmpty();
        writers.forEach(RunningClient::assertNothingLost);

        Fault.ISCSI_SERVER_KILLED.inject(cluster, a);
        Wait.until("the server is restarted", this::identity, identity::equals);
    }

    /** The serial numbers and designators of the LUNs that answer. */
    private String identity() {
        StockClients clients = StockClients.of(cluster);
        return client().sh("for url in %s %s; do for page in 128 131; do iscsi-inq -e 1 -c $page $url || :; done; done"
                .formatted(clients.lunUrl("vm", 1), clients.lunUrl("vm", 2)));
    }
}
