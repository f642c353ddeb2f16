package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Mount;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.testing.LongTest;

/** Real programs on the kernel's clients, with default mounts. Their waits and errors are printed. */
@Tag("I4")
@LongTest
@Execution(ExecutionMode.CONCURRENT)
class KernelClientsIT extends Scenario {
    @Test
    void programsLoseNothingInAMoveBesideAnIdleAndADeadClient() {
        serve(realServers().volume("--size 256M"));
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size 64M");
        KernelClient busy = KernelClient.boot(cluster, 1);
        KernelClient.boot(cluster, 2).mount(Protocol.NFS4, "n");
        KernelClient dead = KernelClient.boot(cluster, 3);
        RunningClient interrupted = dead.mount(Protocol.NFS4, "n").start(Program.APPEND);
        Mount nfs3 = busy.mount(Protocol.NFS3, "n");
        Mount smb = busy.mount(Protocol.SMB, "s");
        List<RunningClient> errorFree = new ArrayList<>(start(nfs3, Program.CREATE, Program.APPEND));
        errorFree.addAll(start(busy.mount(Protocol.ISCSI, "vm"), Program.SQLITE, Program.COPY));
        errorFree.addAll(start(busy.mount(Protocol.NFS4, "n"), Program.values()));
        // The following programs are allowed to report errors, but must resume and lose no data.
        List<RunningClient> all = new ArrayList<>(start(smb, Program.CREATE, Program.APPEND, Program.COPY));
        all.add(nfs3.start(Program.SQLITE));
        all.addAll(errorFree);
        cluster.awaitReady(a);
        dead.cutPower();

        long since = System.nanoTime();
        b.sfo.must("move demo --to b -y");
        for (RunningClient program : all) {
            program.awaitWrite();
            System.out.println(program.report(since));
            program.assertNothingLost();
        }

        assertThat(errorFree).flatMap(program -> program.errors(since)).isEmpty();
        interrupted.assertNothingLost();
    }

    /**
     * The negative control: damages data on the server, and expects the checks to detect it. The damage keeps each
     * file's size and time, so a check that read from a client's cache would miss it.
     */
    @Test
    void damageOnTheServerIsFoundForEveryProgramAndProtocol() {
        serve(realServers());
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size 16M");
        KernelClient client = KernelClient.boot(cluster, 1);
        List<RunningClient> all = Stream.of(
                        start(client.mount(Protocol.NFS3, "n"), Program.APPEND),
                        start(client.mount(Protocol.SMB, "s"), Program.APPEND),
                        start(client.mount(Protocol.ISCSI, "vm"), Program.COPY),
                        start(client.mount(Protocol.NFS4, "n"), Program.values()))
                .flatMap(List::stream)
                .toList();
        all.forEach(RunningClient::assertNothingLost);

        a.sh("""
                cd %s
                for file in $(find data/k1-* -type f -name 1 -o -name records -o -type f -path '*/objects/*'); do
                    touch -r $file /run/time
                    printf xx | dd of=$file conv=notrunc
                    touch -r /run/time $file
                done
                lun=$(find . -type f -size 16M -print -quit)
                for offset in $(grep -abx 12345 $lun | cut -d: -f1); do
                    printf xx | dd of=$lun bs=1 seek=$offset conv=notrunc,fsync
                done
                """.formatted(TANK));

        assertThat(all)
                .allSatisfy(program -> assertThat(program.verify().lost())
                        .as(program.workload().name())
                        .anyMatch(loss -> loss.contains("change 1 ")));
    }

    private static List<RunningClient> start(Mount mount, Program... programs) {
        return Stream.of(programs).map(mount::start).toList();
    }
}
