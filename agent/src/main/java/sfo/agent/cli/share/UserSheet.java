package sfo.agent.cli.share;

import static sfo.agent.rules.definition.UserImportRules.atLine;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.csv.CsvFactory;
import com.fasterxml.jackson.dataformat.csv.CsvParser;
import com.fasterxml.jackson.dataformat.csv.CsvSchema;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import sfo.agent.rules.definition.UserImportRules.Row;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.SavedText;

/**
 * The users in a CSV file that a spreadsheet has saved.
 *
 * @param passwords for the rows that have one
 * @param ignored the headings of the other columns
 */
public record UserSheet(List<Row> rows, Map<Row, String> passwords, List<String> ignored) {
    static final int MAX_BYTES = 1 << 20;
    static final int MAX_USERS = 2_000;

    /** Where a file has several of these headings, "name" is the full name. */
    private static final List<String> NAME = List.of("username", "login", "user", "name");

    private static final List<String> GROUPS = List.of("groups", "group");
    private static final List<String> PASSWORD = List.of("password", "passwords");
    private static final List<String> UID = List.of("uid");

    private record Line(int number, List<String> cells) {
        /** The position of the first of these headings that this line has, or -1. */
        int column(List<String> wanted) {
            List<String> headings = cells.stream().map(Line::key).toList();
            return wanted.stream()
                    .mapToInt(headings::indexOf)
                    .filter(at -> at >= 0)
                    .findFirst()
                    .orElse(-1);
        }

        static String key(String heading) {
            return heading.toLowerCase(Locale.ROOT).replaceAll("[\\h\\v_-]", "");
        }

        List<Integer> columns() {
            return Stream.of(NAME, GROUPS, PASSWORD, UID).map(this::column).toList();
        }

        long likenessToHeader() {
            return column(NAME) < 0
                    ? 0
                    : columns().stream().filter(at -> at >= 0).count();
        }

        String cell(int at) {
            return at >= 0 && at < cells.size() ? cells.get(at) : "";
        }
    }

    /**
     * The file as read with one separator.
     *
     * @param lines those that are not blank
     * @param broken the line at which reading failed
     */
    private record Table(List<Line> lines, Optional<Line> header, Optional<Integer> broken) {
        static Table of(String text, char separator) {
            List<Line> lines = new ArrayList<>();
            Optional<Integer> broken = Optional.empty();
            int number = 1;
            try (CsvParser parser = new CsvFactory().createParser(text)) {
                parser.setSchema(CsvSchema.emptySchema().withColumnSeparator(separator));
                while (parser.nextToken() == JsonToken.START_ARRAY) {
                    List<String> cells = new ArrayList<>();
                    while (parser.nextToken() == JsonToken.VALUE_STRING) {
                        cells.add(parser.getText());
                    }
                    if (!cells.stream().allMatch(cell -> stripped(cell).isEmpty())) {
                        lines.add(new Line(number, cells));
                    }
                    number += String.join("", cells).split("\n", -1).length;
                }
            } catch (IOException e) {
                // The library's message can quote a password.
                broken = Optional.of(number);
            }
            // A title may be above the header, and may even contain the word "name".
            return new Table(
                    lines,
                    lines.stream()
                            .filter(line -> line.likenessToHeader() > 0)
                            .max(Comparator.comparingLong(Line::likenessToHeader)),
                    broken);
        }
    }

    /** @throws Invalid with the line and the cause; the message never quotes a password */
    public static UserSheet parse(byte[] content) {
        if (content.length > MAX_BYTES) {
            throw Invalid.option(
                    "FILE", "expected a file of at most " + (MAX_BYTES >> 20) + " MiB. Nothing was imported.");
        }
        String text = SavedText.of(content);
        Table table = Stream.of(',', ';', '\t')
                .map(separator -> Table.of(text, separator))
                .max(Comparator.comparing(
                        read -> read.header().map(Line::likenessToHeader).orElse(0L)))
                .orElseThrow();
        if (table.broken().isPresent()) {
            throw atLine(table.broken().get(), "a quoted field does not end, or has text after its closing quote");
        }
        Line header = table.header()
                .orElseThrow(() ->
                        atLine(1, "no header was found: expected a CSV file with a line such as name,groups,password"));
        List<Line> lines = table.lines().stream()
                .filter(line -> line.number() > header.number() && !line.cells().equals(header.cells()))
                .toList();
        if (lines.isEmpty() || lines.size() > MAX_USERS) {
            throw atLine(header.number(), lines.size() + " users follow the header: expected 1 to " + MAX_USERS);
        }
        return of(header, lines);
    }

    private static UserSheet of(Line header, List<Line> lines) {
        List<Integer> columns = header.columns();
        List<String> ignored = IntStream.range(0, header.cells().size())
                .filter(at -> !columns.contains(at))
                .mapToObj(at -> stripped(header.cell(at)).replaceAll("\\p{Cc}", " "))
                .filter(heading -> !heading.isEmpty())
                .toList();
        List<Row> rows = new ArrayList<>();
        Map<Row, String> passwords = new HashMap<>();
        Map<String, Integer> seen = new HashMap<>();
        for (Line line : lines) {
            Row row = row(line, columns, header.cells().size());
            Integer earlier = seen.put(row.name(), line.number());
            if (earlier != null) {
                throw atLine(line.number(), "user " + row.name() + " is already in line " + earlier);
            }
            rows.add(row);
            password(line.number(), line.cell(columns.get(2))).ifPresent(password -> passwords.put(row, password));
        }
        return new UserSheet(rows, passwords, ignored);
    }

    private static Row row(Line line, List<Integer> columns, int width) {
        if (line.cells().stream().skip(width).anyMatch(cell -> !cell.isBlank())) {
            throw atLine(
                    line.number(),
                    "it has more fields than the header; put a field that contains the separator in quotes");
        }
        List<String> values = columns.stream()
                .map(at -> stripped(line.cell(at)).toLowerCase(Locale.ROOT))
                .toList();
        String uid = values.get(3);
        try {
            if (values.get(0).matches("(sub)?totals?|sum")) {
                throw new Invalid("user", values.get(0), "a user's name, not a row of totals; delete the row");
            }
            if (!uid.matches("\\d{0,9}")) {
                throw new Invalid("uid", uid, "a number of up to 9 digits");
            }
            return new Row(
                    line.number(),
                    GroupUser.name("user", values.get(0)),
                    uid.isEmpty() ? Optional.empty() : Optional.of(Long.valueOf(uid)),
                    UserCommands.unixGroups(Stream.of(values.get(1).split("[,;\n]"))
                            .map(UserSheet::stripped)
                            .filter(group -> !group.isEmpty())
                            .toList()));
        } catch (Invalid e) {
            throw atLine(line.number(), String.valueOf(e.getMessage()).replaceAll("\\p{Cc}", " "));
        }
    }

    private static Optional<String> password(int line, String cell) {
        if (stripped(cell).isEmpty()) {
            return Optional.empty();
        }
        if (cell.contains("\uFFFD")) {
            throw atLine(line, "the password is not in UTF-8; save the file as \"CSV UTF-8\"");
        }
        if (!PasswordSource.isValid(cell) || !cell.equals(stripped(cell))) {
            throw atLine(
                    line,
                    "expected a password of at most " + PasswordSource.MAX_BYTES
                            + " bytes, without control characters or a space at either end");
        }
        return Optional.of(cell);
    }

    /** Also removes the no-break spaces of pasted text. */
    private static String stripped(String cell) {
        return cell.replace('\u00A0', ' ').strip();
    }

    @Override
    public String toString() {
        return rows.size() + " users";
    }
}
