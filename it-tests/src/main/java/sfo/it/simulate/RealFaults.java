package sfo.it.simulate;

import com.fasterxml.jackson.core.type.TypeReference;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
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

    /** Merges the results of a run, by class and name, into the file, and writes a table of the counts beside it. */
    public void write(Map<String, Map<String, Story>> run) {
        run.forEach((name, stories) ->
                classes.computeIfAbsent(name, one -> new TreeMap<>()).putAll(stories));
        try {
            Files.createDirectories(file.toAbsolutePath().getParent());
            Json.MAPPER.writerWithDefaultPrettyPrinter().writeValue(file.toFile(), classes);
            Files.writeString(file.resolveSibling("real-faults.md"), table());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String table() {
        Map<String, List<Story>> byInvariant = new TreeMap<>();
        classes.values().stream()
                .flatMap(stories -> stories.values().stream())
                .forEach(story -> story.invariants()
                        .forEach(invariant -> byInvariant
                                .computeIfAbsent(invariant, key -> new ArrayList<>())
                                .add(story)));
        StringBuilder table = new StringBuilder(
                "| Invariant or test | Scenarios | Faults, at least | Failed |\n| --- | --- | --- | --- |\n");
        byInvariant.forEach((invariant, stories) -> table.append(row(invariant, stories)));
        classes.forEach((test, stories) -> table.append(row(test, stories.values())));
        return table.toString();
    }

    private static String row(String name, Collection<Story> stories) {
        return "| %s | %d | %d | %d |\n"
                .formatted(
                        name,
                        stories.size(),
                        stories.stream().mapToLong(Story::faults).sum(),
                        stories.stream().filter(Story::violated).count());
    }
}
