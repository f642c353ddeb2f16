package sfo.it.simulate;

import com.fasterxml.jackson.core.type.TypeReference;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import sfo.protocol.json.Json;

/**
 * The last result of each scenario that injects a real fault, such as a power cut or a failing disk, by test class and
 * name.
 */
public final class RealFaults {
    /** Relative to the project's root. */
    public static final Path FILE = Path.of("it-tests/target/real-faults.json");

    private final Path file;
    private final Map<String, Map<String, Story>> classes;

    /**
     * @param invariants the invariants that the scenario tests
     * @param faults a lower bound on the number of injected faults
     * @param violated whether the scenario failed */
    public record Story(Set<String> invariants, int faults, boolean violated) {}

    record Count(long stories, long faults, long violations) {}

    private RealFaults(Path file, Map<String, Map<String, Story>> classes) {
        this.file = file;
        this.classes = classes;
    }

    /** Loads the recorded results. A missing file has none. */
    public static RealFaults at(Path file) {
        try {
            Map<String, Map<String, Story>> all = Files.exists(file)
                    ? Json.MAPPER.readValue(file.toFile(), new TypeReference<Map<String, Map<String, Story>>>() {})
                    : Map.of();
            return new RealFaults(file, new TreeMap<>(all));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Merges the results of a run, by class and name, into the file. */
    public void write(Map<String, Map<String, Story>> run) {
        run.forEach((name, stories) ->
                classes.computeIfAbsent(name, one -> new TreeMap<>()).putAll(stories));
        try {
            Files.createDirectories(file.toAbsolutePath().getParent());
            Json.MAPPER.writerWithDefaultPrettyPrinter().writeValue(file.toFile(), classes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    interface Row {
        void of(String test, Set<String> invariants, Count count);
    }

    /** Reports one row for each test class. */
    void forEach(Row row) {
        classes.forEach((name, stories) -> {
            Set<String> invariants = new TreeSet<>();
            stories.values().forEach(story -> invariants.addAll(story.invariants()));
            row.of(name.substring(name.lastIndexOf('.') + 1), invariants, count(stories.values(), story -> true));
        });
    }

    Count of(String invariant) {
        return count(
                classes.values().stream()
                        .flatMap(stories -> stories.values().stream())
                        .toList(),
                story -> story.invariants().contains(invariant));
    }

    private static Count count(Collection<Story> all, Predicate<Story> counts) {
        Collection<Story> stories = all.stream().filter(counts).toList();
        return new Count(
                stories.size(),
                stories.stream().mapToLong(Story::faults).sum(),
                stories.stream().filter(Story::violated).count());
    }
}
