package sfo.agent.monitor;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.protocol.control.DeviceCounters;
import sfo.protocol.peer.MemberReport;

/** A volume's readings over a fixed period. Times are milliseconds of a monotonic clock. Not thread-safe. */
public final class Chart {
    /** No line connects readings that are this much further apart than usual. */
    private static final Duration GAP = Duration.ofSeconds(90);

    /**
     * @param age in milliseconds
     * @param appliance the one that served the volume
     * @param connected whether the point continues the line from the previous one
     * @param rates the averages since the previous point
     */
    public record Point(
            long age,
            String appliance,
            boolean connected,
            long usedBytes,
            Optional<Double> resyncFraction,
            Optional<Rates> rates) {}

    /** @param latencyMillis absent if there was no request */
    public record Rates(long readBytesPerSecond, long writtenBytesPerSecond, Optional<Double> latencyMillis) {}

    record Sample(long at, String appliance, MemberReport.Reading reading) {}

    private final long period;
    private final long step;
    private final List<Sample> samples = new ArrayList<>();

    Chart(Duration period, Duration step) {
        this.period = period.toMillis();
        this.step = step.toMillis();
    }

    /** Keeps one sample for each step, the newest one, and those on both sides of a change of the active appliance. */
    void add(Sample sample) {
        int last = samples.size() - 1;
        if (last >= 0
                && sample.reading().generation() < samples.get(last).reading().generation()
                && sample.at() - samples.get(last).at() < GAP.toMillis()) {
            return; // The late report of a former active appliance.
        }
        if (last > 0
                && samples.get(last).at() - samples.get(last - 1).at() < step
                && continues(samples.get(last - 1), samples.get(last))
                && continues(samples.get(last), sample)) {
            samples.remove(last);
        }
        samples.add(sample);
        while (sample.at() - samples.get(0).at() > period || samples.size() > 2 * period / step) {
            samples.remove(0);
        }
    }

    Sample newest() {
        return samples.get(samples.size() - 1);
    }

    private boolean continues(Sample before, Sample after) {
        return before.appliance().equals(after.appliance()) && after.at() - before.at() < step + GAP.toMillis();
    }

    List<Point> points(long now) {
        List<Point> points = new ArrayList<>();
        for (int i = 0; i < samples.size(); i++) {
            Sample sample = samples.get(i);
            boolean connected = i > 0 && continues(samples.get(i - 1), sample);
            if (now - sample.at() <= period) {
                points.add(new Point(
                        now - sample.at(),
                        sample.appliance(),
                        connected,
                        sample.reading().usedBytes(),
                        sample.reading()
                                .resync()
                                .map(resync -> (double) resync.doneBytes() / Math.max(1, resync.totalBytes())),
                        connected ? rates(samples.get(i - 1), sample) : Optional.empty()));
            }
        }
        return points;
    }

    /** Empty if the counters may belong to different devices, or have been reset. */
    private static Optional<Rates> rates(Sample before, Sample after) {
        if (before.reading().counters().isEmpty()
                || after.reading().counters().isEmpty()
                || before.reading().generation() != after.reading().generation()) {
            return Optional.empty();
        }
        DeviceCounters from = before.reading().counters().get();
        DeviceCounters to = after.reading().counters().get();
        long read = to.readBytes() - from.readBytes();
        long written = to.writtenBytes() - from.writtenBytes();
        long requests = to.requests() - from.requests();
        long waited = to.requestMillis() - from.requestMillis();
        long millis = after.at() - before.at();
        return read < 0 || written < 0 || waited < 0 || millis <= 0
                ? Optional.empty()
                : Optional.of(new Rates(
                        1000 * read / millis,
                        1000 * written / millis,
                        requests > 0 ? Optional.of((double) waited / requests) : Optional.empty()));
    }
}
