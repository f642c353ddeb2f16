package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.Invariants;

/**
 * Tests which clients each NFS server waits for after a start. The full grace period exceeds the tests' timeouts, so a
 * test fails if the server waits unnecessarily.
 */
abstract class NfsGraceContract extends Sandbox {
    static final String HOLDER = "Linux NFSv4.1 holder";
    static final String IDLE = "Linux NFSv4.1 unique/idle";
    static final String RIVAL = "Linux NFSv4.1 rival";

    final ServerHost host = new ServerHost(this);
    final NfsGrace grace = new NfsGrace(host.servers("run"), host.group);
    final NlmClient version3 = new NlmClient(host);
    ServerSettings settings =
            ServerSettings.DEFAULT.withNfsLease(ServerSettings.LONGEST_LEASE).withNfs3Locks(true);
    private List<Share> moreExports = List.of();
    private final List<Nfs41Client> clients = new ArrayList<>();

    abstract Adapter<NfsServer> adapter();

    /** Stops the server, and leaves the volume as it was while the server ran. */
    abstract void crash() throws Exception;

    /** Changes the volume as a server of an earlier release does when it starts. */
    abstract void serveWithEarlierRelease() throws Exception;

    @BeforeEach
    void serve() throws Exception {
        sh("umask 0; mkdir vol/data; touch vol/data/file vol/data/other");
        start();
        host.open();
    }

    @AfterEach
    final void stop() throws Exception {
        for (Nfs41Client client : clients) {
            client.close();
        }
        adapter().revert(server(), Facts.NOTHING, call());
    }

    private NfsServer server() {
        Map<String, String> options = Map.of("Anonymous_Uid", "2001");
        List<Share> exports = new ArrayList<>(moreExports);
        exports.add(Samples.export("n", 1, "", options));
        return new NfsServer(host.group, exports, host.mounts(), host.state(), false, Optional.of(settings), List.of());
    }

    final void start() throws Exception {
        adapter().apply(server(), call());
    }

    final void restart() throws Exception {
        stop();
        start();
    }

    final Nfs41Client returning(String name) throws Exception {
        Nfs41Client client = new Nfs41Client(host, name);
        clients.add(client);
        return client;
    }

    final Nfs41Client client(String name) throws Exception {
        Nfs41Client client = returning(name);
        assertThat(client.reclaimComplete()).isZero();
        return client;
    }

    final Nfs41Client holder() throws Exception {
        Nfs41Client holder = client(HOLDER);
        assertThat(holder.lock("n", "file")).isZero();
        return holder;
    }

    final void completeReclaim(Nfs41Client client) throws Exception {
        assertThat(client.reclaimComplete()).isZero();
        until(() -> grace.current().isEmpty());
    }

    @Test
    void doesNotWaitForLinuxClientsWithoutLocks() throws Exception {
        assertThat(client(IDLE).open("n", "file")).isZero();
        assertThat(holder().unlockAndClose()).isZero();
        until(() -> Files.readAllLines(Path.of(host.state(), "nfs-holders")).size() == 1);

        crash();
        start();

        assertThat(client(RIVAL).lock("n", "file")).isZero();
        assertThat(version3.lock("other")).isZero();
        assertThat(grace.current()).isEmpty();
    }

    @Test
    void waitsOnlyForTheHolderOfALockThroughRepeatedStarts() throws Exception {
        client(IDLE);
        Nfs41Client before = holder();
        crash();
        start();
        restart();
        restart();

        Nfs41Client rival = client(RIVAL);
        assertThat(rival.lock("n", "file")).isEqualTo(Nfs41Client.GRACE);
        assertThat(version3.lock("file")).isEqualTo(NlmClient.GRACE);
        assertThat(grace.current()).singleElement().satisfies(reason -> {
            assertThat(reason.resource()).isEqualTo("nfs-client:10.98.7.1");
            assertThat(reason.text()).contains(HOLDER);
            assertThat(reason.seconds().orElseThrow()).isBetween(1, ServerSettings.LONGEST_LEASE);
        });

        Nfs41Client holder = returning(HOLDER);
        assertThat(holder.reclaim(before)).isZero();
        completeReclaim(holder);
        until(() -> rival.lock("n", "file") != Nfs41Client.GRACE);
        assertThat(rival.lock("n", "file")).isEqualTo(Nfs41Client.DENIED);
        assertThat(grace.expected()).extracting(Reason::text).anyMatch(text -> text.contains(HOLDER));
    }

