package sfo.it.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Fault;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.Status;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.Pings;
import sfo.it.cluster.machine.LeaseModules;
import sfo.it.cluster.machine.UserModeLinux;
import sfo.protocol.model.Engine;

/** Measures how faults and routine operations affect programs on kernel clients. Uses the manual's production setup. */
final class ApplicationBenchmark {
    private static final int VOLUME_MEBIBYTES = 896;
    private static final Duration UNDISTURBED = Duration.ofSeconds(10);
    private static final Path LOGS = UserModeLinux.TARGET.resolve("bench");

    private final Cluster cluster;
    private final ApplicationClients clients;
    private final Pings pings;

    private ApplicationBenchmark(Cluster cluster) {
        this.cluster = cluster;
        cluster.home()
                .sfo
                .must("cdp create demo/tank --size %dM --engine %s --backing a=%s --backing b=%s"
                        .formatted(
                                VOLUME_MEBIBYTES,
                                cluster.spec.engine().word(),
                                cluster.home().disk().device(),
                                cluster.node("b").disk().device()));
        clients = new ApplicationClients(cluster);
        pings = new Pings(cluster);
    }

    /** Runs the benchmark and prints the results, even if a run fails. */
    static void measure(Benchmark bench, Engine engine, Set<Disruption> selected) {
        Set<Disruption> events = EnumSet.of(Disruption.NONE);
        events.addAll(selected);
        ImpactTable table = new ImpactTable();
        try {
            bench.repeat(
                    "applications",
                    run -> run(engine, events, impact -> {
                        table.add(impact);
                        addFigures(bench, impact);
                    }));
        } finally {
            table.lines().forEach(System.out::println);
        }
        System.out.println("No acknowledged change was lost. The agents' logs are in " + LOGS);
    }

    private static void run(Engine engine, Set<Disruption> events, Consumer<Impact> results) {
        ClusterSpec spec = ClusterSpec.needing(Need.REAL_SERVERS)
                .tools("linux.uml", "gcc", "git", "sqlite3", "tgtd", "iscsiadm", "mount.nfs", "mount.cifs")
                .automatic()
                .engine(engine)
                .disks(VOLUME_MEBIBYTES + 16)
                .withoutVolume()
                .beforeStart(LeaseModules::install);
        try (Cluster cluster = spec.serve()) {
            cluster.closeAtEnd(() -> keepLogs(cluster));
            ApplicationBenchmark benchmark = new ApplicationBenchmark(cluster);
            events.forEach(event -> results.accept(benchmark.observe(event)));
            benchmark.clients.assertNothingLost();
        }
    }

    private static void keepLogs(Cluster cluster) throws IOException {
        for (Node node : cluster.nodes()) {
            Files.writeString(Files.createDirectories(LOGS).resolve(node + ".log"), node.log());
        }
    }

    private static void addFigures(Benchmark bench, Impact impact) {
        bench.add(impact.event() + ": address outage", "s", impact.addressOutage(), 0);
        bench.add(impact.event() + ": misses", "", impact.misses().size(), 0);
        for (Impact.OnProgram program : impact.programs()) {
            String name = impact.event() + ": " + program.name();
            bench.add(name + ", longest wait", "s", program.longestWait(), 0);
            bench.add(name + ", errors", "", program.errors().size(), 0);
        }
    }

    private Impact observe(Disruption event) {
        Node active = prepare(event);
        System.err.println(Instant.now() + " " + event + " begins, with " + active + " active");
        long since = System.nanoTime();
        clients.applications.observe(event.toString(), System.err::println, () -> cause(event, active));
        double outage = pings.outage(since) / 1e3;
        System.err.printf(Locale.ROOT, "  address outage %.1f s%n", outage);
        return new Impact(event, outage, clients.results(since));
    }

    /**
     * Prepares for the event, waits until the group is ready and the programs have recovered, and returns the active
     * appliance.
     */
    private Node prepare(Disruption event) {
        Node active = awaitReady();
        if (event == Disruption.UNDO && active.equals(cluster.home())) {
            cause(Disruption.MOVE, active);
            active = awaitReady();
        }
        if (event.movesTheGroup()) {
            clients.renewIdleAndDeadClients();
        }
        clients.applications.awaitChanges();
        return active;
    }

    private Node awaitReady() {
        cluster.start();
        Node active = Wait.until("the group is served", cluster::active, Optional::isPresent)
                .orElseThrow();
        cluster.awaitReady(active);
        active.sfo.await("the replica vote is in force", Status::holdsWrites);
        cluster.nodes()
                .forEach(node -> node.sfo.await(
                        "the lease has its usual length",
                        status -> !status.codes().contains("LEASE-EXTENDED")));
        return active;
    }

    private void cause(Disruption event, Node active) {
        Node standby = cluster.peerOf(active);
        switch (event) {
            case NONE -> Benchmark.sleep(UNDISTURBED);
            case SHARE_CHANGE -> clients.changeShares(active);
            case UPGRADE ->
                List.of(cluster.node(Cluster.WITNESS), standby, active).forEach(this::restartAgent);
            case POWER_CUT -> Fault.POWER_CUT.inject(cluster, active);
            case UNDO -> active.sfo.whenReady("undo demo");
            case MOVE -> active.sfo.whenReady("move demo --to " + standby);
            case DEAD_DISK -> Fault.DISK_DEAD.inject(cluster, active);
        }
        if (event.isFault()) {
            standby.sfo.awaitServing();
        }
    }

    /** Restarts the agent, as a package upgrade does. */
    private void restartAgent(Node node) {
        node.stopAgent();
        node.start();
        awaitReady();
    }
}
