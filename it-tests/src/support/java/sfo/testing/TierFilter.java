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
 * Selects the tiers listed in {@code sfo.tiers}. If {@code sfo.slice} is set, the long tier is limited to that slice of
 * {@code it-tests/slices.txt}. {@code sfo.only} limits the selection further, to a comma-separated list of classes and
 * {@code Class#method} names. A test named with {@code -Dtest} or {@code -Dit.test} runs whatever its tier.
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
            return FilterResult.includedIf(selects(Tier.of(test.getTags()), topLevelClass, method.getMethodName()));
        }
        // Keep containers. Tests without a method are ArchUnit rules, which belong to the quick tier.
        return FilterResult.includedIf(!test.isTest() || selects(Tier.QUICK, "", ""));
    }

    boolean selects(Tier tier, String testClass, String method) {
        String tiers = properties.getProperty("sfo.tiers");
        if (tiers == null) {
            return true; // started by an IDE or by the VM testbed
        }
        if (properties.containsKey("test") || properties.containsKey("it.test")) {
            return tier != Tier.VM;
        }
        List<String> names = List.of(testClass + "#" + method, testClass);
        // Look up the slice even when long tests are not selected, so that a long test missing from slices.txt is
        // noticed at once.
        boolean inSlice = tier != Tier.LONG || isInSlice(names);
        String only = properties.getProperty("sfo.only");
        return inSlice
                && List.of(tiers.split(",")).contains(tier.tag())
                && (only == null || Stream.of(only.split(",")).anyMatch(names::contains));
    }

    /** An entry for the method takes precedence over the entry for its class. */
    private boolean isInSlice(List<String> names) {
        List<List<String>> lines;
        try {
            lines = Files.readAllLines(slices).stream()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> List.of(line.replace("backports:", "").split("\\s+")))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        String slice = names.stream()
                .flatMap(name -> lines.stream().filter(columns -> columns.contains(name)))
                .map(columns -> columns.get(0))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        names.get(0) + " is a long test that CI would never run. Add its class to " + slices));
        return properties.getProperty("sfo.slice", slice).equals(slice);
    }
}
