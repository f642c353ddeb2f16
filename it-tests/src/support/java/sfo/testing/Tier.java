package sfo.testing;

import java.util.Comparator;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.platform.engine.TestTag;

/** The test tiers, from the least to the most demanding. */
enum Tier {
    QUICK,
    HOST,
    LONG,
    /** Tests that cannot share the host's kernel and need a VM. Only {@code KernelContractsIT} runs these tests. */
    VM;

    /** The JUnit tag, which is also the name used in {@code sfo.tiers}. */
    String tag() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** A test belongs to the most demanding tier that it is tagged with. */
    static Tier of(Set<TestTag> tags) {
        return Stream.of(values())
                .filter(tier -> tags.contains(TestTag.create(tier.tag())))
                .max(Comparator.naturalOrder())
                .orElse(QUICK);
    }
}
