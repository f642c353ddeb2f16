package sfo.ops.share.importer;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;
import sfo.protocol.model.Invalid;

/** A parsed ganesha.conf with its includes expanded. Source: ganesha-config(8). */
final class GaneshaSource {
    private static final Pattern TOKEN =
            Pattern.compile("#.*|%\\w+\\s+(?:\"[^\"]*\"|\\S+)|\"[^\"]*\"|'[^']*'|[^\\s{};=,#\"']+|\\S");

    /**
     * {@code NAME { KEY = VALUE; NAME { ... } }}, with names and keys in lower case.
     *
     * @param values one entry for each time that a key is set; list items are separated by a comma and a space
     */
    record Block(Path file, String name, Map<String, List<String>> values, List<Block> blocks) {
        Block(Path file, String name) {
            this(file, name.toLowerCase(Locale.ROOT), new TreeMap<>(), new ArrayList<>());
        }

        List<Block> blocks(String named) {
            return blocks.stream().filter(block -> block.name.equals(named)).toList();
        }
    }

    private final SourceFiles sources;
    private final Block root;
    private final Deque<Block> open = new ArrayDeque<>();
    private final List<String> unread = new ArrayList<>();

    /** @throws Invalid if the syntax is wrong */
    GaneshaSource(Path file, String text, SourceFiles sources) {
        this.sources = sources;
        root = new Block(file, "the file");
        open.push(root);
        parse(file, text);
        if (open.size() > 1) {
            throw new Invalid(
                    "file", file, "a } for each {; block " + open.element().name() + " is not closed");
        }
    }

    Path file() {
        return root.file();
    }

    Block root() {
        return root;
    }

    /** The files, directories and URLs that were included but could not be read. */
    List<String> unread() {
        return unread;
    }

    private void parse(Path file, String text) {
        List<String> words = new ArrayList<>();
        Matcher tokens = TOKEN.matcher(text.replace('\u00a0', ' '));
        while (tokens.find()) {
            String token = tokens.group();
            switch (token.charAt(0)) {
                case '#', ',' -> {
                    // Comments and commas only separate words.
                }
                case '=' -> requireName(file, words, token);
                case '%' -> follow(file, token);
                case '{' -> {
                    requireName(file, words, token);
                    Block block = new Block(file, words.remove(0));
                    open.element().blocks().add(block);
                    open.push(block);
                }
                case ';', '}' -> {
                    if (words.size() > 1) {
                        String key = words.remove(0)
                                .toLowerCase(Locale.ROOT)
                                .replace("nfs_protocols", "protocols")
                                .replace("transport_protocols", "transports");
                        open.element()
                                .values()
                                .computeIfAbsent(key, name -> new ArrayList<>())
                                .add(String.join(", ", words));
                    }
                    words.clear();
                    if (token.equals("}")) {
                        open.pop();
                    }
                }
                case '"', '\'' -> words.add(unquoted(file, token));
                default -> words.add(token);
            }
            if (open.isEmpty()) {
                throw new Invalid("file", file, "a { before each }");
            }
        }
        if (!words.isEmpty()) {
            throw new Invalid("file", file, "a semicolon after \"" + words.get(words.size() - 1) + "\"");
        }
    }

    /**
     * Throws unless exactly one name precedes the token. A missing semicolon would otherwise hide the next setting in
     * the previous value.
     */
    private static void requireName(Path file, List<String> words, String token) {
        if (words.size() != 1) {
            throw new Invalid(
                    "file",
                    file,
                    "one name before " + token + ", but found \"" + String.join(" ", words)
                            + "\". Check for a missing semicolon");
        }
    }

    private void follow(Path file, String directive) {
        String[] parts = directive.split("\\s+", 2);
        String target = parts[parts.length - 1].replace("\"", "");
        boolean found = switch (parts[0]) {
            case "%include" -> sources.include(file, target, this::parse);
            case "%dir" -> includeDirectory(file, SourceFiles.resolve(file, target));
            default -> false;
        };
        if (!found) {
            unread.add(target);
        }
    }

    /**
     * Includes the files of a directory. The target's last component may be a pattern in which * stands for any text.
     */
    private boolean includeDirectory(Path from, Path target) {
        String last = String.valueOf(target.getFileName());
        boolean pattern = last.contains("*") && last.matches("[\\w.*-]+");
        Path directory = pattern ? target.resolveSibling("") : target;
        if (!Files.isDirectory(directory)) {
            return false;
        }
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, pattern ? last : "*")) {
            return StreamSupport.stream(entries.spliterator(), false)
                    .filter(Files::isRegularFile)
                    .sorted()
                    .allMatch(file -> sources.include(from, file.toString(), this::parse));
        } catch (IOException e) {
            throw SourceFiles.unreadable(directory, e);
        }
    }

    private static String unquoted(Path file, String token) {
        if (token.length() < 2) {
            throw new Invalid("file", file, "a closing quote for each quoted string");
        }
        return token.substring(1, token.length() - 1);
    }
}
