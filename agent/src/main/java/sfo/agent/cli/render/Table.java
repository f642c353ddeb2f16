package sfo.agent.cli.render;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Text in aligned columns. The last column is wrapped at the terminal's width. If the other columns leave it too little
 * room, their longest cells overflow as in {@code df}: the rest of the row continues on the next line, still aligned
 * with its columns.
 */
public final class Table {
    private static final int GAP = 2;
    private static final int LEAST = 24;
    private static final int SHORT = 20;
    private static final int HANG = 4;

    /**
     * Matches one word for line wrapping. A suggested command counts as one word, so that it can be copied from a
     * single line.
     */
    private static final Pattern WORD = Pattern.compile(
            "(?<=^| )((?:on \\S+, )?(?<!Dry )run: [^;)]*|(?:sfo|apt-get) [a-z][^;)]*?(?=[;)]|[.,] |$))?[^ ]*");

    /** @param note shown below the cells, across all columns */
    private record Row(List<String> cells, String note) {}

    private final String indent;
    private final List<Row> rows = new ArrayList<>();

    public Table(String indent) {
        this.indent = indent;
    }

    public Table row(String... cells) {
        rows.add(new Row(List.of(cells), ""));
        return this;
    }

    /** Adds a note below the last row. The note does not affect the column widths. */
    public Table note(String text) {
        int last = rows.size() - 1;
        rows.set(last, new Row(rows.get(last).cells(), text));
        return this;
    }

    /** Every line ends with a line feed. A table without rows is the empty string. */
    public String text(int width) {
        int[] widths = widths(width);
        List<String> lines = new ArrayList<>();
        for (Row row : rows) {
            lines.addAll(lines(row.cells(), widths, width));
            if (!row.note().isEmpty()) {
                int room = width - indent.length() - HANG;
                wrap(row.note(), room, room).forEach(line -> lines.add(indent + " ".repeat(HANG) + line));
            }
        }
        StringBuilder text = new StringBuilder();
        lines.forEach(line -> text.append(line.stripTrailing()).append('\n'));
        return text.toString();
    }

    /**
     * Computes the widths of all columns but the last. Keeps narrowing the widest column until the last column fits.
     */
    private int[] widths(int width) {
        int columns = rows.stream().mapToInt(row -> row.cells().size()).max().orElse(1);
        int[] widths = new int[Math.max(0, columns - 1)];
        int used = indent.length();
        for (int i = 0; i < widths.length; i++) {
            widths[i] = longestBelow(i, Integer.MAX_VALUE).orElse(0);
            used += widths[i] + GAP;
        }
        List<String> last = rows.stream()
                .filter(row -> row.cells().size() > widths.length)
                .flatMap(row -> row.cells().get(widths.length).lines())
                .toList();
        int wanted = room(last.stream());
        int needed = room(last.stream().flatMap(line -> Stream.of(line.split(" ", -1))));
        while (used + wanted > width) {
            int widest = -1;
            for (int i = 0; i < widths.length; i++) {
                if (longestBelow(i, widths[i]).isPresent() && (widest < 0 || widths[i] > widths[widest])) {
                    widest = i;
                }
            }
            // Do not narrow a short column unless necessary. Its overflowing cells would be harder to read than a
            // narrow last column.
            if (widest < 0 || (widths[widest] <= SHORT && used + needed <= width)) {
                break;
            }
            int narrower = longestBelow(widest, widths[widest]).orElseThrow();
            used -= widths[widest] - narrower;
            widths[widest] = narrower;
        }
        return widths;
    }

    private static int room(Stream<String> texts) {
        return texts.mapToInt(text -> Math.min(LEAST, text.length())).max().orElse(0);
    }

    private OptionalInt longestBelow(int column, int limit) {
        return rows.stream()
                .filter(row -> column + 1 < row.cells().size())
                .mapToInt(row -> row.cells().get(column).length())
                .filter(length -> length > 0 && length < limit)
                .max();
    }

    private List<String> lines(List<String> cells, int[] widths, int width) {
        List<String> lines = new ArrayList<>();
        String line = "";
        int start = indent.length();
        for (int i = 0; i < cells.size(); i++) {
            boolean first = true;
            for (String part : wrap(cells.get(i), width - start, width - start)) {
                int hang = indent.length() + HANG;
                // If the text would cross the right edge, start it at the hanging indent instead, provided that it then
                // fits.
                int at = start + part.length() > width && hang + part.length() <= width ? hang : start;
                if (!line.isEmpty() && (!first || (!part.isEmpty() && line.length() + GAP > at))) {
                    lines.add(line);
                    line = "";
                }
                line = part.isEmpty() ? line : line + " ".repeat(at - line.length()) + part;
                first = false;
            }
            start += i < widths.length ? widths[i] + GAP : 0;
        }
        lines.add(line);
        return lines;
    }

    /** Breaks at spaces. A word or command that is longer than a line stays whole, so that it can be copied. */
    static List<String> wrap(String text, int first, int others) {
        List<String> lines = new ArrayList<>();
        for (String paragraph : text.split("\n", -1)) {
            StringBuilder line = new StringBuilder();
            for (String word :
                    WORD.matcher(paragraph).results().map(MatchResult::group).toList()) {
                int room = lines.isEmpty() ? first : others;
                if (line.length() > 0 && line.length() + 1 + word.length() > room) {
                    lines.add(line.toString());
                    line.setLength(0);
                }
                line.append(line.length() == 0 ? "" : " ").append(word);
            }
            lines.add(line.toString());
        }
        return lines;
    }
}
