package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.Invariants;
import sfo.testing.LongTest;

/** Tests of the lease and the grace period that both NFS-Ganesha and the kernel server must pass. */
abstract class NfsLeaseContract extends Sandbox {
    final ServerHost host = new ServerHost(this);

    abstract Adapter<NfsServer> adapter();

    @BeforeEach
    void prepare() throws Exception {
        Files.createFile(Files.createDirectories(dir.resolve("vol/data")).resolve("file"));
    }

    @AfterEach
    void stopServer() throws Exception {
        adapter().revert(server(90, Map.of()), Facts.NOTHING, call());
    }

    final NfsServer server(int lease, Map<String, String> options) {
        Map<String, String> all = new TreeMap<>(options);
        all.put("Squash", "No_Root_Squash");
        return new NfsServer(
                host.group,
                List.of(Samples.export("n", 1, "", all)),
                host.mounts(),
                host.state(),
                false,
                Optional.of(ServerSettings.DEFAULT.withNfsLease(lease)),
                List.of());
    }

    final void serve(NfsServer server) throws Exception {
        adapter().apply(server, call());
        host.open();
    }

    final void restart(NfsServer server) throws Exception {
        adapter().revert(server, Facts.NOTHING, call());
        adapter().apply(server, call());
    }

    /** A client that has nothing to reclaim. */
    final Nfs41Client client(String name) throws Exception {
        Nfs41Client client = new Nfs41Client(host, name);
        assertThat(client.reclaimComplete()).isZero();
        return client;
    }

    private int advertisedLease() throws Exception {
        try (Nfs41Client client = new Nfs41Client(host, "reader")) {
            return client.lease();
        }
    }

    @Test
    void changesTheLeaseAndRevertsTheChange() throws Exception {
        NfsServer before = server(90, Map.of());
        NfsServer after = server(30, Map.of());
        serve(before);
        assertThat(advertisedLease()).isEqualTo(90);
        Facts checkpoint = adapter().inspect(before, call());
        assertThat(adapter().holds(after, checkpoint)).isFalse();

        adapter().apply(after, call());
        assertThat(advertisedLease()).isEqualTo(30);

        adapter().revert(after, checkpoint, call());
        assertThat(advertisedLease()).isEqualTo(90);
        assertThat(holds(adapter(), before)).isTrue();
    }

    /** The test times out unless the server ends the grace period early. */
    @Test
    void endsTheGracePeriodWhenTheKnownClientsHaveReclaimed() throws Exception {
        NfsServer server = server(ServerSettings.LONGEST_LEASE, Map.of());
        serve(server);
        try (Nfs41Client before = client("holder")) {
            assertThat(before.lock("n", "file")).isZero();
            restart(server);

            try (Nfs41Client rival = client("rival");
                    Nfs41Client holder = new Nfs41Client(host, "holder")) {
                assertThat(rival.lock("n", "file")).isEqualTo(Nfs41Client.GRACE);
                assertThat(holder.reclaim(before)).isZero();
                assertThat(holder.reclaimComplete()).isZero();

                until(() -> rival.lock("n", "file") != Nfs41Client.GRACE);
                assertThat(rival.lock("n", "file")).isEqualTo(Nfs41Client.DENIED);
            }
        }
    }

    /** Simulates a lock holder that returns late because TCP backed off during the outage. */
    @LongTest
    @Test
    void keepsALockForAClientThatReturnsLaterThanAShortLease() throws Exception {
        NfsServer server = server(ServerSettings.SHORTEST_LEASE, Map.of());
        serve(server);
        try (Nfs41Client before = client("holder")) {
            assertThat(before.lock("n", "file")).isZero();
            restart(server);
            try (Nfs41Client rival = client("rival")) {
                Invariants.holdsFor(
                        Duration.ofSeconds(22), "the rival waits", () -> rival.lock("n", "file") == Nfs41Client.GRACE);
            }
            try (Nfs41Client holder = new Nfs41Client(host, "holder")) {
                assertThat(holder.reclaim(before)).isZero();
            }
        }
    }
}
