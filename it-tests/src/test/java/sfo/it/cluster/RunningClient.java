package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.NavigableSet;
import sfo.agent.lab.Workload;

/**
 * A running workload, with checks that none of its acknowledged changes were lost.
 *
 * @param pause the workload's pause after each change, which is subtracted from the measured waits
 */
public record RunningClient(Workload workload, Duration pause) {
    public RunningClient(Workload workload) {
        this(workload, Duration.ZERO);
    }

    /** The number of acknowledged changes. */
    public int count() {
        return workload.log().count();
    }

    public void awaitWrites(int more) {
        int wanted = count() + more;
        Wait.until(more + " more writes of " + workload.name(), workload.log()::lastError, error -> count() >= wanted);
    }
    /**
     * Waits for a write that began after this call. That takes two writes, because the first may already be in
     * progress.
     */
    public void awaitWrite() {
        awaitWrites(2);
    }
    /** @param since a value of {@link System#nanoTime} */
    public Duration longestWait(long since) {
        return withoutPause(workload.log().longestGap(since));
    }

    private Duration withoutPause(Duration gap) {
        return gap.compareTo(pause) > 0 ? gap.minus(pause) : Duration.ZERO;
    }
    /** @param since a value of {@link System#nanoTime} */
    public List<String> errors(long since) {
        return List.copyOf(workload.log().timedErrorsAfter(since).values());
    }

    /** One line with the longest wait, which may not have ended yet, and the errors. Call it while the workload runs. */
    public String report(long since) {
        NavigableSet<Long> successes = workload.log().successes();
        long last = successes.isEmpty() ? since : successes.last();
        long ended = count() > 1 && last - since > 0 ? longestWait(since).toNanos() : 0;
        long current = withoutPause(Duration.ofNanos(System.nanoTime() - last)).toNanos();
        List<String> errors = errors(since);
        return String.format(
                        Locale.ROOT,
                        "%-20s %s %5.1f s, errors: %d %s",
                        workload.name(),
                        current > ended ? "still waiting" : "longest wait ",
                        Math.max(current, ended) / 1e9,
                        errors.size(),
                        String.join("; ", errors.stream().distinct().limit(3).toList()))
                .strip();
    }

    /** Stops the workload, and reads every acknowledged change through a new connection. */
    public Workload.Verdict verify() {
        workload.stop();
        return Unchecked.get(workload::verify);
    }

    public void assertNothingLost() {
        Workload.Verdict verdict = verify();
        assertThat(verdict.acknowledged())
                .as("changes acknowledged to %s", workload.name())
                .isPositive();
        assertThat(verdict.lost())
                .as("lost, of %d acknowledged changes", verdict.acknowledged())
                .isEmpty();
    }
}
