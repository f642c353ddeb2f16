package sfo.protocol.peer;

import java.util.Comparator;
import java.util.stream.Stream;

/** The order of the cipher suites on connections that carry a volume's data. */
public final class Ciphers {
    private Ciphers() {}

    /** Puts ChaCha20 first. The agent runs without the optimizing compiler, which AES-GCM needs to be fast. */
    public static String[] fastestFirst(String[] suites) {
        return Stream.of(suites)
                .sorted(Comparator.comparing(suite -> !suite.contains("CHACHA20")))
                .toArray(String[]::new);
    }
}
