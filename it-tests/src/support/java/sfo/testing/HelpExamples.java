package sfo.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The examples in the commands' help. They are read from the command reference, which is generated from that help. */
public final class HelpExamples {
    private static final Path REFERENCE = Path.of("../agent/docs/reference/commands.md");
    private static final Pattern BLOCK = Pattern.compile("(?ms)^Examples?:\n\n```text\n(.*?)^```");
    private static final Pattern ARGUMENT = Pattern.compile("\"([^\"]*)\"|'([^']*)'|(\\S+)");

    private HelpExamples() {}

    /** Each example as one line without the leading {@code sfo}, in the order of the reference. */
    public static List<String> all() {
        try {
            return BLOCK.matcher(Files.readString(REFERENCE))
                    .results()
                    .flatMap(block -> block.group(1).replaceAll("\n +", " ").lines())
                    .map(line -> line.replaceFirst("^sfo ", ""))
                    .distinct()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Splits an example as a shell does. */
    public static List<String> arguments(String example) {
        return ARGUMENT.matcher(example)
                .results()
                .map(word -> word.group(word.group(1) != null ? 1 : word.group(2) != null ? 2 : 3))
                .toList();
    }
}