    @Test
    void waitsForAShareReservationAndForAnotherKindOfClient() throws Exception {
        client(IDLE);
        client("VMware ESXi");
        Nfs41Client before = client(HOLDER);
        assertThat(before.reserve("n", "file")).isZero();
        crash();
        start();

        Nfs41Client rival = client(RIVAL);
        assertThat(grace.current()).hasSize(2);
        assertThat(rival.open("n", "file")).isEqualTo(Nfs41Client.GRACE);
        client("VMware ESXi");
        Nfs41Client holder = returning(HOLDER);
        assertThat(holder.reopen(before)).isZero();
        completeReclaim(holder);
        until(() -> rival.open("n", "file") != Nfs41Client.GRACE);
        assertThat(rival.open("n", "file")).isEqualTo(Nfs41Client.SHARE_DENIED);
    }

    @Test
    void waitsForEveryoneAfterAnEarlierReleaseOrWithADamagedList() throws Exception {
        client(IDLE);
        serveWithEarlierRelease();
        start();
        Nfs41Client rival = client(RIVAL);
        assertThat(rival.open("n", "file")).isEqualTo(Nfs41Client.GRACE);
        completeReclaim(returning(IDLE));
        until(() -> rival.open("n", "file") == 0);

        stop();
        sh("echo damage >>vol/.sfo/nfs-holders");
        start();
        assertThat(client(RIVAL).open("n", "file")).isEqualTo(Nfs41Client.GRACE);
    }

    @Test
    void aClientCannotReclaimAfterAnOperatorHasEndedTheWait() throws Exception {
        Nfs41Client before = holder();
        client("VMware ESXi");
        restart();

        assertThat(grace.end(call())).contains(HOLDER);

        assertThat(client(RIVAL).lock("n", "file")).isZero();
        restart();
        assertThat(returning(HOLDER).reclaim(before)).isNotZero();
    }

    @Test
    void anNfs3LockIsProtectedWithoutDelayingOpens() throws Exception {
        assertThat(version3.lock("file")).isZero();
        crash();
        start();

        Nfs41Client rival = client(RIVAL);
        assertThat(rival.open("n", "file")).isZero();
        assertThat(rival.lock("n", "file")).isEqualTo(Nfs41Client.GRACE);
        assertThat(version3.reclaim("file")).isZero();
        grace.end(call());
        assertThat(rival.lock("n", "file")).isEqualTo(Nfs41Client.DENIED);
    }

    /** SQLite upgrades a read lock to a write lock in each write transaction. */
    @Test
    void aReclaimedNfs3ReadLockCanBecomeAWriteLock() throws Exception {
        assertThat(version3.lockShared("file")).isZero();
        crash();
        start();
        restart();

        assertThat(version3.reclaimShared("file")).isZero();
        grace.end(call());

        assertThat(version3.lock("file")).isZero();
    }

    @Test
    void refusesNfs3LocksIfTheyAreOffOrCannotBeRecorded() throws Exception {
        settings = settings.withNfs3Locks(false);
        start();
        assertThat(version3.lock("file")).isEqualTo(NlmClient.NO_LOCKS);
        assertThat(holds(adapter(), server())).isTrue();

        sh("rm -r vol/.sfo/statd; touch vol/.sfo/statd");
        settings = settings.withNfs3Locks(true);
        start();
        assertThat(version3.lock("file")).isEqualTo(NlmClient.NO_LOCKS);
        assertThat(holds(adapter(), server())).isTrue();
        assertThat(NfsFindings.ofServer(host.servers("run"), host.group))
                .extracting(Reason::code)
                .containsExactly("NFS-LOCKS-REFUSED");
    }

    @Test
    void changesToExportsLeaveAnUnaffectedClientConnected() throws Exception {
        Nfs41Client holder = holder();
        sh("mkdir vol/more; install -m 666 /dev/null vol/more/file");

        for (String path : List.of("first", "second", "first")) {
            moreExports = List.of(Samples.export("m", 2, "more", Map.of(NfsExport.MOUNT_PATH, "/" + path)));
            start();
            assertThat(client(RIVAL + clients.size()).open(path, "file")).isZero();
        }
        moreExports = List.of();
        start();

        assertThat(holder.unlockAndClose()).isZero();
    }

    @Test
    void aRemovalJustBeforeAMoveIsLeftToTheNextServer() throws Exception {
        Nfs41Client client = client(HOLDER);
        NfsDrain.beforeMove(EXEC, host.servers("run"), host.group, call());

        FutureTask<Integer> removal = new FutureTask<>(() -> client.remove("n", "other"));
        new Thread(removal).start();
        Invariants.holdsFor(Duration.ofSeconds(1), "the removal waits", () -> !removal.isDone());
        restart();

        assertThat(client(HOLDER).remove("n", "other")).isZero();
    }
}
