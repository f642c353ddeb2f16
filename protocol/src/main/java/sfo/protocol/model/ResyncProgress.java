package sfo.protocol.model;

import java.time.Duration;
import java.util.Optional;

/**
 * How far the current phase of a resync has come.
 *
 * @param phase {@link #COMPARING} or {@link #COPYING}; a string, so that this release can read phases that a later
 *     release adds
 * @param totalBytes can grow while clients write; 0 until it is known
 * @param bytesPerSecond the recent rate; 0 if it has not been measured yet, or if the resync is stalled
 */
public record ResyncProgress(String phase, long doneBytes, long totalBytes, long bytesPerSecond) {
    /** Both appliances read their disks and exchange checksums. */
    public static final String COMPARING = "comparing";

    public static final String COPYING = "copying";

    public static ResyncProgress comparing(long doneBytes, long totalBytes) {
        return new ResyncProgress(COMPARING, doneBytes, totalBytes, 0);
    }

    public static ResyncProgress copying(long doneBytes, long totalBytes) {
        return new ResyncProgress(COPYING, doneBytes, totalBytes, 0);
    }

    public ResyncProgress withRate(long rate) {
        return new ResyncProgress(phase, doneBytes, totalBytes, rate);
    }

    public long remainingBytes() {
        return Math.max(0, totalBytes - doneBytes);
    }

    /** The completed fraction of this phase, from 0 to 1. */
    public double fraction() {
        return totalBytes <= 0 ? 0 : Math.max(0, Math.min(1, (double) doneBytes / totalBytes));
    }

    /** The time left in this phase at the current rate, rounded up to seconds; empty if the rate is unknown. */
    public Optional<Duration> timeLeft() {
        return bytesPerSecond <= 0
                ? Optional.empty()
                : Optional.of(Duration.ofSeconds((remainingBytes() + bytesPerSecond - 1) / bytesPerSecond));
    }
}
