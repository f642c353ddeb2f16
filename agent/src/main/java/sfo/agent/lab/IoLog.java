package sfo.agent.lab;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Records a client's errors and the completion time of each successful I/O. Times come from {@link System#nanoTime()}.
 */
public final class IoLog {
    private final List<Long> good = new ArrayList<>();
    private final NavigableMap<Long, String> errors = new TreeMap<>();

    public synchronized void good(long nanos) {
        good.add(nanos);
        notifyAll();
    }

    public synchronized void failed(String why) {
        errors.put(System.nanoTime(), why);
    }

    public synchronized int count() {
        return good.size();
    }

    public synchronized Optional<String> lastError() {
        return Optional.ofNullable(errors.lastEntry()).map(Map.Entry::getValue);
    }

    /** The errors since {@code nanos}, by their time. */
    public synchronized NavigableMap<Long, String> timedErrorsAfter(long nanos) {
        return new TreeMap<>(errors.tailMap(nanos, true));
    }

    /** The end of every successful I/O. */
    public synchronized NavigableSet<Long> successes() {
        return new TreeSet<>(good);
    }

    /** The end of the first successful I/O after {@code nanos}; empty if there was none yet. */
    public synchronized OptionalLong firstAfter(long nanos) {
        return good.stream()
                .mapToLong(Long::longValue)
                .filter(t -> t - nanos > 0)
                .findFirst();
    }

    /** Waits for a successful I/O after {@code nanos}. Returns false on a timeout. */
    public synchronized boolean awaitAfter(long nanos, Duration limit) throws InterruptedException {
        long deadline = System.nanoTime() + limit.toNanos();
        while (good.isEmpty() || good.get(good.size() - 1) - nanos <= 0) {
            long left = deadline - System.nanoTime();
            if (left <= 0) {
                return false;
            }
            wait(Math.max(1, left / 1_000_000));
        }
        return true;
    }

    /** Waits for the first successful I/O of a client that was started at {@code nanos}. */
    void awaitStart(String client, long nanos) throws IOException {
        try {
            if (!awaitAfter(nanos, Duration.ofSeconds(30))) {
                throw new IOException(
                        client + ": no successful I/O in 30 s: " + lastError().orElse("no response"));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while " + client + " was starting", e);
        }
    }

    /** The longest interval between two consecutive successful I/Os that ended after {@code from}. */
    public synchronized Duration longestGap(long from) {
        if (good.size() < 2 || firstAfter(from).isEmpty()) {
            throw new IllegalStateException("no gap can be measured: the client completed too few I/O operations");
        }
        long longest = 0;
        for (int i = 1; i < good.size(); i++) {
            if (good.get(i) - from > 0) {
                longest = Math.max(longest, good.get(i) - good.get(i - 1));
            }
        }
        return Duration.ofNanos(longest);
    }
}
