package sfo.agent.rules.history;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import sfo.protocol.control.Drill;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views.SagaView;
import sfo.protocol.control.Views.StepView;
import sfo.protocol.model.Claim;
import sfo.protocol.plan.Phase;

/** Combines the members' rows, and answers questions about them. */
public final class HistoryRules {
    public static final Comparator<SagaView> NEWEST_FIRST =
            Comparator.comparing(SagaView::started).thenComparing(SagaView::id).reversed();

    private static final int RUNS_FOR_AN_ESTIMATE = 5;
    private static final Set<String> STARTS = Set.of("failover", "start", "resume", "handover");

    private HistoryRules() {}

    /** An ID alone is not enough, because it is used again after a group was destroyed or a journal was lost. */
    public static String key(SagaView row) {
        return row.id() + " " + row.started();
    }

    /** Joins both appliances' halves of each undo and move into one row, and sorts the rows. */
    public static List<SagaView> joined(List<SagaView> rows) {
        Map<Claim, SagaView> received = rows.stream()
                .filter(row -> row.kind().equals("handover"))
                .collect(Collectors.toMap(SagaView::claim, row -> row, (first, _) -> first));
        Set<Claim> offered = rows.stream()
                .filter(HistoryRules::hasOffered)
                .map(SagaView::claim)
                .collect(Collectors.toSet());
        return rows.stream()
                .filter(row -> !(row.kind().equals("handover") && offered.contains(row.claim())))
                .map(row -> hasOffered(row) && received.containsKey(row.claim())
                        ? join(row, received.get(row.claim()))
                        : row)
                .sorted(NEWEST_FIRST)
                .toList();
    }

    private static boolean hasOffered(SagaView row) {
        return row.handOverStarted().isPresent() && !row.claim().appliance().equals(row.appliance());
    }

    private static SagaView join(SagaView giver, SagaView receiver) {
        Stream<StepView> started = receiver.steps().stream()
                .map(step -> new StepView(
                        receiver.appliance() + "/" + step.id(),
                        step.phase(),
                        "On " + receiver.appliance() + ": " + step.title(),
                        step.state(),
                        step.millis(),
                        step.detail()));
        return giver.with(
                giver.appliance(),
                Stream.concat(giver.steps().stream(), started).toList());
    }

    /**
     * The median duration of the group's last successful undos and moves, or failovers. Without any, that of its other
     * starts.
     *
     * @param rows newest first
     */
    public static Optional<Duration> estimate(List<SagaView> rows, String group, boolean handOver) {
        return median(rows, group, handOver ? Set.of("undo", "move") : Set.of("failover"))
                .or(() -> median(rows, group, STARTS));
    }

    private static Optional<Duration> median(List<SagaView> rows, String group, Set<String> kinds) {
        List<Duration> runs = rows.stream()
                .filter(row -> row.group().equals(group)
                        && kinds.contains(row.kind())
                        && row.state().equals("DONE"))
                .flatMap(row -> row.duration().stream())
                .limit(RUNS_FOR_AN_ESTIMATE)
                .sorted()
                .toList();
        return runs.stream().skip(runs.size() / 2).findFirst();
    }

    /** The row of a drill. Without a report, the drill is running. */
    public static SagaView drill(String group, Requests.Operator by, Instant started, Optional<Drill> report) {
        return new SagaView(
                "drill-" + group + "-" + started.toEpochMilli(),
                group,
                "drill",
                Claim.NONE,
                report.map(drill -> switch (drill.outcome()) {
                            case PASSED -> "DONE";
                            case FAILED -> "FAILED";
                            case INTERRUPTED, SKIPPED -> "INTERRUPTED";
                        })
                        .orElse("RUNNING"),
                by.user(),
                by.reason(),
                started,
                report.map(drill -> started.plusMillis(drill.millis())),
                report.map(HistoryRules::steps).orElse(List.of()),
                Optional.empty(),
                List.of());
    }

    private static List<StepView> steps(Drill drill) {
        List<Drill.Check> checks = Stream.concat(
                        drill.checks().stream(),
                        drill.untested().stream()
                                .map(what -> new Drill.Check("Not tested: " + what, Drill.Outcome.SKIPPED, 0, "")))
                .toList();
        return IntStream.range(0, checks.size())
                .mapToObj(index -> step(index, checks.get(index)))
                .toList();
    }

    private static StepView step(int index, Drill.Check check) {
        String state = switch (check.outcome()) {
            case PASSED -> "done";
            case FAILED -> "failed";
            case SKIPPED, INTERRUPTED -> "skipped";
        };
        return new StepView("check." + index, Phase.VERIFY, check.title(), state, check.millis(), check.detail());
    }
}
