package sfo.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends the tier, outcome, name and detail of each test, separated by tabs, to the file named by
 * {@code sfo.outcomes}. For a skipped test, the detail is the reason. For a timeout, it is the {@code sfo.only} value
 * that reruns the test. {@code it-tests/bin/test-summary} evaluates the files of all modules.
 */
public final class OutcomeLog implements TestExecutionListener {
    private final Map<String, Tier> tiers = new ConcurrentHashMap<>();

    @Override
    public void executionStarted(TestIdentifier test) {
        tiers.put(test.getUniqueId(), tier(test));
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        append(test, "skipped", reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        switch (result.getStatus()) {
            case SUCCESSFUL -> {
                if (test.isTest()) {
                    append(test, "passed", "");
                }
            }
            case FAILED -> {
                if (result.getThrowable().filter(OutcomeLog::isOnlyTimeout).isPresent()) {
                    append(test, "timeout", selector(test.getUniqueIdObject()));
                } else {
                    append(test, "failed", "");
                }
            }
            case ABORTED -> {
                Throwable cause = result.getThrowable().orElseThrow();
                append(
                        test,
                        cause instanceof KernelSupport.Missing ? "unsupported" : "skipped",
                        String.valueOf(cause.getMessage()));
            }
        }
    }

    /**
     * Whether a timeout was the test's only failure. False if a check after the test also failed an assertion, which
     * appears as a suppressed exception.
     */
    static boolean isOnlyTimeout(Throwable failure) {
        boolean timedOut = Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> cause instanceof TimeoutException || cause instanceof ConditionTimeoutException);
        return timedOut
                && Stream.of(failure.getSuppressed())
                        .allMatch(other -> !(other instanceof AssertionError) || isOnlyTimeout(other));
    }

    /** {@code Class#method}, or only the class if it failed outside a test. */
    static String selector(UniqueId test) {
        return test.getSegments().stream()
                .filter(segment -> segment.getType().matches("class|method|test-factory|test-template"))
                .map(segment -> segment.getValue().replaceAll("\\(.*", "").replaceAll(".*\\.", ""))
                .collect(Collectors.joining("#"));
    }

    /** A dynamic test has no tags, and takes the tier of its factory. */
    private Tier tier(TestIdentifier test) {
        return test.getTags().isEmpty()
                ? test.getParentId().map(tiers::get).orElse(Tier.QUICK)
                : Tier.of(test.getTags());
    }

    private synchronized void append(TestIdentifier test, String outcome, String reason) {
        String file = System.getProperty("sfo.outcomes");
        if (file == null) {
            return;
        }
        String name = test.getUniqueIdObject().getSegments().stream()
                .skip(1)
                .map(UniqueId.Segment::getValue)
                .collect(Collectors.joining(" "));
        String line = String.join("\t", tier(test).tag(), outcome, name, reason.replaceAll("\\s+", " "));
        try {
            Files.writeString(Path.of(file), line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
