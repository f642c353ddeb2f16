package sfo.it.simulate;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/** What the simulation has shown, written down by a run of it, and read again by the tests. */
final class InvariantsPage {
    private static final int SEARCH = 20_000;
    private static final Pattern FOUND = Pattern.compile("\\| `([A-Z_]+)` \\| (\\S+) \\| (\\d+) \\|");
    private static final Map<String, String> INVARIANTS = invariants();

    private static final Set<String> NOT_SIMULATED = Set.of("I5");

    private InvariantsPage() {}

    private static Map<String, String> invariants() {
        Map<String, String> all = new LinkedHashMap<>();
        all.put("I1", "one server: of no group two interfaces open, or two volumes writable; no tie decided by agents");
        all.put("I2", "all or nothing: a failover ends done, or undone with its claim given back");
        all.put("I3", "write ahead: no step acts before its intent is stored");
        all.put("I4", "no write lost: what a client was told is safe is there where the address opens");
        all.put("I5", "the agent is not in the data path: whatever befalls it touches nothing that is served");
        all.put("I6", "address last, first to go: never open with nothing behind it");
        all.put(
                "I7",
                "stale owners stand by: nobody opens by a claim that those it has to ask know to be over; in the end one view,"
                        + " one holder, nobody else serves, and nobody waits for an answer");
        all.put(
                "I8",
                "only good backups: none is kept or used that its appliance did not make to the letter, none gives way to an"
                        + " older one, and a failover goes by the newest good one");
        return all;
    }

    /**
     * @param before the page as it was: what found a way to break the decisions is tried first
     * @throws IllegalStateException if a way to break the decisions is not found, or an invariant met no real fault
     */
    static String text(long seed, int schedules, Tally tally, RealFaults real, String before) {
        StringBuilder page = new StringBuilder("""
                # Invariants under random schedules and real faults

                Written by `it-tests/bin/simulate --seed %1$d --seeds %2$d --page it-tests/docs/invariants.md`, after
                `./mvnw verify -Pfull -Dsfo.crash.all=true` or parts of it, as root; nothing here is typed by hand. After a
                change of the decisions it is to be written again: `SimulationTest` fails where a seed no longer finds what it says.

                A schedule: 2 to 7 appliances; one group, or, in five of twenty schedules, two or three, each with members, a home
                and terms of its own: what befalls an appliance befalls all its groups at once. Of ten two have an isolation
                lease, two an appliance more that only votes, or comes to vote, while the lease changes too; in one members come,
                go, and replace one another, also while some are cut off. Messages are lost, late, doubled and overtaken; no two
                clocks go alike. 4 to 20 and more of these: power cuts, lost journals, agents killed, hosts frozen, cables cut one
                way or both, clocks that jump, failing steps, operators on several appliances at once, for one group or for all; in
                one of ten they type twice, and in the wrong order. Of ten one lets an appliance die in the moment in which an
                address opens there, when clients write already and its journal does not say so yet. Where there are several groups, and in one schedule of twenty more, also config backups
                that travel, and are altered on the way or on the disk or lost with it, appliances that greet one another beside
                their groups, and disks that fail for a while: the journal's takes nothing, or not everything, those below the
                replicas neither read nor write.

                Each invariant is checked whenever something happens that can break it, I7 also in the end, when all is healed; I8 in
                the schedules that have config backups. I5 is about processes, and only real ones can show it. Two servers, and lost
                writes, are no violation while they are an operator's doing: `--override`, `--accept-loss`, `sfo resolve`, `sfo resume`,
                or a failover where nobody who votes can tell that the other lives.
                In all: %4$s.

                Real stories are the tests that are tagged with the invariant, in which agents are killed, appliances lose their
                power, cables are cut, steps, disks and commands fail for real, once or more often. They count themselves, in
                `%3$s`; of each test its last run.

                | invariant | | schedules | violations | real stories | with faults, at least | violations |
                | --- | --- | --- | --- | --- | --- | --- |
                """.formatted(seed, schedules, RealFaults.FILE, tally));
        long withBackups =
                LongStream.range(seed, seed + schedules).filter(World::isWhole).count();
        INVARIANTS.forEach((name, what) ->
                page.append(row(name, what, name.equals("I8") ? withBackups : schedules, real.of(name))));
        page.append("""

                The real ones, to be played again by `./mvnw verify -pl it-tests -am -Dtest=NONE -Dit.test=TEST
                -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false`:

                | test | invariants | stories | with faults, at least | violations |
                | --- | --- | --- | --- | --- |
                """);
        real.forEach((test, invariants, count) -> page.append("| `%s` | %s | %d | %d | %d |\n"
                .formatted(test, String.join(" ", invariants), count.stories(), count.faults(), count.violations())));
        page.append("""

                To replay a schedule: `it-tests/bin/simulate --seeds 1 --seed SEED`. The same with the decisions broken on purpose, by adding
                `--break WAY`; each way, with the invariant that notices it, and a seed that does:

                | way | noticed by | seed |
                | --- | --- | --- |
                """);
        for (Mutation way : Mutation.values()) {
            Simulation.Result found = first(way, before)
                    .orElseThrow(() -> new IllegalStateException(way + " is not found by " + SEARCH + " schedules"));
            page.append("| `")
                    .append(way)
                    .append("` | ")
                    .append(found.violation().orElseThrow().invariant)
                    .append(" | ")
                    .append(found.seed())
                    .append(" |\n");
        }
        return page.toString();
    }

    private static String row(String name, String what, long schedules, RealFaults.Count real) {
        if (real.stories() == 0) {
            throw new IllegalStateException(
                    "no real fault is on record for " + name + " in " + RealFaults.FILE + ": ./mvnw verify, as root");
        }
        boolean simulated = !NOT_SIMULATED.contains(name);
        return "| %s | %s | %s | %s | %d | %d | %d |\n"
                .formatted(
                        name,
                        what,
                        simulated ? schedules : "",
                        simulated ? 0 : "",
                        real.stories(),
                        real.faults(),
                        real.violations());
    }

    private static Optional<Simulation.Result> first(Mutation way, String before) {
        LongStream known = read(before).stream().filter(f -> f.way() == way).mapToLong(Found::seed);
        return found(way, known).or(() -> found(way, LongStream.rangeClosed(1, SEARCH)));
    }

    private static Optional<Simulation.Result> found(Mutation way, LongStream seeds) {
        return seeds.parallel()
                .mapToObj(seed -> Simulation.run(way.core, seed))
                .filter(result -> result.violation().isPresent())
                // it is the way that is noticed, not the seed
                .filter(result ->
                        Simulation.run(new Core(), result.seed()).violation().isEmpty())
                .findFirst();
    }

    /** A way to break the decisions, and what the page says of it. */
    record Found(Mutation way, String invariant, long seed) {}

    static List<Found> read(String page) {
        return FOUND.matcher(page)
                .results()
                .map(row -> new Found(Mutation.valueOf(row.group(1)), row.group(2), Long.parseLong(row.group(3))))
                .toList();
    }
}
