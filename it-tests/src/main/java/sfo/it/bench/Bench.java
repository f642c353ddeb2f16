package sfo.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.lab.EmbeddedLab;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.config.load.SettingsFile;
import sfo.protocol.json.Json;

/** Measures the product as its users meet it: whole commands, real clients, an agent that idles. */
@Command(
        name = "bench",
        description =
                "Runs the demo several times, then a pair that serves and does no more; prints medians beside their limits.",
        mixinStandardHelpOptions = true,
        exitCodeList = {"0:all measured", "1:a run failed or lost a write", "2:wrong words"})
public final class Bench implements Callable<Integer> {
    private static final Duration RUN = Duration.ofMinutes(4);
    /** Until the JVM has compiled what they do every three or four seconds: two hundred calls. */
    private static final Duration SETTLE = Duration.ofMinutes(14);
    /** So that each has a look at what is served in it. */
    private static final Duration IDLE = Duration.ofSeconds(60);
    /** Of what takes no longer than a process, or a look, in each run. */
    private static final int SAMPLES = 3;
    /** What an agent says when it does all that agents do. */
    private static final String READY = " (started in ";

    private static final double TICKS_PER_SECOND = 100;

    private static final String OUTAGE = " shares: address outage, typed after 1 s";
    /** By number of shares; with more Pacemaker takes minutes. */
    private static final Map<Integer, Peer> PEERS = Map.of(1, Peer.KEEPALIVED, 10, Peer.PACEMAKER, 100, Peer.PACEMAKER);

    private enum Mode {
        namespaces,
        embedded
    }

    @Option(names = "--mode", description = "namespaces (default; needs root) or embedded")
    private Mode mode = Mode.namespaces;

    @Option(names = "--runs", description = "how often each thing is measured; 5 by default")
    private int runs = 5;

    @Option(names = "--json", paramLabel = "FILE", description = "the figures as JSON, with each run")
    private @Nullable Path json;

    @Option(
            names = "--shares",
            split = ",",
            paramLabel = "N",
            description =
                    "instead, and always in namespaces: failovers of groups with so many shares, half of them NFS and half"
                            + " SMB, and a tenth as many disks; beside keepalived at 1, and Pacemaker at 10 and 100, where those are installed")
    private List<Integer> shares = List.of();

    @Option(
            names = "--disks",
            description =
                    "instead, and always in namespaces: the same work on the mirror and on a plain file, and SMB, NFS"
                            + " and iSCSI transfers; needs fio")
    private boolean disks;

    @Option(
            names = "--durability",
            description =
                    "instead, and always in namespaces: SMB and NFS transfers with strict and relaxed durability, and WRITE SAME")
    private boolean durability;

