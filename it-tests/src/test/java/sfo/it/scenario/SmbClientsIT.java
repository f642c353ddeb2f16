package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.Applications;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Mount;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.testing.LongTest;

/** Programs that do continuous I/O must see no errors, with default cifs mount options and ordinary shares. */
@LongTest
class SmbClientsIT extends Scenario {

    private final Applications applications = new Applications();
    private List<RunningClient> programs = List.of();

    @Test
    void inMovesUndosAndChanges() {
        serve(realServers().volume("--size 256M").beforeStart(HostFiles::separateEtc));
        a.sfo.must("share create demo d --smb --guest --path d --create-directories");
        KernelClient client = KernelClient.boot(cluster, 1);
        Mount guest = client.mount(Protocol.SMB, "d", "guest");
        Mount withoutLeases = client.mount(Protocol.SMB, "s", "nosharesock");
        programs = List.of(
                guest.start(Program.GIT, Duration.ZERO),
                guest.start(Program.CREATE, Duration.ZERO),
                guest.start(Program.APPEND),
                guest.start(Program.COPY),
                withoutLeases.start(Program.CREATE, Duration.ZERO));
        programs.forEach(applications::add);
        // Prints a line for each round, until the file stop exists. Some of its phases write no data.
        client.spawn("""
                mkdir -p /run/tree/a /run/tree/b; cd /run/tree; seq 3000 | tee a/1 a/2 b/1 b/2 >top; tar -cf /run/tar .
                cd %s
                until [ -e /run/stop ]; do
                    mkdir one && tar -C one -oxf /run/tar && cp -r one two && diff -r two /run/tree && rm -r one two && echo ok || break
                done >/run/rounds 2>&1
                touch /run/stopped
                """.formatted(guest.path()));
        long since = System.nanoTime();

        run(a, "share set demo d --option comment=Documents");
        assertThat(client.sh("cat /proc/fs/cifs/Stats")).contains("\n0 session 0 share reconnects");
        run(a, "share set demo d --option", "veto files=/core/");
        for (int round = 0; round < 2; round++) {
            cluster.awaitReady(a);
            run(b, "move demo --to b");
            cluster.awaitReady(b);
            run(b, "undo demo");
        }

        client.sh("touch /run/stop");
        until("the last round ends", () -> client.succeeds("test -e /run/stopped"));
        assertThat(client.sh("cat /run/rounds").lines()).containsOnly("ok");
        assertThat(programs).flatMap(program -> program.errors(since)).isEmpty();
        applications.assertNothingLost();

        RunningClient revoked = guest.start(Program.APPEND);
        a.sfo.must("share set demo d --read-only");
        String sizes = "stat -c %s " + TANK + "/d/*/records";
        String atRevocation = a.sh(sizes);
        until("the open file rejects writes", () -> !revoked.errors(since).isEmpty());
        assertThat(a.sh(sizes)).isEqualTo(atRevocation);
    }

    private void run(Node node, String command, String... arguments) {
        applications.observe(command, System.out::println, () -> {
            node.sfo.must(command, arguments);
            programs.forEach(RunningClient::awaitWrite);
        });
    }
}
