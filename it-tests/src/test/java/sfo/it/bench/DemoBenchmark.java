package sfo.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;
import sfo.protocol.json.Json;

/** The figures that {@code sfo demo} reports. */
final class DemoBenchmark {
    private DemoBenchmark() {}

    static void measure(Benchmark bench, String mode) {
        bench.repeat("demo", run -> {
            JsonNode demo = demo(mode);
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

    private static JsonNode demo(String mode) {
        String output = Shell.LOCAL
                .output("agent/bin/sfo", "demo", "--mode", mode, "--json")
                .strip();
        return Unchecked.get(() -> Json.MAPPER.readTree(output.substring(output.lastIndexOf('\n') + 1)));
    }
}
