package sfo.agent.rules.alert;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.protocol.peer.Finding;

class ClusterFindingsTest {
    @Test
    void membersInContactAgreeAndHideNothing() {
        Random random = new Random(1);
        for (int round = 0; round < 2000; round++) {
            List<Finding> a = some("a", random);
            List<Finding> b = some("b", random);
            List<Finding> onA = ClusterFindings.of(a, b);

            assertThat(verdicts(onA)).doesNotHaveDuplicates().isEqualTo(verdicts(ClusterFindings.of(b, a)));
            Stream.concat(a.stream(), b.stream())
                    .filter(raised -> !raised.clearing())
                    .forEach(raised -> assertThat(onA)
                            .anyMatch(shown -> shown.kind().equals(raised.kind())
                                    && shown.subject().equals(raised.subject())
                                    && !shown.clearing()
                                    && (shown.severity().equals("CRITICAL")
                                            || raised.severity().equals("WARNING"))));
        }
    }

    @Test
    void theOwnOfTwoEqualFindingsIsShown() {
        Finding own = finding("VOLUME_FULL", "g/v", "WARNING", "b", false);

        assertThat(ClusterFindings.of(List.of(own), List.of(finding("VOLUME_FULL", "g/v", "WARNING", "a", false))))
                .containsExactly(own);
    }

    @Test
    void anAlertIsClearingOnceItsConditionHasEnded() {
        Alert full = new Alert(Alert.Kind.VOLUME_FULL, "g/v", Alert.Severity.WARNING, "", "", "");
        AlertTracker raised = AlertTracker.of(List.of(), 0)
                .on(List.of(full), _ -> false, 0, Instant.EPOCH)
                .next();

        assertThat(raised.findings("a")).containsExactly(finding("VOLUME_FULL", "g/v", "WARNING", "a", false));
        assertThat(raised.on(List.of(), _ -> false, 1, Instant.EPOCH).next().findings("a"))
                .containsExactly(finding("VOLUME_FULL", "g/v", "WARNING", "a", true));
    }

    private static List<Finding> some(String appliance, Random random) {
        List<Finding> findings = new ArrayList<>();
        for (String kind : List.of("VOLUME_FULL", "OF_A_LATER_RELEASE")) {
            for (String subject : List.of("g", "g/v")) {
                if (random.nextBoolean()) {
                    findings.add(finding(
                            kind,
                            subject,
                            random.nextBoolean() ? "WARNING" : "CRITICAL",
                            appliance,
                            random.nextBoolean()));
                }
            }
        }
        return findings;
    }

    private static List<String> verdicts(List<Finding> findings) {
        return findings.stream()
                .map(it -> String.join(" ", it.kind(), it.subject(), it.severity(), String.valueOf(it.clearing())))
                .toList();
    }

    private static Finding finding(String kind, String subject, String severity, String appliance, boolean clearing) {
        return new Finding(kind, subject, severity, "", "", "", Instant.EPOCH, appliance, clearing);
    }
}
