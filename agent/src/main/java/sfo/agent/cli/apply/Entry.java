package sfo.agent.cli.apply;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.cli.render.Render;
import sfo.protocol.model.ByteSizes;

/** One object of a group file. It omits the values that are defaults. */
final class Entry {
    private static final List<Object> EMPTY = List.of("", false, 0, List.of(), Map.of());

    final Map<String, Object> values = new LinkedHashMap<>();

    Entry put(String key, Object value) {
        if (!EMPTY.contains(value)) {
            values.put(key, value instanceof Enum<?> constant ? Render.word(constant) : value);
        }
        return this;
    }

    /** Stores the value if it is present, even if it is 0 or false. */
    Entry putIfPresent(String key, Optional<?> value) {
        value.ifPresent(it -> values.put(key, it));
        return this;
    }

    Entry putUnless(String key, Object value, Object standard) {
        return value.equals(standard) ? this : put(key, value);
    }

    /** Formats a size in the largest unit that divides it evenly. Returns an empty string for 0. */
    static String size(long bytes) {
        return bytes == 0 ? "" : ByteSizes.exact(bytes);
    }

    /** Describes the values that differ in {@code after}; empty if there are none. */
    String changesTo(Entry after) {
        return Stream.concat(values.keySet().stream(), after.values.keySet().stream())
                .distinct()
                .filter(key -> !Objects.equals(values.get(key), after.values.get(key)))
                .map(key -> key + ": " + shown(key) + " -> " + after.shown(key))
                .collect(Collectors.joining("; "));
    }

    private String shown(String key) {
        return values.containsKey(key) ? Hocon.line(values.get(key)) : "(default)";
    }
}
