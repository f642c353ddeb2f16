package sfo.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Selects the tiers listed in {@code sfo.tiers}. If {@code sfo.slice} is set, the long tier is limited to that line of
 * {@code it-tests/slices.txt}. A test named with {@code -Dtest} or {@code -Dit.test} runs whatever its tier.
 */
public final class TierFilter implements PostDiscoveryFilter {
    private final Properties properties;
    private final Path slices;

    public TierFilter() {
        this(System.getProperties(), Path.of("../it-tests/slices.txt"));
    }

    TierFilter(Properties properties, Path slices) {
        this.properties = properties;
        this.slices = slices;
    }

    @Override
    public FilterResult apply(TestDescriptor test) {
        if (test.getSource().orElse(null) instanceof MethodSource method) {
            String topLevelClass = method.getClassName().replaceAll(".*\\.|\\$.*", "");
            return FilterResult.includedIf(selects(Tier.of(test.getTags()), topLevelClass));
        }
        // ArchUnit rules are fields. JUnit removes an excluded class only if it has no children.
        return FilterResult.includedIf(!test.isTest() || selects(Tier.QUICK, ""));
    }

    boolean selects(Tier tier, String testClass) {
        String tiers = properties.getProperty("sfo.tiers");
        if (tiers == null) {
            return true; // started by an IDE or by the VM testbed
        }
        if (properties.containsKey("test") || properties.containsKey("it.test")) {
            return tier != Tier.VM;
        }
        // The slice is looked up in every run, so that a long test in no slice is noticed at once.
        boolean inSlice = tier != Tier.LONG || isInSlice(testClass);
        return inSlice && List.of(tiers.split(",")).contains(tier.tag());
    }

    private boolean isInSlice(String testClass) {
        try (Stream<String> lines = Files.lines(slices)) {
            String slice = lines.filter(line -> !line.startsWith("#"))
                    .map(line -> List.of(line.split("\\s+")))
                    .filter(columns -> columns.contains(testClass))
                    .map(columns -> columns.get(0))
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException(
                            testClass + " has long tests that CI would never run. Add it to " + slices));
            return properties.getProperty("sfo.slice", slice).equals(slice);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
