package sfo.ops.fence;

import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.exec.SecretFile;

/** A fence agent's secret options. They are read for each call, so a changed password takes effect at once. */
record Secrets(Map<String, String> options) {
    /** @throws HostException if the file is unreadable, accessible to others or malformed */
    static Secrets read(Optional<Path> from) throws HostException {
        if (from.isEmpty()) {
            return new Secrets(Map.of());
        }
        Path file = from.get();
        Map<String, String> options = new LinkedHashMap<>();
        List<String> lines = SecretFile.lines(file);
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).strip();
            int equals = line.indexOf('=');
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            if (equals < 1) {
                // Do not quote the line, which may be the secret.
                throw new HostException(file + ":" + (i + 1) + ": expected a line such as passwd=…");
            }
            options.put(line.substring(0, equals), line.substring(equals + 1));
        }
        return new Secrets(options);
    }

    /** Replaces every secret value in the text. */
    String mask(String text) {
        String masked = text;
        // Mask the longest values first, because one value may contain another.
        List<String> longestFirst = options.values().stream()
                .filter(value -> !value.isBlank())
                .sorted(Comparator.comparingInt(String::length).reversed())
                .toList();
        for (String value : longestFirst) {
            masked = masked.replace(value, "***");
        }
        return masked;
    }

    /** Omits the secret values, which a record's default toString would print. */
    @Override
    public String toString() {
        return "Secrets" + options.keySet();
    }
}
