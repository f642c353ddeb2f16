package sfo.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.client.Applications;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Mount;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.it.harness.Reply;

/** The shares of the application benchmark, with a busy, an idle and a dead kernel client. */
final class ApplicationClients {
    private static final List<Program> PROGRAMS =
            List.of(Program.CREATE, Program.SQLITE, Program.GIT, Program.LARGE_COPY);
    /** The pause between a program's operations, which keeps its own load out of the figures. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private record Running(String name, boolean survivesFaults, RunningClient client) {}

    final Applications applications = new Applications();
    private final List<Running> running = new ArrayList<>();
    private final List<String> smbShares = new ArrayList<>(List.of("docs"));
    private final KernelClient busy;
    private final KernelClient idle;
    private final KernelClient dead;
    private final List<Mount> idleMounts;

    /** Creates the shares on the volume, and starts the programs. */
    ApplicationClients(Cluster cluster) {
        Node a = cluster.home();
        a.sh("cd " + Cluster.TANK + "/data; mkdir -m 777 export docs continuous");
        a.sfo.must("share create demo export --nfs --path data/export --client 10.77.0.0/24");
        a.sfo.must("share create demo docs --smb --guest --path data/docs");
        createContinuousShareIfSupported(a);
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size 192M");
        busy = KernelClient.boot(cluster, 1);
        // Clients with consecutive numbers run on different processors, so the repeated boots do not compete with the
        // programs.
        dead = KernelClient.boot(cluster, 2);
        idle = KernelClient.boot(cluster, 3);
        idleMounts = mountShares(idle);

        Map<String, Mount> mounts = new LinkedHashMap<>();
        mounts.put("NFSv3", busy.mount(Protocol.NFS3, "export"));
        mounts.put("NFSv4.2", busy.mount(Protocol.NFS4, "export"));
        mounts.put("iSCSI", busy.mount(Protocol.ISCSI, "vm"));
        mounts.forEach((label, mount) -> start(label, true, program -> mount));
        startOnSmb("SMB", false, "docs");
        if (smbShares.contains("continuous")) {
            // Use a hard mount, because a soft mount gives up after 10 s and does not retry requests.
            startOnSmb("continuous SMB", true, "continuous", "hard");
        }
        renewIdleAndDeadClients();
    }

    private void createContinuousShareIfSupported(Node active) {
        Reply reply = active.sfo.run("share create demo continuous --smb --guest --continuous --path data/continuous");
        if (reply.exit() == 0) {
            smbShares.add("continuous");
        } else {
            assertThat(reply.codes()).as("%s", reply).contains("ADAPTER-LACKS");
            System.out.println("No continuous share is measured, because this system's Samba does not support it.");
        }
    }

    /**
     * Starts the programs on an SMB share. SQLite gets a mount with nobrl, without which the cifs client refuses to
     * convert a read lock into a write lock.
     */
    private void startOnSmb(String label, boolean survivesFaults, String share, String... options) {
        Mount mount = busy.mount(Protocol.SMB, share, options);
        Mount localLocks = busy.mount(
                Protocol.SMB,
                share,
                Stream.concat(Stream.of(options), Stream.of("nobrl")).toArray(String[]::new));
        start(label, survivesFaults, program -> program == Program.SQLITE ? localLocks : mount);
    }

    private void start(String label, boolean survivesFaults, Function<Program, Mount> mount) {
        for (Program program : PROGRAMS) {
            RunningClient client = applications.add(mount.apply(program).start(program, PAUSE));
            running.add(new Running(label + " " + program, survivesFaults, client));
        }
    }

    private static List<Mount> mountShares(KernelClient client) {
        return List.of(client.mount(Protocol.NFS4, "export"), client.mount(Protocol.SMB, "docs"));
    }

    /**
     * Makes the idle and the dead client write files, so that the servers know both and their leases are fresh. Then
     * cuts the dead client's power.
     */
    void renewIdleAndDeadClients() {
        dead.switchOn();
        writeFiles(dead, mountShares(dead));
        writeFiles(idle, idleMounts);
        dead.cutPower();
    }

    private static void writeFiles(KernelClient client, List<Mount> mounts) {
        for (Mount mount : mounts) {
            client.sh("echo hello >%s/%s-%d".formatted(mount.path(), client, System.nanoTime()));
        }
    }

    /** Changes settings of the shares in use, without affecting these clients' access. */
    void changeShares(Node active) {
        smbShares.forEach(share -> active.sfo.must("share set demo " + share + " --option comment=Documents"));
        active.sfo.must("share set demo export --client 10.77.0.0/24 --client 10.76.0.0/24");
    }

    /** @param since a value of {@link System#nanoTime} */
    List<Impact.OnProgram> results(long since) {
        return running.stream()
                .map(program -> new Impact.OnProgram(
                        program.name,
                        program.survivesFaults,
                        program.client.longestWait(since).toMillis() / 1e3,
                        program.client.errors(since)))
                .toList();
    }

    /** Also checks that the idle client's mounts still work. */
    void assertNothingLost() {
        applications.assertNothingLost();
        writeFiles(idle, idleMounts);
    }
}
