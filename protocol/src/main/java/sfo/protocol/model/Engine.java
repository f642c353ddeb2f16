package sfo.protocol.model;

import java.util.Locale;
import java.util.stream.Stream;

/** The replication engine of a volume that the agents create. */
public enum Engine {
    BUILTIN,
    DRBD;

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** @param what the option or key, for the error */
    public static Engine parse(String what, String word) {
        return Stream.of(values())
                .filter(engine -> engine.word().equals(word))
                .findFirst()
                .orElseThrow(() -> new Invalid(what, word, "builtin or drbd"));
    }
}
