package sfo.agent.cli;

import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/** Markdown for the generated pages. Tables and blocks end with a newline. */
final class Markdown {
    private Markdown() {}

    static String table(List<String> header, List<List<String>> rows) {
        return row(header)
                + row(Collections.nCopies(header.size(), "---"))
                + rows.stream().map(Markdown::row).collect(Collectors.joining());
    }

    private static String row(List<String> cells) {
        return cells.stream().map(cell -> cell.replace("|", "\\|")).collect(Collectors.joining(" | ", "| ", " |\n"));
    }

    static String block(List<String> lines) {
        return "```text\n" + String.join("\n", lines) + "\n```\n";
    }

    static String code(String text) {
        return "`" + text + "`";
    }

    /** Converts plain text: escapes markup characters and formats long options as code. */
    static String escape(String text) {
        return text.replaceAll("[\\\\`*<]", "\\\\$0").replaceAll("(?<![\\w-])--[a-z][a-z-]*", "`$0`");
    }
}
