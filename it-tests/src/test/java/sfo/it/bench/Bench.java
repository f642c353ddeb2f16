package sfo.it.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.it.bench.pacemaker.Comparison;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.Shell;
import sfo.protocol.json.Json;
import sfo.protocol.model.Engine;

/** Measures the product from outside: complete commands, real clients and an idle agent. */
@Command(
        name = "bench",
        description = "Runs the demo several times, then an idle pair; prints medians beside their limits.",
        mixinStandardHelpOptions = true,
        exitCodeList = {"0:all measured", "1:a run failed or lost a write", "2:invalid arguments"})
public final class Bench implements Callable<Integer> {

    private static final String SLOW_DISK_MODES =
            "--shares, --disks, --clients, --large-copy, --tickle, --moves, --automatic, --load or --faults";

    private enum Mode {
        namespaces,
        embedded
    }

    @Option(names = "--mode", description = "namespaces (default; needs root) or embedded")
    private Mode mode = Mode.namespaces;

    @Option(
            names = "--runs",
            description = "how often each thing is measured; 5 by default, 3 with --clients, and 1 with --applications")
    private Optional<Integer> runs = Optional.empty();

    @Option(names = "--json", paramLabel = "FILE", description = "the figures as JSON, with each run")
    private @Nullable Path json;

    @Option(
            names = "--pacemaker",
            arity = "0..1",
            split = ",",
            paramLabel = "PART",
            fallbackValue = "outages,stock,recovery,workloads",
            description =
                    "instead: a comparison with Pacemaker and DRBD on equal machines: ${COMPLETION-CANDIDATES}; all by default")
    private Set<Comparison.Part> pacemaker = EnumSet.noneOf(Comparison.Part.class);

    @Option(
            names = "--applications",
            description =
                    "instead: the waits and errors of real programs on kernel NFS, SMB and iSCSI clients, in faults and routine work")
    private boolean applications;

    @Option(
            names = "--events",
            split = ",",
            paramLabel = "EVENT",
            description = "for --applications: ${COMPLETION-CANDIDATES}; all by default")
    private Set<Disruption> events = EnumSet.noneOf(Disruption.class);

    @Option(
            names = "--engine",
            paramLabel = "ENGINE",
            description =
                    "for --applications, --clients, --load and --against: builtin (default), in namespaces, or drbd, on machines")
    private Optional<Engine> engine = Optional.empty();

    @Option(
            names = "--shares",
            split = ",",
            paramLabel = "N",
            description =
                    "instead, and always in namespaces: failovers of groups with so many shares, half of them NFS and half"
                            + " SMB, and a tenth as many disks; beside keepalived at 1, if that is installed")
    private List<Integer> shares = List.of();

    @Option(
            names = "--disks",
            description =
                    "instead, and always in namespaces: the same work on the mirror and on a plain file, and SMB, NFS"
                            + " and iSCSI transfers; needs fio")
    private boolean disks;

    @Option(
            names = "--clients",
            description =
                    "instead: times and flush counts of SMB, NFS and iSCSI workloads with strict and client durability, beside plain servers")
    private boolean clients;

    @Option(
            names = "--tunnel",
            description =
                    "for --pacemaker workloads: encrypt the groups' DRBD with WireGuard; the baseline stays unencrypted")
    private boolean tunnel;

    @Option(
            names = "--btrfs",
            description = "for --clients: compare ext4 with btrfs, instead of the two durability modes")
    private boolean btrfs;

    @Option(
            names = "--office",
            description = "for --clients: compare plain shares on btrfs with a quota and with an audit")
    private boolean office;

    @Option(
            names = "--workloads",
            paramLabel = "REGEX",
            description = "for --clients: only those whose names match, such as 'smb create'")
    private Optional<Pattern> workloads = Optional.empty();

    @Option(
            names = "--large-copy",
            description =
                    "instead, and always in namespaces: the wait of an SMB mkdir and the pause of a move during a large NFS copy")
    private boolean largeCopy;

    @Option(
            names = "--scale",
            split = ",",
            paramLabel = "SIZE=GIB",
            description =
                    "instead, once, in namespaces: creation, a reboot and the return after a power cut, for a volume of"
                            + " SIZE with GIB gibibytes of data, such as 3G=2,2T=0; needs fio")
    private Map<String, Integer> scale = new LinkedHashMap<>();

