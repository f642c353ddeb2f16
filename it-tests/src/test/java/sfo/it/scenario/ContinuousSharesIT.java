package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.Applications;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Mount;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.ops.share.smb.PersistentHandles;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/** The kernel's client keeps its open files and locks on a continuous share. Needs Samba 4.25. */
@LongTest
class ContinuousSharesIT extends Scenario {
    private final Applications applications = new Applications();

    @Test
    void onTheBuiltInMirror() {
        survivesAMoveAnUndoAndAPowerCut(realServers());
    }

    @Test
    void onDrbd() {
        survivesAMoveAnUndoAndAPowerCut(realServers().engine(Engine.DRBD));
    }

    private void survivesAMoveAnUndoAndAPowerCut(ClusterSpec spec) {
        assumeThat(PersistentHandles.lacks()).isEmpty();
        serve(spec.beforeStart(HostFiles::separateEtc));
        a.sfo.expect(2, "share set demo s --continuous");
        a.sfo.must("share create demo vm --smb --guest --continuous --path vm --create-directories");
        KernelClient client = KernelClient.boot(cluster, 1);
        Mount mount = client.mount(Protocol.SMB, "vm", "hard");
        String rival = "perl -MFcntl=:flock -e 'flock STDOUT, LOCK_EX | LOCK_NB or exit 9' >>"
                + client.mount(Protocol.SMB, "vm", "hard", "nosharesock").path() + "/locked";
        client.spawn("exec 3>>" + mount.path() + "/locked; flock 3 && echo $$ >/run/holder && exec sleep infinity");
        until("the file is locked", () -> client.succeeds("test -s /run/holder"));
        String handle = handleOfLockedFile(client);
        Runnable assertKept = () -> {
            assertThat(client.exec("sh", "-c", rival).exit()).isEqualTo(9);
            assertThat(handleOfLockedFile(client)).isEqualTo(handle);
        };
        assertKept.run();
        List<RunningClient> programs = Stream.of(Program.APPEND, Program.CREATE, Program.GIT)
                .map(mount::start)
                .map(applications::add)
                .toList();
        long since = System.nanoTime();

        cluster.awaitReady(a);
        applications.observe("a move", System.out::println, () -> b.sfo.must("move demo --to b"));
        assertKept.run();
        cluster.awaitReady(b);
        applications.observe("an undo", System.out::println, () -> b.sfo.must("undo demo"));
        assertKept.run();
        assertThat(programs).flatMap(program -> program.errors(since)).isEmpty();

        // Errors are allowed from here on: the client cannot retry every kind of request that a power cut interrupts.
        cluster.awaitReady(a);
        applications.observe("a power cut", System.out::println, () -> cluster.failOverTo(b));
        assertKept.run();
        applications.assertNothingLost();
        client.sh("kill $(cat /run/holder)");
        until("the rival gets the lock", () -> client.succeeds(rival));
    }

    /** The persistent part of the locked file's SMB file ID. It would change if the client had reopened the file. */
    private static String handleOfLockedFile(KernelClient client) {
        String handle = client.sh("awk -v pid=$(cat /run/holder) '$6 == pid { print $3 }' /proc/fs/cifs/open_files")
                .strip();
        assertThat(handle).startsWith("0x");
        return handle;
    }
}
