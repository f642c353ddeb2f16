package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.ops.api.Adapter;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.HostTest;

/** The grace period of NFS-Ganesha, which covers only the locked files. */
@HostTest
class NfsGraceOnHostTest extends NfsGraceContract {
    @Override
    Adapter<NfsServer> adapter() {
        require("ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send", "rpc.statd");
        return new NfsServerAdapter(EXEC, host.servers("run"));
    }

    @Override
    void crash() {
        host.killServers();
    }

    /** Runs the same configuration without the preloaded libraries. */
    @Override
    void serveWithEarlierRelease() throws Exception {
        crash();
        var server = host.servers("run").server(host.group, "nfs");
        String script = "rpcbind; exec ganesha.nfsd -F -f $0/ganesha.conf -p /run/pid -L $0/ganesha.log";
        host.servers("run")
                .start(
                        server,
                        2049,
                        List.of("sh", "-c", script, server.folder().toString()),
                        List.of(host.volume),
                        call());
        host.servers("run").awaitListening(server, 2049, call());
        stop();
    }

    @Test
    void anAbsentHolderDelaysOnlyLocksOnItsFileAndShareReservations() throws Exception {
        settings = settings.withRelaxed(true);
        start();
        holder();
        restart();

        Nfs41Client rival = client(RIVAL);
        assertThat(rival.lock("n", "other")).isZero();
        assertThat(client("VMware ESXi").reserve("n", "file")).isEqualTo(Nfs41Client.GRACE);
        assertThat(rival.open("n", "file")).isZero();
        assertThat(rival.lock("n", "file")).isEqualTo(Nfs41Client.GRACE);
    }

    @Test
    void theOwnerReopensAFileThatHasBecomeReadOnly() throws Exception {
        Nfs41Client before = client(IDLE);
        assertThat(before.open("n", "file")).isZero();
        sh("chown 2001 vol/data/file; chmod 444 vol/data/file");
        restart();

        assertThat(returning(IDLE).reopen(before)).isZero();
        assertThat(client(RIVAL).open("n", "file")).as("NFS4ERR_ACCESS").isEqualTo(13);
    }

    @Test
    void aListThatWasRestoredFromABackupIsWrittenAgain() throws Exception {
        Path list = Path.of(host.state(), "nfs-holders");
        String earlier = Files.readString(list);
        holder();
        String current = Files.readString(list);

        Files.writeString(list, earlier);

        assertThat(current).isNotEqualTo(earlier);
        until(() -> Files.readString(list).equals(current));
    }

    /** A queued lock would conflict with the holder's remaining reclaims. */
    @Test
    void noLockIsQueuedOnAReservedFile() throws Exception {
        Nfs41Client before = holder();
        restart();
        Nfs41Client holder = returning(HOLDER);
        assertThat(holder.reclaim(before)).isZero();

        assertThat(version3.lockOrQueue("file")).isEqualTo(NlmClient.GRACE);
        assertThat(version3.lockOrQueue("other")).isZero();
        completeReclaim(holder);
        assertThat(version3.lockOrQueue("file")).as("NLM4_BLOCKED").isEqualTo(3);
    }

    @Test
    void aReservedFileIsNotRemovedUnderItsHolder() throws Exception {
        Nfs41Client before = holder();
        restart();
        Nfs41Client rival = client(RIVAL);
        assertThat(rival.remove("n", "file")).isEqualTo(Nfs41Client.GRACE);
        assertThat(rival.rename("n", "other", "file")).isEqualTo(Nfs41Client.GRACE);
        assertThat(rival.remove("n", "other")).isZero();
        Nfs41Client holder = returning(HOLDER);
        assertThat(holder.reclaim(before)).isZero();
        completeReclaim(holder);
        assertThat(rival.remove("n", "file")).isZero();
    }

    @Test
    void aShareReservationIsRecordedOnlyIfItsSenderHasAccess() throws Exception {
        Path list = Path.of(host.state(), "nfs-holders");
        String empty = Files.readString(list);
        assertThat(version3.reserveWithoutAccess()).isNotZero();
        assertThat(list).hasContent(empty);
        assertThat(version3.reserve("file")).isZero();
        assertThat(Files.readString(list)).contains("10.98.7.1");
    }
}
