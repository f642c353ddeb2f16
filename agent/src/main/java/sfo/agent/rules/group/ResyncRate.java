package sfo.agent.rules.group;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import sfo.protocol.model.ResyncProgress;

/** The rate of one volume's resync, averaged over its recent samples. Immutable. */
public final class ResyncRate {
    public static final ResyncRate NONE = new ResyncRate("", List.of());

    private static final long WINDOW = Duration.ofSeconds(10).toNanos();
    /**
     * The shortest sampling interval. Progress comes in bursts, so a shorter interval would give a meaningless rate.
     */
    private static final long SHORTEST = Duration.ofMillis(500).toNanos();

    private record Sample(long nanos, long bytes) {}

    private final String phase;
    private final List<Sample> samples;

    private ResyncRate(String phase, List<Sample> samples) {
        this.phase = phase;
        this.samples = samples;
    }

    /**
     * Adds a sample. A new phase, or a resync that started over, discards the earlier ones.
     *
     * @param nanos the sample's time on a monotonic clock
     */
    public ResyncRate after(ResyncProgress progress, long nanos) {
        boolean continues =
                !samples.isEmpty() && phase.equals(progress.phase()) && last().bytes() <= progress.doneBytes();
        List<Sample> next = new ArrayList<>(continues ? samples : List.of());
        next.add(new Sample(nanos, progress.doneBytes()));
        while (next.size() > 2 && nanos - next.get(1).nanos() >= WINDOW) {
            next.remove(0);
        }
        return new ResyncRate(progress.phase(), List.copyOf(next));
    }

    /** The average rate; 0 until the samples span enough time. */
    public long bytesPerSecond() {
        if (samples.isEmpty()) {
            return 0;
        }
        Sample first = samples.get(0);
        long nanos = last().nanos() - first.nanos();
        return nanos < SHORTEST ? 0 : Math.round((last().bytes() - first.bytes()) * 1e9 / nanos);
    }

    private Sample last() {
        return samples.get(samples.size() - 1);
    }
}
