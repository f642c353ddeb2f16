package sfo.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;

/** Compares the demo's pauses with those of another build, whose medians are the limits. */
final class TwoBuilds {
    private static final List<String> FIELDS = List.of("client_outage_ms", "undo_outage_ms", "failover_ms", "undo_ms");

    private TwoBuilds() {}

    static List<Figure> measure(Path other, String mode, int runs) throws IOException {
        List<JsonNode> ours = new ArrayList<>();
        List<JsonNode> theirs = new ArrayList<>();
        for (int run = 1; run <= runs; run++) {
            System.err.println("both demos, " + run + " of " + runs);
            theirs.add(demo(other, mode));
            ours.add(demo(Path.of("."), mode));
        }
        return FIELDS.stream()
                .map(field -> new Figure(
                        field, "ms", values(ours, field), new Figure(field, "ms", values(theirs, field), 0).median()))
                .toList();
    }

    private static List<Double> values(List<JsonNode> demos, String field) {
        return demos.stream().map(demo -> demo.required(field).asDouble()).toList();
    }

    /** Runs the demo of a checkout, and returns its figures. */
    static JsonNode demo(Path build, String mode) throws IOException {
        try {
            String output = new Exec()
                    .need(
                            Call.within(Duration.ofMinutes(5)),
                            build.resolve("agent/bin/sfo").toString(),
                            "demo",
                            "--mode",
                            mode,
                            "--json");
            return Json.MAPPER.readTree(output.strip().substring(output.strip().lastIndexOf('\n') + 1));
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
