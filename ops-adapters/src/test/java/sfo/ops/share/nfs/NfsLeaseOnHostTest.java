package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.api.Adapter;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** The NFSv4 lease and grace period of NFS-Ganesha. {@link KernelNfsLeaseTest} repeats this for the kernel's server. */
@HostTest
class NfsLeaseOnHostTest extends NfsLeaseContract {
    @Override
    Adapter<NfsServer> adapter() {
        require("ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send");
        return new NfsServerAdapter(EXEC, host.servers("run"));
    }

    @Test
    void probingAnNfs4ExportLeavesNoClientForTheNextServerToWaitFor() throws Exception {
        NfsServer server = server(ServerSettings.LONGEST_LEASE, Map.of("Protocols", "4"));
        serve(server);
        assertThat(NfsProbe.ask(host.group, ServerHost.ADDRESS, server.shares(), call()))
                .containsExactly(Map.entry("n", ""));

        restart(server);

        try (Nfs41Client client = client("first")) {
            assertThat(client.lock("n", "file")).isZero();
        }
    }

    /** The case with a lease of 10 s is the negative control, in which the client loses its lock. */
    @LongTest
    @ParameterizedTest
    @CsvSource({"90, 10010", "10, 0"})
    void aClientThatIsSilentFor25SecondsKeepsItsLockWithTheDefaultLease(int lease, int rivalGets) throws Exception {
        serve(server(lease, Map.of()));
        try (Nfs41Client holder = client("holder")) {
            assertThat(holder.lock("n", "file")).isZero();

            await().pollDelay(Duration.ofSeconds(25)).forever().until(() -> true);

            try (Nfs41Client rival = client("rival")) {
                assertThat(rival.lock("n", "file")).isEqualTo(rivalGets);
            }
        }
    }
}