    @Option(
            names = "--scale",
            split = ",",
            paramLabel = "SIZE=GIB",
            description =
                    "instead, once, in namespaces: creation, a reboot and the return after a power cut, for a volume of"
                            + " SIZE with GIB gibibytes of data, such as 3G=2,2T=0; needs fio")
    private Map<String, Integer> scale = new LinkedHashMap<>();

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
                    "instead, and always in namespaces: power cut to first I/O with automatic failover, beside keepalived and Pacemaker with 100 resources; needs fence_dummy")
    private boolean automatic;

    @Option(
            names = "--load",
            paramLabel = "MINUTES",
            description =
                    "instead, once, in namespaces: counts false automatic failovers and lease expiries under full CPU and disk load")
    private int load;

    @Option(
            names = "--faults",
            description =
                    "instead, and always in namespaces: a client's outage when a disk, daemon or link of the active appliance fails; needs nbdkit")
    private boolean faults;

    @Option(
            names = "--against",
            paramLabel = "DIR",
            description = "instead: the demo of this checkout and of the one built in DIR, in turns; see build-release")
    private @Nullable Path against;

    private final Map<String, Figure> figures = new LinkedHashMap<>();

    private Bench() {}

    public static void main(String[] words) {
        System.exit(new CommandLine(new Bench()).execute(words));
    }

    @Override
    public Integer call() throws InterruptedException {
        if (runs < 1) {
            System.err.println("bench: --runs " + runs + ": expected 1 or more");
            return 2;
        }
        try {
            measure();
            return 0;
        } catch (IOException e) {
            System.err.println("bench: " + e.getMessage());
            return 1;
        }
    }

    private void measure() throws IOException, InterruptedException {
        archive();
        if (disks) {
            Disks.measure(runs).forEach(figure -> figures.put(figure.name(), figure));
        } else if (durability) {
            Durability.measure(runs).forEach(figure -> figures.put(figure.name(), figure));
        } else if (journal) {
            LongJournal.measure().forEach(figure -> figures.put(figure.name(), figure));
        } else if (!scale.isEmpty()) {
            for (Map.Entry<String, Integer> volume : scale.entrySet()) {
                Scale.measure(volume.getKey(), volume.getValue()).forEach(figure -> figures.put(figure.name(), figure));
            }
        } else if (automatic) {
            automatic();
        } else if (against != null) {
            TwoBuilds.measure(against, mode.name(), runs).forEach(figure -> figures.put(figure.name(), figure));
        } else if (faults) {
            faults();
        } else if (load > 0) {
            Unattended.UnderLoad result = Unattended.underLoad(Duration.ofMinutes(load));
            add("failovers, handovers and repairs in " + load + " minutes of load", "", (double) result.reactions(), 0);
            add("pings lost to an expired lease", "", (double) result.lostPings(), 0);
        } else if (monitoring) {
            monitoring();
        } else if (moves) {
            moves();
        } else if (tickle) {
            tickles();
        } else if (shares.isEmpty()) {
            for (int run = 1; run <= runs; run++) {
                System.err.println("demo " + run + " of " + runs);
                demo();
            }
            agents();
        }
        for (int count : shares) {
            for (int run = 1; run <= runs; run++) {
                System.err.println(count + " shares, " + run + " of " + runs);
                shares(count);
            }
            if (PEERS.containsKey(count)) {
                beside(PEERS.get(count), count, List.of(count + OUTAGE));
            }
        }
        System.out.printf(
                "%-52s %9s %-4s %8s %6s%n",
                journal || load > 0 || !scale.isEmpty() ? "one run" : "median of " + runs,
                "",
                "",
                disks ? "plain" : "limit",
                "ratio");
        figures.values().forEach(figure -> System.out.println(figure.line()));
        if (json != null) {
            Files.writeString(json, Json.text(Map.of("mode", mode, "figures", figures.values())));
        }
    }

    private void shares(int count) throws IOException, InterruptedException {
        try (ManyShares lab = new ManyShares(count, count / 10)) {
            ManyShares.Failover failover = lab.failover();
            add(count + " shares: command to its end", "ms", failover.command(), 0);
            add(count + " shares: command to first good I/O on the first", "ms", failover.first(), 0);
            add(count + " shares: command to first good I/O on the last", "ms", failover.last(), 5000);
            add(count + OUTAGE, "ms", failover.outage(), 0);
            List<String> lost = lab.lost();
            if (!lost.isEmpty()) {
                throw new IOException("writes lost: " + lost);
            }
        }
    }

    /** The peer's outage is the limit of ours. */
    private void beside(Peer peer, int count, List<String> ours) throws IOException, InterruptedException {
        if (!peer.lacks().isEmpty()) {
            System.err.println("not beside " + peer.word() + ": this machine lacks " + peer.lacks());
            return;
        }
        String theirs = count + " resources of " + peer.word() + ": address outage";
        for (int run = 1; run <= runs; run++) {
            System.err.println(peer.word() + ", " + run + " of " + runs);
            add(theirs, "ms", peer.outage(count), 0);
        }
        ours.forEach(name -> compare(name, theirs));
    }

    private void faults() throws IOException, InterruptedException {
        for (int run = 1; run <= runs; run++) {
            for (SickSite.Injury injury : SickSite.Injury.values()) {
                String name = injury.name().toLowerCase(Locale.ROOT).replace('_', ' ');
                System.err.println(name + ", " + run + " of " + runs);
                try (SickSite sick = new SickSite(true, "")) {
                    add(
                            name + ": outage",
                            "ms",
                            (double) sick.outage(injury).toMillis(),
                            injury.hangs ? 45_000 : 15_000);
                }
            }
        }
    }

    private void automatic() throws IOException, InterruptedException {
        List<String> ours = List.of("power cut to first I/O, fence device", "power cut to first I/O, lease of 2 s");
        for (int run = 1; run <= runs; run++) {
            System.err.println("automatic failover, " + run + " of " + runs);
            add(ours.get(0), "ms", Unattended.failover(true), 0);
            add(ours.get(1), "ms", Unattended.failover(false), 0);
            add("stall when the standby fails, automatic failover on", "ms", Unattended.stall(true), 0);
            add("stall when the standby fails, automatic failover off", "ms", Unattended.stall(false), 0);
        }
        beside(Peer.KEEPALIVED, 1, List.of());
        beside(Peer.PACEMAKER, 100, ours);
    }

    /** The longer a client waits, the more seldom it tries by itself: each run's operator is later. */
    private void tickles() throws IOException, InterruptedException {
        String with = "command to first good I/O, with tickle ACKs";
        String without = "command to first good I/O, without";
        for (int run = 1; run <= runs; run++) {
            for (String name : List.of(with, without)) {
                Duration late = Duration.ofSeconds(5L * run);
                System.err.println(name + ", typed after " + late.toSeconds() + " s");
                try (ManyShares lab = new ManyShares(2, 0)) {
                    if (name.equals(without)) {
                        lab.withoutTickles();
                    }
                    add(name, "ms", lab.failover(late).first(), 0);
                }
            }
        }
        compare(with, without);
    }

    private void monitoring() throws IOException, InterruptedException {
        for (int run = 1; run <= runs; run++) {
            System.err.println("monitoring " + run + " of " + runs);
            double without;
            try (MonitoredPair pair = new MonitoredPair(false)) {
                pair.serve();
                without = pair.residentMiB();
            }
            try (MonitoredPair pair = new MonitoredPair(true)) {
                pair.serve();
                add("agent: resident without HTTP", "MiB", without, 0);
                add("agent: more with HTTP and alerts", "MiB", pair.residentMiB() - without, 20);
                add("power cut to alert", "ms", pair.alertMillis(), 5000);
            }
        }
    }

    /** The first round is not counted: it loads the code of both directions. */
    private void moves() throws IOException, InterruptedException {
        try (ManyShares lab = new ManyShares(2, 0)) {
            for (int run = 0; run <= runs; run++) {
                double move = lab.pause("a", "b", "move " + Lab.GROUP);
                double undo = lab.pause("b", "a", "undo " + Lab.GROUP);
                if (run > 0) {
                    add("move: longest pause", "ms", move, 0);
                    add("undo: longest pause", "ms", undo, 0);
                }
            }
            List<String> lost = lab.lost();
            if (!lost.isEmpty()) {
                throw new IOException("writes lost: " + lost);
            }
        }
        compare("move: longest pause", "undo: longest pause");
    }

    private void compare(String ours, String theirs) {
        double other = Objects.requireNonNull(figures.get(theirs)).median();
        figures.computeIfPresent(ours, (name, it) -> new Figure(name, it.unit(), it.runs(), other));
    }

    private void demo() throws IOException {
        JsonNode line = TwoBuilds.demo(Path.of("."), mode.name());
        add("failover: command to its end", "ms", line.get("failover_ms").asDouble(), 0);
        for (Map.Entry<String, JsonNode> client : line.get("clients").properties()) {
            boolean old = client.getKey().contains("open since");
            add(
                    "failover: command to first good I/O, " + client.getKey(),
                    "ms",
                    client.getValue().asDouble(),
                    old ? 1500 : 0);
        }
        add("undo: command to its end", "ms", line.get("undo_ms").asDouble(), 0);
        add("undo: longest gap", "ms", line.get("undo_outage_ms").asDouble(), 1500);
        add("writes lost", "", line.get("lost_writes").asDouble(), 0);
    }

    /** As on an installed appliance. */
    private static void archive() throws IOException, InterruptedException {
        Process archive = new ProcessBuilder("agent/bin/sfo-archive")
                .redirectErrorStream(true)
                .start();
        String output = new String(archive.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (archive.waitFor() != 0) {
            throw new IOException("sfo-archive failed:\n" + output);
        }
    }

    private void agents() throws IOException, InterruptedException {
        for (int run = 1; run <= runs; run++) {
            System.err.println("agent " + run + " of " + runs);
            try (Lab lab = mode == Mode.embedded ? EmbeddedLab.make(false) : NamespaceLab.make(false)) {
                lab.closeAtExit();
                lab.powerOn("b");
                awaitReady(lab, "b");
                long begin = System.nanoTime();
                lab.powerOn("a");
                awaitReady(lab, "a");
                add("agent: switched on to ready", "ms", millisSince(begin), 2500);
                serve(lab);
                for (int sample = 1; sample <= SAMPLES; sample++) {
                    process("java, an empty program (this machine's own speed)", 0, empty());
                    process("sfo status, as a whole process", 200, status(lab));
                }
                if (run == runs) {
                    idle(Usage.agent(lab, "a"));
                }
            }
        }
    }

    /** What an agent costs is asked while it has something to look after. */
    private static void serve(Lab lab) throws IOException {
        Sfo operator = new Sfo(lab);
        for (String appliance : Lab.APPLIANCES) {
            operator.await(appliance, "both agents are up", RUN, Sfo::allUp);
        }
        for (List<String> words : lab.served()) {
            operator.must("a", words.toArray(String[]::new));
        }
        operator.await("b", "b has every write", RUN, status -> Sfo.replicating(status, "SECONDARY"));
    }

    /** Of one pair, since it takes minutes to come to rest. */
    private void idle(Path agent) throws IOException, InterruptedException {
        System.err.println("waits " + SETTLE.toSeconds() + " s for the agents to come to rest");
        Thread.sleep(SETTLE.toMillis());
        for (int run = 1; run <= runs; run++) {
            double before = ticks(agent);
            Thread.sleep(IDLE.toMillis());
            double percent = (ticks(agent) - before) / TICKS_PER_SECOND / IDLE.toSeconds() * 100;
            add("agent: idle, of one core", "%", percent, 1);
            add(
                    "agent: resident",
                    "MiB",
                    Usage.of(Long.parseLong(agent.getFileName().toString())).residentMiB(),
                    160);
        }
    }

    private void process(String name, double limit, List<String> argv) throws IOException, InterruptedException {
        long begin = System.nanoTime();
        Process process = new ProcessBuilder(argv).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(name + " ended with " + process.exitValue() + ": " + output);
        }
        add(name, "ms", millisSince(begin), limit);
    }

    /** With the flags of the client: what is left is what {@code sfo} itself costs. */
    private static List<String> empty() {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xint",
                "-XX:+UseSerialGC",
                "-XX:+UseTransparentHugePages",
                "-XX:-UsePerfData",
                "-Xshare:auto",
                "-Xmx32m",
                "-cp",
                "it-tests/target/classes",
                Nothing.class.getName());
    }

    /** By the launcher, as an operator types it. */
    private static List<String> status(Lab lab) {
        String socket = SettingsFile.load(lab.log("a").resolveSibling("sfo.conf"))
                .socket()
                .toString();
        List<String> argv = List.of(Path.of("agent/bin/sfo").toAbsolutePath().toString(), "--socket", socket, "status");
        return lab instanceof NamespaceLab namespaces ? namespaces.inside("a", argv) : argv;
    }

    private static void awaitReady(Lab lab, String appliance) throws IOException {
        long begin = System.nanoTime();
        while (!Files.exists(lab.log(appliance))
                || !Files.readString(lab.log(appliance)).contains(READY)) {
            if (System.nanoTime() - begin > RUN.toNanos()) {
                throw new IOException("the agent of " + appliance + " is not ready after " + RUN);
            }
            LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
        }
    }

    /** Processor time so far, user and system. */
    private static double ticks(Path process) throws IOException {
        String stat = Files.readString(process.resolve("stat"));
        List<String> fields = List.of(stat.substring(stat.lastIndexOf(')') + 2).split(" "));
        return Double.parseDouble(fields.get(11)) + Double.parseDouble(fields.get(12));
    }

    private void add(String name, String unit, double value, double limit) {
        List<Double> more =
                new ArrayList<>(figures.containsKey(name) ? figures.get(name).runs() : List.of());
        more.add(value);
        figures.put(name, new Figure(name, unit, List.copyOf(more), limit));
    }

    private static double millisSince(long begin) {
        return (System.nanoTime() - begin) / 1e6;
    }
}
