package sfo.testing;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** One trace of {@code mirror-traces.txt}, which both the model of QEMU and the real daemons must follow. */
public record MirrorTrace(String setup, String title, List<Step> steps) {
    /** @param state the expected columns, separated by single spaces */
    public record Step(String action, String appliance, String state) {}

    public static List<MirrorTrace> all() throws IOException {
        List<MirrorTrace> traces = new ArrayList<>();
        try (InputStream file = Objects.requireNonNull(MirrorTrace.class.getResourceAsStream("/mirror-traces.txt"))) {
            for (String line : new String(file.readAllBytes(), StandardCharsets.UTF_8).split("\n", -1)) {
                if (line.startsWith("trace ")) {
                    String[] parts = line.substring("trace ".length()).split(": ", 2);
                    traces.add(new MirrorTrace(parts[0], parts[1], new ArrayList<>()));
                } else if (!line.isBlank() && !line.startsWith("#")) {
                    String[] parts = line.replaceAll(" +", " ").split(" \\| ", 2);
                    int last = parts[0].lastIndexOf(' ');
                    Step step = new Step(parts[0].substring(0, last), parts[0].substring(last + 1), parts[1]);
                    traces.get(traces.size() - 1).steps().add(step);
                }
            }
        }
        return traces;
    }

    @Override
    public String toString() {
        return setup + ": " + title;
    }
}
