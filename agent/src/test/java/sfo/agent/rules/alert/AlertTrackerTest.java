package sfo.agent.rules.alert;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;

class AlertTrackerTest {
    private static final Alert DOWN = alert(Alert.Kind.APPLIANCE_DOWN, Alert.Severity.WARNING);
    private static final Alert DEGRADED = alert(Alert.Kind.MIRROR_DEGRADED, Alert.Severity.WARNING);

    private final Set<Alert> explained = new HashSet<>();
    private AlertTracker tracker = AlertTracker.of(List.of(), 0);

    private static Alert alert(Alert.Kind kind, Alert.Severity severity) {
        return new Alert(kind, "a", severity, "summary", "detail", "sfo status");
    }

    private List<Notice.State> at(long seconds, Alert... conditions) {
        AlertTracker.Result result =
                tracker.on(List.of(conditions), explained::contains, seconds * 1000, Sample.NOON.plusSeconds(seconds));
        tracker = result.next();
        return result.notices().stream().map(Notice::state).toList();
    }

    @Test
    void anAlertIsSentOnceAndClearedOnce() {
        assertThat(at(1, DOWN)).containsExactly(Notice.State.FIRING);
        assertThat(at(100, DOWN)).isEmpty();
        assertThat(at(101)).isEmpty();
        assertThat(tracker.active()).containsExactly(new ActiveAlert(DOWN, Sample.NOON.plusSeconds(1)));
        assertThat(at(106)).containsExactly(Notice.State.CLEARED);
        assertThat(at(200)).isEmpty();
        assertThat(tracker.active()).isEmpty();
    }

    @Test
    void aShortTransitionRaisesNothing() {
        assertThat(at(1, DEGRADED)).isEmpty();
        assertThat(at(10)).isEmpty();
        assertThat(at(20, DEGRADED)).isEmpty();
        assertThat(at(34, DEGRADED)).isEmpty();
        assertThat(at(35, DEGRADED)).containsExactly(Notice.State.FIRING);
    }

    @Test
    void anHourOfFlappingSendsFewNoticesAndStillClears() {
        List<Notice.State> sent = new ArrayList<>();
        for (int second = 0; second < 3600; second++) {
            sent.addAll(second % 40 < 10 ? at(second, DOWN) : at(second));
        }
        assertThat(sent).hasSize(7).endsWith(Notice.State.FIRING);
        assertThat(at(3600 + 640)).containsExactly(Notice.State.CLEARED);

        at(8000);
        assertThat(at(8001, DOWN)).containsExactly(Notice.State.FIRING);
        at(8002);
        assertThat(at(8007)).as("the flapping is forgotten").containsExactly(Notice.State.CLEARED);
    }

    @Test
    void aWorseSeverityIsSentAgain() {
        at(1, DOWN);
        assertThat(at(2, alert(Alert.Kind.APPLIANCE_DOWN, Alert.Severity.CRITICAL)))
                .containsExactly(Notice.State.FIRING);
    }

    @Test
    void afterARestartAnAlertIsNotRepeatedButClears() {
        tracker =
                AlertTracker.of(List.of(new ActiveAlert(DOWN, Sample.NOON), new ActiveAlert(DEGRADED, Sample.NOON)), 0);
        assertThat(at(10)).isEmpty();
        assertThat(at(30, DOWN)).isEmpty();
        assertThat(at(35, DOWN)).containsExactly(Notice.State.CLEARED);
        assertThat(tracker.active()).extracting(ActiveAlert::alert).containsExactly(DOWN);
    }

    @Test
    void aConsequenceIsListedButSentOnlyIfItOutlastsItsCause() {
        explained.add(DEGRADED);
        assertThat(at(0, DEGRADED)).isEmpty();
        assertThat(at(100, DEGRADED)).isEmpty();
        assertThat(tracker.findings("a")).hasSize(1);
        assertThat(at(101)).isEmpty();
        assertThat(at(200)).as("what was not sent is not cleared").isEmpty();

        assertThat(at(300, DEGRADED)).isEmpty();
        assertThat(at(400, DEGRADED)).isEmpty();
        explained.clear();
        assertThat(at(414, DEGRADED)).isEmpty();
        assertThat(at(415, DEGRADED)).hasSize(1);
    }
}
