package sfo.it.bench.pacemaker;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ObjDoubleConsumer;
import java.util.stream.Stream;
import sfo.it.bench.Benchmark;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Fault;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.client.Applications;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Mount;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;

/** One contender's turn on new machines. Only clients and the kernel are observed, so all contenders are measured alike. */
final class Turn {
    static final int DISK_MEBIBYTES = 544;
    private static final Duration PAUSE = Duration.ofMillis(500);
    private static final String IDLE = """
            ticks() { awk '/^cpu / { print $5 + $6 }' /proc/stat; }
            before=$(ticks); sleep 20; echo $((100 - ($(ticks) - before) / 20))
            """;
    /** Polls in one process, because starting more would slow the contender down. */
    private static final String AWAIT_MIRROR =
            "select undef, undef, undef, 0.2 until open(STATE, '/proc/drbd') and grep /$ARGV[0]/, <STATE>";

    private static final String MEMORY =
            "awk '/^(AnonPages|Mapped):/ { sum += $2 } END { print sum / 1024 }' /proc/meminfo";

    private final Cluster cluster;
    private final Contender contender;
    private final int mebibytes;
    private final ObjDoubleConsumer<String> results;
    private final KernelClient client;
    private final Applications applications = new Applications();
    private final Map<Protocol, List<RunningClient>> programs = new EnumMap<>(Protocol.class);

    Turn(Cluster cluster, Contender contender, int mebibytes, ObjDoubleConsumer<String> results) {
        this.cluster = cluster;
        this.contender = contender;
        this.mebibytes = mebibytes;
        this.results = results;
        client = KernelClient.boot(cluster, 1);
    }

    void outages() {
        Node first = contender.awaitReady();
        results.accept("idle active machine, % of its processor", Double.parseDouble(first.sh(IDLE)));
        results.accept("idle active machine, MiB in processes", Double.parseDouble(first.sh(MEMORY)));
        start(Protocol.NFS4, "export");
        // Without nobrl, the cifs client refuses SQLite's lock conversions.
        start(Protocol.SMB, "docs", "nobrl");
        start(Protocol.ISCSI, "vm");
        observe("move", active -> contender.move(active, cluster.peerOf(active)));
        observe("failback", active -> contender.failBack(active, cluster.peerOf(active)));
        observe("power cut", Fault.POWER_CUT);
        observe("isolation", Fault.ISOLATED);
        observe("hung iSCSI server", active -> {
            Fault.ISCSI_SERVER_HUNG.inject(cluster, active);
            // The repair can stall the other protocols too, so the last wait for them must begin after it.
            applications.awaitChanges();
        });
        observe("dead disk", Fault.DISK_DEAD);
        List<String> lost = programs.values().stream()
                .flatMap(List::stream)
                .flatMap(program -> program.verify().lost().stream())
                .toList();
        results.accept("acknowledged changes lost", lost.size());
        lost.stream().limit(10).forEach(System.err::println);
        if (contender instanceof Product) {
            assertThat(lost).isEmpty();
        }
    }

    private void start(Protocol protocol, String share, String... options) {
        Mount mount = client.mount(protocol, share, options);
        programs.put(
                protocol,
                Stream.of(Program.CREATE, Program.SQLITE)
                        .map(program -> applications.add(mount.start(program, PAUSE)))
                        .toList());
    }

    /** Lasts until the peer has taken over. After a dead disk, clients are served from the replica until then. */
    private void observe(String event, Fault fault) {
        observe(event, active -> {
            fault.inject(cluster, active);
            awaitMirror(cluster.peerOf(active), "ro:Primary/");
        });
    }

    private void observe(String event, Consumer<Node> cause) {
        Node active = repair();
        applications.awaitChanges();
        long since = System.nanoTime();
        applications.observe(event + " at " + Instant.now(), System.err::println, () -> cause.accept(active));
        programs.forEach((protocol, running) -> results.accept(
                event + ", " + protocol + ", longest wait in s",
                running.stream()
                                .mapToLong(program -> program.longestWait(since).toMillis())
                                .max()
                                .orElseThrow()
                        / 1e3));
        results.accept(
                event + ", errors",
                programs.values().stream()
                        .flatMap(List::stream)
                        .mapToInt(program -> program.errors(since).size())
                        .sum());
    }

    /** Ends the last fault and all that follows from it. Returns the member that serves. */
    private Node repair() {
        cluster.network().heal();
        for (Node member : cluster.members()) {
            if (!member.hasPower()) {
                member.boot();
                contender.rejoin(member);
            }
        }
        Node active = contender.awaitReady();
        awaitMirror(active, "cs:Connected .*ds:UpToDate/UpToDate");
        return active;
    }

    private static void awaitMirror(Node member, String state) {
        member.output("perl", "-e", AWAIT_MIRROR, state);
    }

    /** Returns the seconds that a large write takes. */
    private double write(Mount mount) {
        return Workloads.seconds(client, mount, Workloads.WRITE);
    }

    /** Times the return of a member that lost its power while it served, from the end of its boot. */
    void recovery() {
        Node active = repair();
        Node survivor = cluster.peerOf(active);
        Mount mount = client.mount(Protocol.NFS4, "export");
        write(mount);
        active.cutPower();
        write(mount);
        active.boot();
        results.accept(
                mebibytes + " MiB, s until both copies are current",
                Benchmark.millis(() -> {
                            contender.rejoin(active);
                            awaitMirror(survivor, "ds:UpToDate/UpToDate");
                        })
                        / 1e3);
        // The comparison of the small volume is too short to measure.
        if (contender instanceof Product && mebibytes > DISK_MEBIBYTES) {
            awaitMirror(survivor, "cs:Verify");
            List<Double> during = new ArrayList<>();
            while (during.size() < 8 && survivor.succeeds("grep -q cs:Verify /proc/drbd")) {
                during.add(write(mount));
            }
            repair();
            List<Double> after = during.stream().map(any -> write(mount)).toList();
            results.accept(
                    "speed during the full comparison, of normal",
                    Ratio.of(after, during).mean());
        }
    }
}
