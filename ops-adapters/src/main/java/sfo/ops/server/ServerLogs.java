package sfo.ops.server;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Poll;

/** Reads a server's logs. They are removed when the server is stopped. */
public final class ServerLogs {
    private static final int BYTES = 64 << 10;
    private static final int LINES = 3;
    private static final int LINE_LENGTH = 400;

    /**
     * Patterns that select the log lines to quote, most severe first. Quoting the end of a log would be less useful,
     * because servers log a backtrace or shutdown messages after the cause.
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

    /**
     * Appends a unique marker line for {@link #since}. A file offset would not work, because the beginning of a long
     * log is cut off.
     */
    public static String mark(Path log) throws HostException {
        String mark = "sfo: request " + UUID.randomUUID() + "\n";
        Io.TERSE.run(
                "cannot write " + log,
                () -> Files.writeString(log, mark, StandardOpenOption.CREATE, StandardOpenOption.APPEND));
        return mark;
    }

    /** What the server has logged after the mark. */
    public static String since(String mark, Path log) throws HostException {
        String text = RunFiles.read(log);
        int at = text.indexOf(mark);
        if (at < 0) {
            // Try once more, because a read can miss the mark while the log is being shortened.
            Poll.every(Duration.ofMillis(100)).pause();
            text = RunFiles.read(log);
            at = text.indexOf(mark);
        }
        return at < 0 ? text : text.substring(at + mark.length());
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
