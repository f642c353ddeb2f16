package sfo.ops.exec;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Shortens a failed command's output for a message. */
public final class ToolOutput {
    /**
     * Lines are kept from both ends of the output, because some tools print the cause first and others print it last.
     */
    private static final int LINES_AT_EACH_END = 3;

    private static final int LINE_LENGTH = 400;

    /** Phrases that must survive shortening, because callers search for them to choose their advice. */
    private static final List<String> CAUSES = List.of("No space left", "permission denied");

    /**
     * Matches the context that nft prints with each error in a script: the position, the rule and a line of markers.
     * Removing it leaves only the error messages.
     */
    private static final Pattern NFT_CONTEXT = Pattern.compile("(?m)^/dev/stdin:[\\d:-]+ |^.*\\n[ \\t~]*+\\^[ ~^]*$");

    private ToolOutput() {}

    /** One line with the first and the last distinct lines of the output. */
    public static String summary(String output) {
        List<String> lines = new ArrayList<>(NFT_CONTEXT
                .matcher(output)
                .replaceAll("")
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .distinct()
                .map(ToolOutput::shortened)
                .toList());
        if (lines.size() > 2 * LINES_AT_EACH_END + CAUSES.size()) {
            List<String> middle = lines.subList(LINES_AT_EACH_END, lines.size() - LINES_AT_EACH_END);
            int before = middle.size();
            middle.retainAll(CAUSES.stream()
                    .flatMap(cause ->
                            middle.stream().filter(line -> line.contains(cause)).limit(1))
                    .toList());
            middle.add("[" + (before - middle.size()) + " lines omitted]");
        }
        return String.join("; ", lines);
    }

    /** Shortens a line but keeps its end, because the error often follows a long path. */
    private static String shortened(String line) {
        return line.length() <= LINE_LENGTH
                ? line
                : line.substring(0, LINE_LENGTH / 2) + "…" + line.substring(line.length() - LINE_LENGTH / 2);
    }
}
