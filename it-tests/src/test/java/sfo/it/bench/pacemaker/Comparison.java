package sfo.it.bench.pacemaker;

import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import sfo.it.bench.Benchmark;
import sfo.it.bench.Figure;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.machine.UserModeLinux;

/** Runs the parts of the comparison, and prints each measure with its ratio to the tuned Pacemaker. */
public final class Comparison {
    static final String OURS = "sfo";
    static final String TUNED = "tuned";

    /** A round of a workload takes seconds, and varies more than an outage. */
    private static final int WORKLOAD_ROUNDS_PER_RUN = 10;

    public enum Part {
        outages,
        stock,
        recovery,
        workloads
    }

    private final Benchmark bench;
    private final Map<String, Map<String, List<Double>>> measures = new LinkedHashMap<>();

    public Comparison(Benchmark bench) {
        this.bench = bench;
    }

    /** Prints the results even if a round fails. */
    public void measure(Set<Part> parts, boolean tunnel) {
        Pacemaker.requireInstalled();
        try {
            List<String> sides = new ArrayList<>(parts.contains(Part.outages) ? List.of(OURS, TUNED) : List.of());
            if (parts.contains(Part.stock)) {
                sides.add("stock");
            }
            inTurns(sides, 1, Turn::outages);
            if (parts.contains(Part.recovery)) {
                inTurns(List.of(OURS, TUNED), 1, Turn::recovery);
                inTurns(List.of(OURS, TUNED), 10, Turn::recovery);
            }
            if (parts.contains(Part.workloads)) {
                Workloads.measure(this, tunnel, WORKLOAD_ROUNDS_PER_RUN * bench.runs);
            }
        } finally {
            System.out.println("Medians, and ratios to the tuned Pacemaker with their 95% intervals:");
            measures.forEach(this::print);
        }
    }

    /** Gives each side new machines in each round. The order changes with the round, because this host's speed drifts. */
    private void inTurns(List<String> sides, int scale, Consumer<Turn> work) {
        int mebibytes = scale * Turn.DISK_MEBIBYTES;
        for (int round = 1; round <= bench.runs; round++) {
            List<String> order = new ArrayList<>(sides);
            Collections.rotate(order, round);
            for (String side : order) {
                System.err.println(Instant.now() + " " + side + ", round " + round + " of " + bench.runs);
                try (Cluster cluster = Contender.machines(mebibytes).create()) {
                    Contender contender = side.equals(OURS) ? new Product(cluster) : new Pacemaker(cluster, side);
                    contender.setUp();
                    work.accept(new Turn(cluster, contender, mebibytes, (measure, value) -> add(measure, side, value)));
                }
            }
        }
    }

    void add(String measure, String side, double value) {
        System.err.printf(Locale.ROOT, "  %s: %s %.2f%n", measure, side, value);
        bench.add(measure + ": " + side, "", value, 0);
        measures.computeIfAbsent(measure, any -> new TreeMap<>())
                .computeIfAbsent(side, any -> new ArrayList<>())
                .add(value);
    }

    /** Empty for the baseline itself, and for counts that may be zero. */
    Optional<Ratio> ratio(String measure, String side) {
        Map<String, List<Double>> sides = measures.getOrDefault(measure, Map.of());
        List<Double> values = sides.getOrDefault(side, List.of());
        return Optional.ofNullable(sides.get(TUNED))
                .filter(baseline -> !side.equals(TUNED) && !baseline.contains(0.0) && !values.contains(0.0))
                .map(baseline -> Ratio.of(values, baseline));
    }

    private void print(String measure, Map<String, List<Double>> sides) {
        System.out.printf("%-48s", measure);
        sides.forEach((side, values) -> System.out.printf(
                Locale.ROOT,
                " | %s %.2f%s",
                side,
                Figure.median(values),
                ratio(measure, side).map(ratio -> " = " + ratio).orElse("")));
        System.out.println();
    }

    static void keepLog(String name, String text) {
        Unchecked.run(() -> Files.writeString(
                Files.createDirectories(UserModeLinux.TARGET.resolve("bench")).resolve(name + ".log"), text));
    }
}
