package sfo.it.soak;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.it.bench.Usage;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.protocol.json.Json;

/** Repeats failovers and undos, to find leaks and slowdowns. */
@Command(
        name = "soak",
        description = "Fails a group over and back again, many times, while a client writes; then compares what its"
                + " appliances hold with what they held after the third round.",
        mixinStandardHelpOptions = true,
        exitCodeList = {
            "0:no write lost, nothing leaked, the last rounds as fast as the first",
            "1:otherwise, or a round failed",
            "2:invalid arguments"
        })
public final class Soak implements Callable<Integer> {
    private static final int LEAST_ROUNDS = 4;
    /** The tolerated slowdown. Medians of the same work differ by less than this factor, even on a busy machine. */
    private static final double SLOWER = 1.5;

    private enum Mode {
        namespaces,
        embedded
    }

    /**
     * The {@code --json} output. Times are in milliseconds. Ratios compare the median of the last rounds with that of
     * the first.
     */
    private record Report(
            Mode mode,
            int rounds,
            long acknowledged,
            List<String> lost,
            List<String> leaks,
            @JsonProperty("failover_ms") List<Long> failover,
            @JsonProperty("undo_ms") List<Long> undo,
            @JsonProperty("failover_ratio") double failoverRatio,
            @JsonProperty("undo_ratio") double undoRatio,
            Map<String, Usage> before,
            Map<String, Usage> after) {}

    @Option(names = "--rounds", paramLabel = "N", description = "failovers, each with its undo; 100 by default")
    private int rounds = 100;

    @Option(names = "--mode", description = "namespaces (default; needs root) or embedded")
    private Mode mode = Mode.namespaces;

    @Option(names = "--json", paramLabel = "FILE", description = "the figures as JSON, with each round")
    private @Nullable Path json;

    private Soak() {}

    public static void main(String[] args) {
        System.exit(new CommandLine(new Soak()).execute(args));
    }

    @Override
    public Integer call() {
        if (rounds < LEAST_ROUNDS) {
            System.err.println("soak: --rounds " + rounds + ": expected " + LEAST_ROUNDS
                    + " or more, since what is held after the third is compared with the last");
            return 2;
        }
        ClusterSpec spec = ClusterSpec.needing(
                mode == Mode.embedded ? Need.SIMULATED_HOSTS : Need.REAL_SERVERS, Need.LOCAL_AGENTS);
        try (Cluster cluster = spec.volume("--size 256M").serve()) {
            Rounds soak = new Rounds(cluster);
            soak.run(rounds);
            return report(soak) ? 0 : 1;
        } catch (IOException | RuntimeException | AssertionError e) {
            System.err.println("soak: " + e.getMessage());
            Stream.of(e.getSuppressed()).forEach(log -> System.err.println(log.getMessage()));
            return 1;
        }
    }

    private boolean report(Rounds soak) throws IOException {
        Report report = new Report(
                mode,
                rounds,
                soak.acknowledged,
                soak.lost,
                soak.leaks,
                soak.failovers,
                soak.undos,
                ratio(soak.failovers),
                ratio(soak.undos),
                soak.before,
                soak.after);
        int window = window(rounds);
        System.out.printf("%d rounds, %s%n", rounds, mode);
        System.out.printf("writes acknowledged / lost   %d / %d%n", report.acknowledged, report.lost.size());
        line("failover", report.failover, report.failoverRatio, window);
        line("undo", report.undo, report.undoRatio, window);
        System.out.printf("%-28s %29s %29s%n", "", "after round " + Rounds.SETTLED, "at the end");
        report.before.forEach((name, was) -> {
            Usage is = report.after.getOrDefault(name, Usage.NONE);
            System.out.printf("%-28s %29s %29s%n", "b: " + name, text(was), text(is));
        });
        report.lost.stream().limit(10).forEach(lost -> System.out.println("LOST: " + lost));
        report.leaks.forEach(leak -> System.out.println("LEAKED: " + leak));
        if (json != null) {
            Files.writeString(json, Json.text(report));
        }
        boolean slower = report.failoverRatio > SLOWER || report.undoRatio > SLOWER;
        if (slower) {
            System.out.println("SLOWER: more than " + SLOWER + " times");
        }
        return report.acknowledged > 0 && report.lost.isEmpty() && report.leaks.isEmpty() && !slower;
    }

    private static String text(Usage usage) {
        return String.format(
                "%d: %d fd, %d thr, %.0f MiB",
                usage.processes(), usage.descriptors(), usage.threads(), usage.residentMiB());
    }

    private static void line(String what, List<Long> millis, double ratio, int window) {
        System.out.printf(
                "%-28s %d ms, %d ms (medians of the first and the last %d), ratio %.2f%n",
                what,
                median(millis.subList(0, window)),
                median(millis.subList(millis.size() - window, millis.size())),
                window,
                ratio);
    }

    /** How many of the first rounds are compared with the same number of last rounds. */
    private static int window(int rounds) {
        return Math.min(10, rounds / 2);
    }

    private static double ratio(List<Long> millis) {
        int window = window(millis.size());
        double first = median(millis.subList(0, window));
        return Math.round(100 * median(millis.subList(millis.size() - window, millis.size())) / first) / 100.0;
    }

    private static long median(List<Long> millis) {
        return millis.stream().sorted().toList().get(millis.size() / 2);
    }
}
