package sfo.it.simulate;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The simulator's command line. Runs random schedules, and prints a minimised version of the first that fails. */
@Command(
        name = "simulate",
        description =
                "Runs the decisions of groups of appliances under random schedules, and checks the invariants I1 to I4 and I6 to I8.",
        mixinStandardHelpOptions = true,
        exitCodeList = {"0:every invariant held", "1:an invariant was violated", "2:usage error"})
public final class Simulate implements Callable<Integer> {
    @Option(names = "--seeds", paramLabel = "N", description = "how many schedules; 1000 by default")
    private int seeds = 1000;

    @Option(
            names = "--seed",
            paramLabel = "S",
            description = "the first seed; repeat it for several ranges. --seeds 1 prints the events. Seeds from "
                    + World.FIRST_WITH_MOVES
                    + " on add planned moves, from " + World.FIRST_WITH_SPARES + " on have spares, and from "
                    + World.FIRST_AUTOMATIC + " on fail over automatically. Add " + World.WITH_UNITS_AND_DRILLS
                    + " to the last two for units and drills. From " + World.FIRST_INTERRUPTED
                    + " on, faults strike during operations, and from " + World.FIRST_WITH_HEALTH_FAULTS
                    + " on, disks, daemons and links fail. From " + World.FIRST_WITH_SHORT_LEASES
                    + " on, leases are short too. From " + World.FIRST_WITH_DELAYED_VOTES
                    + " on, votes are delayed. From " + World.FIRST_WITH_ADMINISTRATOR
                    + " on, appliances stay off and an administrator follows the advice. From "
                    + World.FIRST_WITH_ORDERLY_STOPS + " on, agents and systems stop in order. From "
                    + World.FIRST_WITH_PROGRESS
                    + " on, volumes record their progress, and appliances are restored from backups. From "
                    + World.FIRST_WITH_TIEBREAKER + " on, a pair has a tie-breaker")
    private List<Long> firstSeeds = List.of(System.nanoTime() & 0xffffff);

    @Option(
            names = "--break",
            paramLabel = "WAY",
            description = "with the decisions broken in one way: ${COMPLETION-CANDIDATES}")
    private Optional<Mutation> defect = Optional.empty();

    @Option(
            names = "--page",
            paramLabel = "FILE",
            description = "writes down what held, and for each way to break the decisions the first seed that finds it")
    private Optional<Path> page = Optional.empty();

    @Option(names = "--trace", description = "only prints a digest of each schedule, to compare two builds")
    private boolean trace;

    private Simulate() {}

    public static void main(String[] args) {
        System.exit(new CommandLine(new Simulate())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }

    @Override
    public Integer call() throws IOException {
        if (seeds < 1) {
            System.err.println("simulate: --seeds " + seeds + ": expected 1 or more");
            return 2;
        }
        int exit = 0;
        for (long seed : firstSeeds) {
            exit = Math.max(exit, runFrom(seed));
        }
        return exit;
    }

    private int runFrom(long seed) throws IOException {
        if (trace) {
            Trace.of(seed, seeds).forEach(System.out::println);
            return 0;
        }
        Rules rules = defect.map(mutation -> mutation.rules).orElseGet(Rules::new);
        if (seeds == 1) {
            Simulation.Result only = Simulation.run(rules, seed);
            print(only);
            only.violation().ifPresent(violation -> System.out.println(violation.getMessage()));
            return only.violation().isPresent() ? 1 : 0;
        }
        long began = System.nanoTime();
        Tally tally = new Tally();
        Optional<Simulation.Result> failed = Simulation.search(rules, seed, seeds, tally);
        if (failed.isPresent()) {
            String summary = "seed " + failed.get().seed() + ": "
                    + failed.get().violation().orElseThrow().getMessage()
                    + "; again: it-tests/bin/simulate --seeds 1 --seed "
                    + failed.get().seed()
                    + defect.map(mutation -> " --break " + mutation).orElse("");
            // Print the summary both before and after minimising, which takes a while and produces long output.
            System.out.println(summary);
            print(Simulation.shrink(rules, failed.get()));
            System.out.println("failed: " + summary);
            return 1;
        }
        System.out.printf(
                "from seed %d %s: everything held, in %d s%n",
                seed, tally, TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began));
        if (page.isPresent()) {
            String before = Files.exists(page.get()) ? Files.readString(page.get()) : "";
            Files.writeString(page.get(), InvariantsPage.text(seed, seeds, before));
        }
        return 0;
    }

    private static void print(Simulation.Result result) {
        System.out.println(result.members() + " appliances:");
        result.actions().forEach(action -> System.out.println("  " + action));
        System.out.println("what happened:");
        result.log().forEach(line -> System.out.println("  " + line));
    }
}
