package sfo.it.chaos;

import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Mount;
import sfo.it.cluster.client.NativeProgram;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;

/** Runs the test programs on two kernel clients, with default mount options. */
final class KernelPrograms {
    /** The pause between changes. It is long because each is flushed, and a long run must not fill the volume. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final Path locker;
    private final Map<KernelClient, Mount> nfs4 = new LinkedHashMap<>();
    private final List<RunningClient> onShares;
    private final KernelClient initiator;
    private final RunningClient onLun;

    KernelPrograms(Cluster cluster) {
        locker = NativeProgram.compile(cluster, KernelPrograms.class, "locker.c", "");
        KernelClient client = KernelClient.boot(cluster, 1);
        initiator = KernelClient.boot(cluster, 2);
        Mount mount = client.mount(Protocol.NFS4, "n");
        nfs4.put(client, mount);
        nfs4.put(initiator, initiator.mount(Protocol.NFS4, "n"));
        onShares = List.of(
                client.mount(Protocol.NFS3, "n").start(Program.APPEND, PAUSE),
                mount.start(Program.SQLITE, PAUSE),
                client.mount(Protocol.SMB, "s").start(Program.CREATE, PAUSE));
        onLun = initiator.mount(Protocol.ISCSI, "kernel").start(Program.APPEND, PAUSE);
    }

    /** The command lines of two clients that compete for one NFSv4 lock. */
    List<List<String>> lockers() {
        return nfs4.entrySet().stream()
                .map(client -> client.getKey()
                        .command(List.of(locker.toString(), client.getValue().path() + "/nfs/lock")))
                .toList();
    }

    /**
     * The programs that have completed no change since the given {@link System#nanoTime}. The LUN's program is
     * excluded, because its file system fails permanently when the volume fills up or an outage lasts two minutes.
     */
    List<String> waitingSince(long nanos) {
        return onShares.stream()
                .map(RunningClient::workload)
                .filter(program -> program.log().firstAfter(nanos).isEmpty())
                .map(program -> program.name()
                        + program.log().lastError().map(": "::concat).orElse(""))
                .toList();
    }

    /** The latest error of each program that has had one. */
    List<String> errors() {
        return Stream.concat(onShares.stream(), Stream.of(onLun))
                .map(RunningClient::workload)
                .flatMap(program -> program.log().lastError().map(error -> program.name() + ": " + error).stream())
                .toList();
    }

    /** Stops the programs, and records which of their acknowledged changes are missing. */
    void readBack(History history) {
        onShares.forEach(program -> readBack(history, program));
        // Reboot the initiator, so that the LUN's file system can be mounted again even if it had failed.
        initiator.cutPower();
        readBack(history, onLun);
    }

    private static void readBack(History history, RunningClient program) {
        long begin = System.currentTimeMillis();
        List<String> lost = program.verify().lost();
        history.add(
                begin,
                program.workload().name(),
                "verify",
                program.count() + " changes",
                String.join("; ", lost),
                lost.isEmpty());
    }
}
