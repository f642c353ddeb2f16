package sfo.it.chaos;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Prints the result of a run. */
final class Report {
    private static final int SHOWN_VIOLATIONS = 20;

    private Report() {}

    static void print(Checker checker, Duration time) {
        List<Checker.Violation> violations = checker.violations();
        Map<String, Integer> survived = new TreeMap<>();
        Map<String, Long> alone = new HashMap<>();
        Map<String, Long> combined = new HashMap<>();
        for (Event episode : checker.all("episode")) {
            if (episode.ok() && violations.stream().noneMatch(violation -> contains(episode, violation))) {
                String[] faults = episode.value().replace(" (brief)", "").split(" \\+ ");
                long outage = checker.outage(episode);
                for (String fault : faults) {
                    survived.merge(fault, 1, Integer::sum);
                    (faults.length == 1 ? alone : combined).merge(fault, outage, Math::max);
                }
            }
        }
        String row = "%-32s %8s %15s %12s%n";
        System.out.printf("%n" + row, "fault", "survived", "longest outage", "with others");
        survived.forEach((fault, count) ->
                System.out.printf(row, fault, count, seconds(alone, fault), seconds(combined, fault)));
        System.out.printf(
                "%n%d s, %d faults survived; %d writes, %d renames, %d locks and %d reads succeeded; %d violations%n",
                time.toSeconds(),
                survived.values().stream().mapToInt(Integer::intValue).sum(),
                succeeded(checker, "write"),
                succeeded(checker, "rename"),
                succeeded(checker, "hold"),
                succeeded(checker, "read"),
                violations.size());
        checker.all("command").stream()
                .filter(command -> !command.value().startsWith("move demo --to"))
                .forEach(command -> System.out.printf(
                        "typed at %s: sfo %s%n", Instant.ofEpochMilli(command.begin()), command.value()));
        checker.all("verify").forEach(program -> System.out.printf("%s: %s checked%n", program.actor(), program.key()));
        violations.stream().limit(SHOWN_VIOLATIONS).forEach(violation -> {
            String episode = checker.all("episode").stream()
                    .filter(one -> contains(one, violation))
                    .map(one -> " in episode " + one.key())
                    .findFirst()
                    .orElse("");
            System.out.printf(
                    "%s at %s%s: %s%n",
                    violation.check(), Instant.ofEpochMilli(violation.at()), episode, violation.detail());
        });
    }

    private static boolean contains(Event episode, Checker.Violation violation) {
        return episode.begin() <= violation.at() && violation.at() <= episode.end();
    }

    static long succeeded(Checker checker, String action) {
        return checker.all(action).stream().filter(Event::ok).count();
    }

    private static String seconds(Map<String, Long> millis, String fault) {
        return millis.containsKey(fault) ? String.format(Locale.ROOT, "%.1f s", millis.get(fault) / 1000.0) : "-";
    }
}