    @Option(
            names = "--groups",
            paramLabel = "N",
            description =
                    "instead, and always in namespaces: the processor time of N idle groups, and their automatic failovers")
    private Optional<Integer> groups = Optional.empty();

    @Option(
            names = "--daily",
            split = ",",
            paramLabel = "SCALE",
            description =
                    "instead, and always in namespaces: commands, HTTP routes, dashboard pages and copies, with SCALE times"
                            + " 20 shares, 25 users, 30 snapshots and 10,000 files")
    private List<Integer> daily = List.of();

    @Option(names = "--journal", description = "instead, once, in namespaces: the start of an agent after 10,000 edits")
    private boolean journal;

    @Option(
            names = "--tickle",
            description =
                    "instead, and always in namespaces: how soon a client is back with its old connection reset, and without")
    private boolean tickle;

    @Option(
            names = "--moves",
            description = "instead, and always in namespaces: a client's pause in a move and in an undo")
    private boolean moves;

    @Option(
            names = "--monitoring",
            description = "instead, and always in namespaces: the memory that HTTP costs, and the delay of an alert")
    private boolean monitoring;

    @Option(
            names = "--automatic",
            description =
                    "instead, and always in namespaces: power cut to first I/O with automatic failover, beside keepalived; needs fence_dummy")
    private boolean automatic;

    @Option(
            names = "--load",
            paramLabel = "MINUTES",
            description =
                    "instead, once: counts needless failovers, repairs and pauses under heavy load, for this long with each of three leases")
    private int load;

    @Option(
            names = "--faults",
            description =
                    "instead, and always in namespaces: a client's outage when a disk, daemon or link of the active appliance fails; needs nbdfuse")
    private boolean faults;

    @Option(
            names = "--against",
            paramLabel = "DIR",
            description =
                    "instead: the takeovers of this checkout and of the one built in DIR, in turns, with --shares or one share; see build-release")
    private @Nullable Path against;

    @Option(
            names = "--slow-disks",
            description =
                    "put each appliance's journal and volumes on a disk that takes 8 ms for a flush, and count the flushes; for "
                            + SLOW_DISK_MODES)
    private boolean slowDisks;

    private Bench() {}

