package sfo.agent.rules.alert;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import sfo.protocol.peer.Finding;

/** Makes the one list of the cluster's findings that the status, the alert list, the metrics and the dashboard show. */
public final class ClusterFindings {
    private static final Comparator<Finding> URGENCY = Comparator.comparing(Finding::clearing)
            .thenComparing(finding -> !finding.severity().equals(Alert.Severity.CRITICAL.name()))
            .thenComparing(finding -> finding.severity().equals(Alert.Severity.INFO.name()));

    private ClusterFindings() {}

    /**
     * Returns one finding for each kind and subject, the most urgent first. Of equally urgent ones, this appliance's own
     * is kept, because its command can be run here.
     */
    public static List<Finding> of(List<Finding> own, List<Finding> ofPeers) {
        Map<List<String>, Finding> kept = new LinkedHashMap<>();
        Stream.concat(own.stream(), ofPeers.stream())
                .forEach(finding -> kept.merge(
                        List.of(finding.kind(), finding.subject()),
                        finding,
                        (first, second) -> URGENCY.compare(first, second) <= 0 ? first : second));
        return kept.values().stream()
                .sorted(URGENCY.thenComparing(Finding::kind).thenComparing(Finding::subject))
                .toList();
    }
}
