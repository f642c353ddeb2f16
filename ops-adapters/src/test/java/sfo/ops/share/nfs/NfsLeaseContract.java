package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static sfo.ops.share.GroupHostLab.call;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Adapter;
import sfo.ops.share.GroupHostLab;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.Invariants;
import sfo.testing.LongTest;

/** What both NFS servers do with the lease and the grace period. */
abstract class NfsLeaseContract {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path dir;

    @SuppressWarnings("NullAway.Init")
    GroupHostLab lab;

    abstract Adapter<NfsServer> adapter();

    @BeforeEach
    void lab() throws Exception {
        GroupHostLab.assumeHost();
        lab = new GroupHostLab("lease");
        Files.createFile(Files.createDirectories(dir.resolve("vol/data")).resolve("file"));
    }

    @AfterEach
    void close() throws Exception {
        if (lab != null) {
            try {
                adapter().revert(server(90, Map.of()), Facts.NOTHING, call(60));
            } finally {
                lab.close();
            }
        }
    }

    final NfsServer server(int lease, Map<String, String> options) {
        Map<String, String> all = new TreeMap<>(options);
        all.put("Squash", "No_Root_Squash");
        return new NfsServer(
                lab.group,
                List.of(new Share("n", Share.Protocol.NFS, "tank", "", false, false, List.of(), 1, all)),
                GroupHostLab.mounts(dir.resolve("vol")),
                dir.resolve("vol/.sfo").toString(),
                false,
                Optional.of(ServerSettings.DEFAULT.withNfsLease(lease)),
                List.of());
    }

    final void serve(NfsServer server) throws Exception {
        adapter().apply(server, call(60));
        lab.open();
    }

    final void restart(NfsServer server) throws Exception {
        adapter().revert(server, Facts.NOTHING, call(60));
        adapter().apply(server, call(60));
    }

    /** A client that has nothing to reclaim. */
    final Nfs41Client client(String name) throws Exception {
        Nfs41Client client = new Nfs41Client(lab, name);
        assertThat(client.reclaimComplete()).isZero();
        return client;
    }

    private int advertisedLease() throws Exception {
        try (Nfs41Client client = new Nfs41Client(lab, "reader")) {
            return client.lease();
        }
    }

    @Test
    void changesTheLeaseAndRevertsTheChange() throws Exception {
        NfsServer before = server(90, Map.of());
        NfsServer after = server(30, Map.of());
        serve(before);
        assertThat(advertisedLease()).isEqualTo(90);
        Facts checkpoint = adapter().inspect(before, call(60));
        assertThat(adapter().holds(after, checkpoint)).isFalse();

        adapter().apply(after, call(60));
        assertThat(advertisedLease()).isEqualTo(30);

        adapter().revert(after, checkpoint, call(60));
        assertThat(advertisedLease()).isEqualTo(90);
        assertThat(adapter().holds(before, adapter().inspect(before, call(60)))).isTrue();
    }

    /** The whole grace period is longer than this test waits. */
    @Test
    void endsTheGracePeriodWhenTheKnownClientsHaveReclaimed() throws Exception {
        NfsServer server = server(ServerSettings.LONGEST_LEASE, Map.of());
        serve(server);
        try (Nfs41Client before = client("holder")) {
            assertThat(before.lock("n", "file")).isZero();
            restart(server);

            try (Nfs41Client rival = client("rival");
                    Nfs41Client holder = new Nfs41Client(lab, "holder")) {
                assertThat(rival.lock("n", "file")).isEqualTo(Nfs41Client.GRACE);
                assertThat(holder.reclaim(before)).isZero();
                assertThat(holder.reclaimComplete()).isZero();

                await().atMost(Duration.ofMinutes(1)).until(() -> rival.lock("n", "file") != Nfs41Client.GRACE);
                assertThat(rival.lock("n", "file")).isEqualTo(Nfs41Client.DENIED);
            }
        }
    }

    /** The holder is late because TCP backed off during the outage. */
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
            try (Nfs41Client holder = new Nfs41Client(lab, "holder")) {
                assertThat(holder.reclaim(before)).isZero();
            }
        }
    }
}
