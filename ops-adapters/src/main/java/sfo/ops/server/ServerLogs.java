package sfo.ops.server;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import sfo.ops.api.HostException;

/** Quotes a server's logs in error messages. The logs themselves are removed when the server is stopped. */
public final class ServerLogs {
    private static final int BYTES = 64 << 10;
    private static final int LINES = 3;
    private static final int LINE_LENGTH = 400;

    /**
     * Patterns for log lines, most severe first. The last lines are less useful, because servers log a backtrace or
     * their shutdown after the cause.
     */
    private static final List<Pattern> SEVERITIES = List.of(
            Pattern.compile(":FATAL :|\\bPANIC\\b"),
            Pattern.compile("(?i):(CRIT|MAJ) :|error|fail|cannot|can't|unable|denied|not permitted|not found"),
            Pattern.compile("\\S"));

    private ServerLogs() {}

    /** The most relevant lines of each log in a server's directory. */
    public static String quote(Path directory) throws HostException {
        List<String> quotes = new ArrayList<>();
        for (Path file : RunFiles.list(directory).stream().sorted().toList()) {
            String name = String.valueOf(file.getFileName());
            String lines = name.endsWith(".log") ? select(end(file)) : "";
            if (!lines.isEmpty()) {
                quotes.add(name + ": " + lines);
            }
        }
        return quotes.isEmpty() ? "the server logged nothing" : String.join("; ", quotes);
    }

    /** Reads only the end of a log, which can be larger than the agent's heap. */
    private static String end(Path log) throws HostException {
        try (InputStream in = Files.newInputStream(log)) {
            in.skipNBytes(Math.max(0, Files.size(log) - BYTES));
            return new String(in.readNBytes(BYTES), StandardCharsets.UTF_8);
        } catch (NoSuchFileException | EOFException rotated) {
            return "";
        } catch (IOException e) {
            throw new HostException("cannot read " + log + ": " + e.getMessage(), e);
        }
    }

    static String select(String log) {
        for (Pattern severity : SEVERITIES) {
            List<String> lines = log.lines().filter(severity.asPredicate()).toList();
            if (!lines.isEmpty()) {
                return lines.stream()
                        .skip(Math.max(0, lines.size() - LINES))
                        .map(line -> line.substring(0, Math.min(line.length(), LINE_LENGTH))
                                .strip())
                        .collect(Collectors.joining("; "));
            }
        }
        return "";
    }
}
