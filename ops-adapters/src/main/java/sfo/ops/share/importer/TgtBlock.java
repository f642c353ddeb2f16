package sfo.ops.share.importer;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import sfo.protocol.model.Invalid;

/** A block of {@code targets.conf}, or its top level. The syntax is that of Perl's Config::General. */
final class TgtBlock {
    private static final Pattern OPEN = Pattern.compile("<\\s*+([\\w-]++)\\s++(.+)>");
    private static final Pattern SETTING = Pattern.compile("([\\w-]++)(?:(?:\\s*+=\\s*+|\\s++)(.*+))?");
    private static final int MAX_DEPTH = 2;

    final String kind;
    final String name;

    /** The values of each key, in the order of the file. */
    final Map<String, List<String>> settings = new TreeMap<>();

    /** The nested blocks, by kind and name. Blocks with the same kind and name are merged, as by tgt-admin. */
    private final Map<List<String>, TgtBlock> blocks = new LinkedHashMap<>();

    /** The targets of include directives that matched no file. */
    final List<String> unread = new ArrayList<>();

    private TgtBlock(String kind, String name) {
        this.kind = kind;
        this.name = name;
    }

    static TgtBlock parse(Path file, String text, SourceFiles sources) {
        TgtBlock top = new TgtBlock("", "");
        top.read(file, text, sources);
        return top;
    }

    Collection<TgtBlock> blocks() {
        return blocks.values();
    }

    List<String> values(String key) {
        return settings.getOrDefault(key, List.of());
    }

    private void read(Path file, String text, SourceFiles sources) {
        Deque<TgtBlock> open = new ArrayDeque<>(List.of(this));
        int number = 0;
        boolean comment = false;
        StringBuilder continued = new StringBuilder();
        for (String raw : text.split("\n", -1)) {
            number++;
            String part =
                    raw.replaceFirst("(?<!\\\\)#.*", "").replace("\\#", "#").strip();
            if (comment || part.startsWith("/*")) {
                comment = !raw.contains("*/");
            } else if (part.endsWith("\\")) {
                continued.append(part, 0, part.length() - 1);
            } else {
                String line = continued + part;
                continued.setLength(0);
                if (!line.isEmpty() && !take(line, open, file, sources)) {
                    // Do not quote the line, because it may contain a secret.
                    throw new Invalid(
                            "file",
                            file + ":" + number,
                            "KEY VALUE, <target IQN>, <backing-store PATH> or the end of an open block, as in tgt's targets.conf");
                }
            }
        }
        if (open.size() > 1) {
            throw new Invalid("file", file, "</" + open.element().kind + "> before its end");
        }
    }

    /** Parses one line. Returns false on a syntax error. */
    private static boolean take(String line, Deque<TgtBlock> open, Path file, SourceFiles sources) {
        TgtBlock block = open.element();
        Matcher start = OPEN.matcher(line);
        Matcher setting = SETTING.matcher(line.replaceFirst("^<<(include .*)>>$", "$1"));
        if (line.startsWith("</")) {
            return open.size() > 1 && line.equalsIgnoreCase("</" + open.pop().kind + ">");
        }
        if (start.matches() && open.size() <= MAX_DEPTH) {
            String kind = start.group(1);
            String name = unquoted(start.group(2));
            open.push(block.blocks.computeIfAbsent(List.of(kind, name), key -> new TgtBlock(kind, name)));
            return true;
        }
        if (!setting.matches()) {
            return false;
        }
        String value = unquoted(Objects.requireNonNullElse(setting.group(2), ""));
        if (setting.group(1).equalsIgnoreCase("include")) {
            block.include(file, value, sources);
        } else {
            block.settings
                    .computeIfAbsent(setting.group(1), key -> new ArrayList<>())
                    .add(value);
        }
        return true;
    }

    private void include(Path from, String target, SourceFiles sources) {
        Path path = SourceFiles.resolve(from, target);
        String last = String.valueOf(path.getFileName());
        boolean pattern = last.matches(".*[*?\\[].*");
        Path directory = pattern ? path.resolveSibling("") : path;
        List<String> files = new ArrayList<>();
        if (Files.isDirectory(directory)) {
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, pattern ? last : "*")) {
                entries.forEach(entry -> files.add(entry.toString()));
            } catch (IOException e) {
                throw SourceFiles.unreadable(directory, e);
            } catch (PatternSyntaxException e) {
                throw new Invalid("include", target, "a valid pattern");
            }
        } else {
            files.add(target);
        }
        for (String file : files.stream().sorted().toList()) {
            if (!sources.include(from, file, (included, text) -> read(included, text, sources))) {
                unread.add(file);
            }
        }
    }

    private static String unquoted(String value) {
        return value.strip().replaceFirst("^\"(.*)\"$", "$1");
    }
}
