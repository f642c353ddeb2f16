package sfo.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;
import sfo.protocol.json.Json;

/** The figures that {@code sfo demo} reports. */
final class DemoBenchmark {
    private static final List<String> FIELDS = List.of("client_outage_ms", "undo_outage_ms", "failover_ms", "undo_ms");

    private DemoBenchmark() {}

    static void measure(Benchmark bench, String mode) {
        bench.repeat("demo", run -> {
            JsonNode demo = demo(Path.of("."), mode);
            bench.add(
                    "failover: command to its end",
                    "ms",
                    demo.required("failover_ms").asDouble(),
                    0);
            demo.required("clients")
                    .forEachEntry((client, wait) -> bench.add(
                            "failover: command to first good I/O, " + client,
                            "ms",
                            wait.asDouble(),
                            client.contains("open since") ? 1500 : 0));
            bench.add("undo: command to its end", "ms", demo.required("undo_ms").asDouble(), 0);
            bench.add("undo: longest gap", "ms", demo.required("undo_outage_ms").asDouble(), 1500);
            bench.add("writes lost", "", demo.required("lost_writes").asDouble(), 0);
        });
    }

    /** Compares with another build, whose medians become the limits. */
    static void compareWith(Benchmark bench, String mode, Path other) {
        bench.repeat("both demos", run -> {
            JsonNode theirs = demo(other, mode);
            JsonNode ours = demo(Path.of("."), mode);
            for (String field : FIELDS) {
                bench.add(field, "ms", ours.required(field).asDouble(), 0);
                bench.add("other " + field, "ms", theirs.required(field).asDouble(), 0);
            }
        });
        FIELDS.forEach(field -> bench.compareAndDrop(field, "other " + field));
    }

    private static JsonNode demo(Path checkout, String mode) {
        String output = Shell.LOCAL
                .output(checkout + "/agent/bin/sfo", "demo", "--mode", mode, "--json")
                .strip();
        return Unchecked.get(() -> Json.MAPPER.readTree(output.substring(output.lastIndexOf('\n') + 1)));
    }
}
