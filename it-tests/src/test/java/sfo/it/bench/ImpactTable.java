package sfo.it.bench;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The application benchmark's result: a column for each event, with the median waits and the errors of all runs. */
final class ImpactTable {
    private final Map<Disruption, List<Impact>> columns = new LinkedHashMap<>();

    void add(Impact impact) {
        columns.computeIfAbsent(impact.event(), event -> new ArrayList<>()).add(impact);
    }

    /** The table's lines; empty if nothing has been measured. */
    List<String> lines() {
        List<Impact> all = columns.values().stream().flatMap(List::stream).toList();
        if (all.isEmpty()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        lines.add(row("longest wait in s (errors)", runs -> runs.get(0).event().toString()));
        lines.add(row("address outage", runs -> median(runs.stream().map(Impact::addressOutage))));
        for (Impact.OnProgram program : all.get(0).programs()) {
            lines.add(row(program.name(), runs -> cell(runs, program.name())));
        }
        lines.add(row("target", ImpactTable::verdict));
        all.forEach(impact -> lines.addAll(impact.misses()));
        return List.copyOf(lines);
    }

    private String row(String title, Function<List<Impact>, String> cell) {
        return "%-26s".formatted(title)
                + columns.values().stream().map(cell).map(" %12s"::formatted).collect(Collectors.joining());
    }

    private static String cell(List<Impact> runs, String name) {
        List<Impact.OnProgram> results = runs.stream()
                .flatMap(run -> run.programs().stream())
                .filter(program -> program.name().equals(name))
                .toList();
        int errors = results.stream().mapToInt(result -> result.errors().size()).sum();
        return median(results.stream().map(Impact.OnProgram::longestWait)) + (errors == 0 ? "" : " (" + errors + ")");
    }

    private static String verdict(List<Impact> runs) {
        long missed = runs.stream().filter(run -> !run.misses().isEmpty()).count();
        return missed == 0 ? "met" : "missed " + missed + "/" + runs.size();
    }

    private static String median(Stream<Double> seconds) {
        return String.format(Locale.ROOT, "%.1f", Figure.median(seconds.toList()));
    }
}
