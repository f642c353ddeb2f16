package sfo.ops.server;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.server.ServerConfig.Libraries;
import sfo.ops.server.ServerConfig.Options;

/**
 * Reads the stored format of releases up to 0.4.0, whose checkpoints and running servers have their options only as
 * comments in the configuration. Nothing writes these comments any more.
 */
final class CommentedOptions {
    private static final String SYNCED = "# Every change is flushed by sync-changes.so.";
    private static final String UNMODIFIED = "# This server runs unmodified.";
    private static final String LEASE = "# NFSv4 lease: ";
    private static final String RULE = "# Flush rule: ";
    private static final Pattern ANY =
            Pattern.compile("(?md)^(" + String.join("|", SYNCED, UNMODIFIED, LEASE, RULE) + ").*\n");

    private CommentedOptions() {}

    static Options of(String text) {
        Libraries libraries = text.lines().anyMatch(SYNCED::equals)
                ? Libraries.SYNCED
                : text.lines().anyMatch(UNMODIFIED::equals) ? Libraries.UNMODIFIED : Libraries.UNSYNCED;
        return new Options(
                libraries,
                after(LEASE, text).findFirst().map(Integer::valueOf),
                new FlushRules(directories(RULE + "-", text), directories(RULE + "+", text)));
    }

    static String removeFrom(String text) {
        return ANY.matcher(text).replaceAll("");
    }

    private static List<String> directories(String prefix, String text) {
        return after(prefix, text)
                .map(directory -> Path.of(directory).toString())
                .toList();
    }

    private static Stream<String> after(String prefix, String text) {
        return text.lines().filter(line -> line.startsWith(prefix)).map(line -> line.substring(prefix.length()));
    }
}
