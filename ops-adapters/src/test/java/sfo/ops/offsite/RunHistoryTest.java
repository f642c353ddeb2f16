package sfo.ops.offsite;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import sfo.protocol.model.SnapshotName;

class RunHistoryTest {
    private final List<String> paths = new ArrayList<>();
    private int runs;

    private static Instant day(int number) {
        return Instant.EPOCH.plus(Duration.ofDays(1000L + number));
    }

    private RunHistory.Run run(int day, boolean complete) {
        RunHistory.Run run = new RunHistory.Run(++runs, day(day), complete);
        paths.addAll(List.of(run.directory(), run.deleted()));
        if (complete) {
            paths.add(run.directory() + "/" + RsyncCopy.MANIFEST);
        }
        return run;
    }

    private List<RunHistory.Run> daily(int first, int last) {
        return IntStream.rangeClosed(first, last)
                .mapToObj(day -> run(day, true))
                .toList();
    }

    private List<String> expired(int days, int today) {
        return RunHistory.of(paths).expired(days, false, day(today));
    }

    @Test
    void aStateLastsAsLongAsWhatTheNextRunRetained() {
        List<RunHistory.Run> all = daily(1, 5);
        assertThat(expired(3, 6))
                .containsExactly(
                        all.get(0).directory(), all.get(0).deleted(), all.get(1).deleted());
    }

    @Test
    void theLastCompleteStateSurvivesFailedRuns() {
        RunHistory.Run good = run(1, true);
        RunHistory.Run failed = run(2, false);
        assertThat(expired(0, 3)).containsExactly(good.deleted());
        assertThat(RunHistory.of(paths).retainedAfter(good)).containsExactly(failed.deleted());
    }

    @Test
    void aWrongClockExpiresNothingAndDoesNotStopExpiry() {
        List<RunHistory.Run> all = daily(1, 3);
        assertThat(expired(30, 400)).isEmpty();
        RunHistory.Run ahead = run(400, true);
        RunHistory.Run behind = run(-400, true);
        daily(4, 20);
        assertThat(expired(30, 21)).isEmpty();
        daily(21, 40);
        assertThat(expired(30, 41))
                .contains(all.get(2).directory(), ahead.directory(), ahead.deleted(), behind.directory());
    }

    @Test
    void filesThatAnEarlierReleaseRetainedExpireByTheirAge() {
        String earlier = RunHistory.DELETED + SnapshotName.stamp(day(0));
        paths.addAll(List.of(earlier, RunHistory.DELETED + "mine"));
        daily(1, 3);
        assertThat(expired(30, 4)).isEmpty();
        assertThat(expired(3, 4)).containsExactly(earlier);
    }

    @Test
    void aReplacedDirectoryCanBeKeptForEver() {
        RunHistory.Run run = run(1, true);
        paths.add(run.deleted() + RunHistory.REPLACED);
        assertThat(RunHistory.of(paths).expired(0, true, day(2))).containsExactly(run.deleted());
    }
}
