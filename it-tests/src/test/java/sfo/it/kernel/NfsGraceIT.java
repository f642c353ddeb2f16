package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Mount;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.it.cluster.machine.LeaseModules;
import sfo.testing.LongTest;

/** Programs on kernel NFS clients, beside idle and dead clients. Their waits are printed. */
@LongTest
class NfsGraceIT extends Scenario {
    private final List<RunningClient> programs = new ArrayList<>();

    @Test
    void ganeshaWaitsOnlyForLockHolders() {
        serve(realServers().volume("--size 256M"));
        waitsOnlyForLockHolders(Program.CREATE, Program.SQLITE, Program.GIT);
    }

    @Test
    void theKernelServerWaitsOnlyForLockHolders() {
        serve(Machines.withDisks(64)
                .tools("exportfs")
                .beforeStart(LeaseModules::install)
                .beforeStart(machines ->
                        ManualDrbd.create(machines, machines.home().disk().device())));
        a.sfo.must("group set demo --kernel nfs");
        a.sfo.must("cdp create demo/tank --drbd r0 --size 60M");
        a.sfo.must("share create demo n --nfs --volume tank --path data --client 10.77.0.0/24");
        waitsOnlyForLockHolders(Program.CREATE, Program.SQLITE);
    }

    private void waitsOnlyForLockHolders(Program... running) {
        KernelClient busy = KernelClient.boot(cluster, 1);
        KernelClient other = KernelClient.boot(cluster, 2);
        Mount v3 = busy.mount(Protocol.NFS3, "n");
        Mount v4 = busy.mount(Protocol.NFS4, "n");
        for (Program program : running) {
            programs.addAll(List.of(v3.start(program), v4.start(program)));
        }
        busy.sh("exec 9>>" + v3.path() + "/locked3; flock 9; setsid -f sleep infinity >/dev/null 2>&1");
        HeldLock held = new HeldLock(busy, Cluster.ADDRESS);
        other.mount(Protocol.NFS4, "n");

        withoutErrors("changes of exports", () -> {
            a.sfo.must("share set demo n --client 10.77.0.0/25");
            a.sfo.must("share create demo m --nfs --volume tank --client 10.77.0.0/24");
            a.sfo.must("share set demo m --read-only");
        });
        withoutErrors("another export's new path and removal", () -> {
            a.sfo.must("share set demo m --mount-path /moved");
            a.sfo.must("share destroy demo m -y");
        });
        withoutErrors("a restart", () -> a.sfo.must("group set demo --nfs-lease 180"));
        withoutErrors("a move beside an idle client", () -> {
            b.sfo.whenReady("move demo --to b -y");
            assertThat(awaited(b)).doesNotContain("nfs-client:10.77.0.62");
        });

        other.sh("exec 9>>" + other.mount(Protocol.NFS4, "n").path()
                + "/locked4; flock 9; setsid -f sleep infinity >/dev/null 2>&1");
        other.cutPower();
        cluster.awaitReady(b);
        assertThat(a.sfo.must("move demo --to a --dry-run").json().findValuesAsText("resource"))
                .contains("nfs-client:10.77.0.62");
        observe("a power cut beside a dead lock holder", () -> {
            cluster.failOverTo(a);
            Wait.until("only the dead client is awaited", () -> awaited(a), List.of("nfs-client:10.77.0.62")::equals);
            assertThat(busy.succeeds("timeout -s KILL 2 sh -c 'flock -n 9 9>>" + v4.path() + "/locked4'"))
                    .isFalse();
            a.sfo.must("share end-grace demo -y");
            assertThat(awaited(a)).isEmpty();
        });
        busy.sh("flock -n 9 9>>" + v4.path() + "/locked4");
        assertThat(busy.sh("flock -n -E 77 9 9>>" + v4.path() + "/locked3 || echo $?"))
                .isEqualTo("77\n");
        held.assertHeld();
        programs.forEach(RunningClient::assertNothingLost);
    }

    private void withoutErrors(String event, Runnable action) {
        assertThat(observe(event, action)).as(event).isEmpty();
    }

    /**
     * Runs an action, and returns the errors that the programs saw since it began. For example, removing a file can
     * fail if the server dies before its reply is sent.
     */
    private List<String> observe(String event, Runnable action) {
        long since = System.nanoTime();
        action.run();
        for (RunningClient program : programs) {
            program.awaitWrite();
            System.out.println(event + ": " + program.report(since));
        }
        return programs.stream()
                .flatMap(program -> program.errors(since).stream())
                .toList();
    }

    private static List<String> awaited(Node active) {
        return active.sfo.status().group().path("reasons").findValuesAsText("resource").stream()
                .filter(resource -> resource.startsWith("nfs-client:"))
                .toList();
    }
}
