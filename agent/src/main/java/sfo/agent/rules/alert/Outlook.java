package sfo.agent.rules.alert;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import sfo.protocol.control.Views;
import sfo.protocol.model.MirrorState;
import sfo.protocol.peer.Finding;

/**
 * The live status with everything that has been decided about it. The dashboard only renders this.
 *
 * @param verdicts one for each group, the most urgent first
 * @param readiness by group, only the checks that still apply
 * @param operations the newest operation of each group, on any member
 * @param drills the newest drill of each group, on any member
 */
public record Outlook(
        Views.StatusView status,
        List<String> down,
        List<Verdict> verdicts,
        Map<String, Views.CheckView> readiness,
        Map<String, Views.SagaView> operations,
        Map<String, Views.SagaView> drills) {
    private static final Set<String> OPERATIONS = Set.of("failover", "start", "resume", "undo", "move", "handover");
    private static final Set<String> UNREACHABLE = Set.of("unreachable", "down", "absent");

    /** After this time, a failover that was rolled back is taken to belong to an earlier outage. */
    private static final Duration SAME_OUTAGE = Duration.ofHours(1);

    /**
     * @param seen the last observation, which can be older than the status
     * @param history newest first
     */
    public static Outlook of(
            Views.StatusView status,
            Optional<Observation> seen,
            List<Finding> findings,
            List<Views.SagaView> history,
            Instant now) {
        // Heartbeats tell sooner than the membership state, both when an appliance fails and when it returns.
        List<String> down = seen.map(Observation::down)
                .orElseGet(() -> status.members().stream()
                        .filter(member -> !member.self() && UNREACHABLE.contains(member.state()))
                        .map(Views.MemberView::appliance)
                        .toList());
        Map<String, Views.CheckView> readiness = status.groups().stream()
                .flatMap(group -> seen.flatMap(observation -> currentCheck(group, observation)).stream())
                .collect(Collectors.toMap(Views.CheckView::group, Function.identity()));
        Map<String, Views.SagaView> operations = newest(history, OPERATIONS);
        List<Verdict> verdicts = status.groups().stream()
                .map(group -> VerdictRules.of(new VerdictRules.Facts(
                        status.appliance(),
                        group,
                        down,
                        Optional.ofNullable(readiness.get(name(group))),
                        seen.map(_ -> concerning(name(group), status, findings)),
                        Optional.ofNullable(operations.get(name(group))).filter(last -> isFailedFailover(last, now)))))
                .sorted(Comparator.comparing(Verdict::tone))
                .toList();
        return new Outlook(status, down, verdicts, readiness, operations, newest(history, Set.of("drill")));
    }

    private static String name(Views.GroupView group) {
        return group.definition().name();
    }

    /** A check from before a change of role or replication says nothing about the group as it is now. */
    private static Optional<Views.CheckView> currentCheck(Views.GroupView group, Observation seen) {
        return Optional.ofNullable(seen.readiness().get(name(group)))
                .filter(_ ->
                        seen.status().groups().stream().map(Outlook::situation).anyMatch(situation(group)::equals));
    }

    private static List<Object> situation(Views.GroupView group) {
        return List.of(
                name(group),
                group.claim(),
                group.servedHere(),
                VerdictRules.isOperating(group),
                group.mirrors().stream().map(MirrorState::sync).toList());
    }

    private static List<Finding> concerning(String group, Views.StatusView status, List<Finding> findings) {
        List<String> others = status.groups().stream()
                .map(Outlook::name)
                .filter(name -> !name.equals(group))
                .toList();
        return findings.stream()
                .filter(finding -> !others.contains(finding.subject().split("/", 2)[0]))
                .toList();
    }

    private static boolean isFailedFailover(Views.SagaView row, Instant now) {
        return row.kind().equals("failover")
                && row.state().equals("UNDONE")
                && row.started().plus(SAME_OUTAGE).isAfter(now);
    }

    private static Map<String, Views.SagaView> newest(List<Views.SagaView> history, Set<String> kinds) {
        return history.stream()
                .filter(row -> kinds.contains(row.kind()))
                .collect(Collectors.toMap(Views.SagaView::group, Function.identity(), (newer, _) -> newer));
    }
}