    public static void main(String[] args) {
        System.exit(new CommandLine(new Bench())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }

    @Override
    public Integer call() {
        Optional<String> problem = invalidOptions();
        if (problem.isPresent()) {
            System.err.println("bench: " + problem.get());
            return 2;
        }
        try {
            if (!clients && !largeCopy) {
                Shell.LOCAL.output("agent/bin/sfo-archive"); // Build the class archive, as an installation does.
            }
            Benchmark bench = new Benchmark(runs(), slowDisks);
            measure(bench);
            report(bench.figures());
            return 0;
        } catch (IOException | RuntimeException | AssertionError e) {
            System.err.println("bench: " + e.getMessage());
            Stream.of(e.getSuppressed()).forEach(log -> System.err.println(log.getMessage()));
            return 1;
        }
    }

    private int runs() {
        return runs.orElse(applications ? 1 : clients ? 3 : 5);
    }

    private Optional<String> invalidOptions() {
        if (runs() < 1) {
            return Optional.of("--runs " + runs() + ": expected 1 or more");
        }
        if (groups.filter(count -> count < 1 || count > GroupsBenchmark.MAX_GROUPS)
                .isPresent()) {
            return Optional.of("--groups " + groups.orElseThrow() + ": expected 1 to " + GroupsBenchmark.MAX_GROUPS);
        }
        if (slowDisks && !supportsSlowDisks()) {
            return Optional.of("--slow-disks: expected together with " + SLOW_DISK_MODES);
        }
        if (!applications && !events.isEmpty()) {
            return Optional.of("--events: expected together with --applications");
        }
        if (!applications && !clients && load == 0 && against == null && engine.isPresent()) {
            return Optional.of("--engine: expected together with --applications, --clients, --load or --against");
        }
        if (btrfs && !clients) {
            return Optional.of("--btrfs: expected together with --clients");
        }
        if (office && (!clients || btrfs)) {
            return Optional.of("--office: expected together with --clients, and without --btrfs");
        }
        if (tunnel && !pacemaker.contains(Comparison.Part.workloads)) {
            return Optional.of("--tunnel: expected together with --pacemaker workloads");
        }
        if (!clients && workloads.isPresent()) {
            return Optional.of("--workloads: expected together with --clients");
        }
        if (workloads.isPresent()
                && clientBenchmark(new Benchmark(runs(), slowDisks)).isEmpty()) {
            return Optional.of(
                    "--workloads " + workloads.get() + ": expected part of a name, such as 'smb create' or iscsi");
        }
        if ((applications || clients) && (mode == Mode.embedded || !shares.isEmpty())) {
            return Optional.of("--applications and --clients: expected without --mode embedded and --shares");
        }
        long benchmarks = Stream.of(
                        !pacemaker.isEmpty(),
                        applications,
                        disks,
                        clients,
                        largeCopy,
                        !daily.isEmpty(),
                        journal,
                        !scale.isEmpty(),
                        automatic,
                        against != null,
                        faults,
                        load > 0,
                        groups.isPresent(),
                        monitoring,
                        moves,
                        tickle)
                .filter(selected -> selected)
                .count();
        return benchmarks > 1
                ? Optional.of(benchmarks + " benchmarks are selected: expected one at a time")
                : Optional.empty();
    }

    private boolean supportsSlowDisks() {
        return !journal
                && scale.isEmpty()
                && against == null
                && !monitoring
                && (disks
                        || clients
                        || largeCopy
                        || automatic
                        || faults
                        || load > 0
                        || moves
                        || tickle
                        || !shares.isEmpty());
    }

    private void measure(Benchmark bench) throws IOException {
        if (!pacemaker.isEmpty()) {
            new Comparison(bench).measure(pacemaker, tunnel);
        } else if (applications) {
            ApplicationBenchmark.measure(
                    bench, engine.orElse(Engine.BUILTIN), events.isEmpty() ? EnumSet.allOf(Disruption.class) : events);
        } else if (disks) {
            DiskBenchmark.measure(bench);
        } else if (clients) {
            clientBenchmark(bench).measure();
        } else if (largeCopy) {
            LargeCopyBenchmark.measure(bench);
        } else if (!daily.isEmpty()) {
            for (int factor : daily) {
                new DailyBenchmark(bench, factor).measure();
            }
        } else if (journal) {
            JournalBenchmark.measure(bench);
        } else if (!scale.isEmpty()) {
            scale.forEach((size, gibibytes) -> ScaleBenchmark.measure(bench, size, gibibytes));
        } else if (automatic) {
            new AutomaticBenchmark(bench).powerCuts();
        } else if (against != null) {
            var releases = new ReleaseBenchmark(bench, engine.orElse(Engine.BUILTIN), against);
            (shares.isEmpty() ? List.of(1) : shares).forEach(releases::measure);
            return;
        } else if (faults) {
            new AutomaticBenchmark(bench).faults();
        } else if (load > 0) {
            new LoadBenchmark(bench, engine.orElse(Engine.BUILTIN)).measure(Duration.ofMinutes(load));
        } else if (groups.isPresent()) {
            GroupsBenchmark.measure(bench, groups.get());
        } else if (monitoring) {
            AgentBenchmark.monitoring(bench);
        } else if (moves) {
            ShareBenchmark.moves(bench);
        } else if (tickle) {
            ShareBenchmark.tickles(bench);
        } else if (shares.isEmpty()) {
            DemoBenchmark.measure(bench, mode.name());
            AgentBenchmark.startAndIdle(
                    bench, mode == Mode.embedded ? ClusterSpec.needing(Need.SIMULATED_HOSTS) : bench.spec());
        }
        shares.forEach(count -> ShareBenchmark.failovers(bench, count));
    }

    private ClientBenchmark clientBenchmark(Benchmark bench) {
        return new ClientBenchmark(
                bench,
                engine.orElse(Engine.BUILTIN),
                office ? ClientStacks.OFFICE : btrfs ? ClientStacks.FILE_SYSTEMS : ClientStacks.MODES,
                workloads.orElse(Pattern.compile("")));
    }

    private void report(List<Figure> figures) throws IOException {
        if (!applications && !clients && pacemaker.isEmpty()) {
            String title = journal || load > 0 || !scale.isEmpty() ? "one run" : "median of " + runs();
            System.out.printf("%-52s %9s %-4s %8s %6s%n", title, "", "", disks ? "plain" : "limit", "ratio");
            figures.forEach(figure -> System.out.println(figure.line()));
        }
        if (json != null) {
            Files.writeString(json, Json.text(Map.of("mode", mode, "slow_disks", slowDisks, "figures", figures)));
        }
    }
}
