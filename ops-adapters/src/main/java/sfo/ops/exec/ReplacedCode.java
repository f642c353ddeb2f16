package sfo.ops.exec;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/** Finds out whether a package update has replaced the program or a library of a running process. */
public final class ReplacedCode {
    /**
     * Matches an executable mapping of a deleted system file or versioned library; see proc_pid_maps(5). Temporary
     * files do not match, because programs delete those on purpose.
     */
    private static final Pattern REPLACED = Pattern.compile(
            "(?m)^\\S+ ..x. \\S+ \\S+ \\d+ +(/(?:usr|opt|lib|lib64|bin|sbin)/.*?|/[^:\\n]*\\.so\\.[\\d.]+)(?:\\.dpkg-\\w+)?(?<!\\.tmp) \\(deleted\\)$");

    private ReplacedCode() {}

    /** The first replaced file that the process has mapped; empty if there is none, or if the process has exited. */
    public static Optional<String> of(long pid) {
        try {
            return in(Files.readString(Path.of("/proc/" + pid + "/maps"), StandardCharsets.ISO_8859_1));
        } catch (IOException exited) {
            return Optional.empty();
        }
    }

    static Optional<String> in(String maps) {
        return REPLACED.matcher(maps).results().map(match -> match.group(1)).findFirst();
    }
}
